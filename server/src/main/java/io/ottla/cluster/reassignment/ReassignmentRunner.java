package io.ottla.cluster.reassignment;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.placement.Reassignment;
import io.ottla.cluster.placement.Topology;
import io.ottla.cluster.placement.TopologyCommand.WithdrawMove;
import io.ottla.cluster.reassignment.ReassignmentContext.AgreedHomes;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.concurrent.WakeupSignal;
import io.ottla.platform.disk.Disk;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link AssignmentReconciler} and the {@link ReassignmentTarget} of a cluster. Each has a
 * thread, so that a long copy delays no start or stop. Thread-safe.
 */
public final class ReassignmentRunner implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReassignmentRunner.class);
  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final Duration IDLE = Duration.ofSeconds(5);

  /**
   * A step may have to wait for another node. After so many failures in a row, it is in trouble.
   */
  private static final int MOST_FAILURES = 50;

  private final String name;
  private final ReassignmentContext host;
  private final AssignmentReconciler keeper;
  private final ReassignmentTarget target;
  private final List<MoveLoop> loops;
  private volatile boolean closed;

  public ReassignmentRunner(
      ClusterIdentity cluster, Disk disk, BrokerDirectories homes, ReassignmentContext host) {
    this.name = cluster.name();
    this.host = host;
    this.keeper = new AssignmentReconciler(cluster, disk, homes, host);
    this.target = new ReassignmentTarget(cluster, disk, homes, host, () -> closed);
    this.loops =
        List.of(
            new MoveLoop(keeper::settle, _ -> List.of()),
            new MoveLoop(target::step, target::moves));
  }

  /** Starts the brokers that are known to live here, and then follows their homes. */
  public void start() {
    loops.getFirst().step();
    loops.forEach(
        loop -> Loop.create(Thread.ofPlatform().daemon(), "moves-" + name, loop::turn).start());
  }

  /** Says that the topology may have changed. Never blocks. */
  public void nudge() {
    loops.forEach(loop -> loop.nudge.signal());
  }

  /** Returns how far the copies to this node are, by move. */
  public Map<Long, Integer> percents() {
    return target.percents();
  }

  private interface MoveStep {
    boolean take(AgreedHomes agreed) throws IOException, InterruptedException;
  }

  private final class MoveLoop {
    private final WakeupSignal nudge = new WakeupSignal(IdleTracker.ALWAYS_ACTIVE);
    private final MoveStep step;
    private final Function<AgreedHomes, List<Reassignment>> hindered;

    /** Taken during each step. Only the end of the cluster waits for it. */
    private final Semaphore working = new Semaphore(1);

    private Optional<AgreedHomes> settled = Optional.empty();
    private int failures;

    /**
     * @param hindered the moves to withdraw if the step keeps failing
     */
    MoveLoop(MoveStep step, Function<AgreedHomes, List<Reassignment>> hindered) {
      this.step = step;
      this.hindered = hindered;
    }

    boolean turn() throws InterruptedException {
      nudge.await(settled.equals(host.agreed()) ? IDLE : PAUSE);
      step();
      return !closed;
    }

    void step() {
      working.acquireUninterruptibly();
      Optional<AgreedHomes> agreed = host.agreed();
      try {
        if (!closed && agreed.isPresent() && !agreed.equals(settled)) {
          if (failures >= MOST_FAILURES) {
            failures = 0;
            for (Reassignment move : hindered.apply(agreed.get())) {
              host.submit(new WithdrawMove(move.id()));
            }
          } else {
            settled = step.take(agreed.get()) ? agreed : Optional.empty();
            failures = 0;
          }
        }
      } catch (IOException e) {
        if (++failures == MOST_FAILURES) {
          LOG.warn("a broker cannot come or leave: cluster={} reason={}", name, e.toString());
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } finally {
        working.release();
      }
    }
  }

  /** Returns when no file is written any more. */
  @Override
  public void close() {
    closed = true;
    for (MoveLoop loop : loops) {
      loop.working.acquireUninterruptibly();
      loop.working.release();
    }
    nudge();
    keeper.endOffersBut(Topology.FOUNDED);
  }
}
