package io.ottla.torture.matrix;

import io.ottla.testkit.Api;
import io.ottla.torture.run.Run;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.random.RandomGenerator;

/**
 * Backs up the whole cluster. The interrupted backup must either report its failure or be complete,
 * and another one must succeed while the fault lasts.
 */
final class BackupProcedure implements Procedure {
  private static final String THROTTLED = "?max_bytes_per_second=" + (8 << 20);

  private final Deployment deployment;
  private final Backups backups;
  private final int faultPositionBytes;
  private final ByteArrayOutputStream archive = new ByteArrayOutputStream();
  private final FutureTask<Backups.Backup> download;

  BackupProcedure(Deployment deployment, Backups backups, RandomGenerator random) {
    this.deployment = deployment;
    this.backups = backups;
    this.faultPositionBytes = random.nextInt(1, Workload.BULK_BYTES / 2);
    Api node = deployment.api(Procedure.choose(Deployment.NODES, random));
    this.download = new FutureTask<>(() -> backups.download(node, THROTTLED, archive));
  }

  @Override
  public FaultPoint begin() throws IOException, InterruptedException {
    Thread.startVirtualThread(download);
    return Await.until(
        "the backup is in progress",
        () -> {
          if (archive.size() < faultPositionBytes) {
            throw new IOException(archive.size() + " bytes were received: " + download);
          }
          return new FaultPoint(
              (archive.size() >> 20) + " MiB are backed up", Deployment.INITIAL_NODES);
        });
  }

  @Override
  public void continueDuringFault() throws IOException, InterruptedException {
    backups.takeAndVerify("");
  }

  @Override
  public void repairAndFinish(Fault fault, int victim) throws IOException, InterruptedException {
    fault.repair(deployment, victim);
    try {
      backups.verify(download.get());
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof IOException)) {
        throw new IllegalStateException(e);
      }
      Run.print("  the interrupted backup reported its failure: %s", e.getCause());
    }
  }
}
