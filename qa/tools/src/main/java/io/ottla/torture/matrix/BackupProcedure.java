package io.ottla.torture.matrix;

import io.ottla.driver.Api;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Requests restore points without pause, so that the fault interrupts one. The last one that was
 * reported as complete must be so.
 */
final class BackupProcedure implements Procedure {
  private static final int MAX_POINTS_BEFORE_FAULT = 10;

  private final Deployment deployment;
  private final Backups backups;
  private final int pointsBeforeFault;
  private final Thread requester;
  private final AtomicInteger pointCount = new AtomicInteger();
  private volatile Backups.@Nullable RestorePoint lastPoint;

  BackupProcedure(Deployment deployment, Backups backups, RandomGenerator random) {
    this.deployment = deployment;
    this.backups = backups;
    this.pointsBeforeFault = 1 + random.nextInt(MAX_POINTS_BEFORE_FAULT);
    Api node = deployment.api(Procedure.choose(deployment.healthyNodes(), random));
    this.requester = Thread.ofVirtual().unstarted(() -> requestUntilFailure(node));
  }

  private void requestUntilFailure(Api node) {
    try {
      while (true) {
        lastPoint = backups.take(node);
        pointCount.incrementAndGet();
      }
    } catch (IOException e) {
      Run.print("  the interrupted backup reported its failure: %s", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public FaultPoint begin() throws IOException, InterruptedException {
    requester.start();
    return Await.until(
        "backups are in progress",
        () -> {
          String step = pointCount + " restore points are complete";
          if (pointCount.get() < pointsBeforeFault) {
            throw new IOException(step);
          }
          return new FaultPoint(step, Deployment.INITIAL_NODES);
        });
  }

  @Override
  public void repair(NodeFault fault, int victim) throws IOException, InterruptedException {
    finish();
    fault.repair(deployment, victim);
    backups.verify(Objects.requireNonNull(lastPoint));
  }

  @Override
  public void finish() throws IOException, InterruptedException {
    requester.interrupt();
    requester.join();
  }
}
