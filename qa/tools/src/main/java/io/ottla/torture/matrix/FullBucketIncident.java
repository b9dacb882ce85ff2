package io.ottla.torture.matrix;

import io.ottla.driver.Api;
import java.io.IOException;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The bucket has reached its quota, which is never raised. The way out is a shorter {@code
 * backup.retention}, with which the WAL from before the last snapshots expires.
 */
final class FullBucketIncident implements Incident {
  private final Context context;
  private final Backups backups;
  private Backups.@Nullable RestorePoint lastPoint;

  FullBucketIncident(Context context) {
    this.context = context;
    this.backups = context.backups();
  }

  @Override
  public void inject() throws IOException, InterruptedException {
    lastPoint = backups.take();
    context.bucket().limitToPresentSize();
  }

  @Override
  public void awaitTrueStatus() throws IOException, InterruptedException {
    backups.awaitStatus(
        "is failing for lack of space",
        status ->
            status.hasState("failing")
                && status.error().contains(S3Bucket.FULL_MESSAGE)
                && status.alerts().equals(Set.of(BackupStatus.FAILING))
                && status.durability().contains("its backup is failing"));
    backups.requireBackupFails("bucket_unavailable");
  }

  @Override
  public void recover() throws IOException, InterruptedException {
    context.ledger().verify(context.deployment(), Workload.HISTORY_TOPIC);
    backups.verify(Objects.requireNonNull(lastPoint));
    shortenRetention();
  }

  private void shortenRetention() throws IOException, InterruptedException {
    Deployment deployment = context.deployment();
    for (int id : deployment.healthyNodes()) {
      deployment.node(id).addArguments("--backup-retention", "1m");
      deployment.stopAndLaunch(id);
      deployment.awaitInSync(id);
    }
    backups.awaitStatus("has made space and resumed", BackupStatus::isHealthy);
  }

  @Override
  public void injectAndRestore(Backups.RestorePoint last) throws IOException, InterruptedException {
    context.bucket().limitToPresentSize();
    backups.restoreCluster(Api.object().put("take_over", true));
    awaitTrueStatus();
    shortenRetention();
  }
}
