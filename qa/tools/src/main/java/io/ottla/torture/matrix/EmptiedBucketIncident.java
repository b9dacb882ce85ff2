package io.ottla.torture.matrix;

import io.ottla.driver.Api;
import java.io.IOException;

/**
 * Another program has deleted all objects. The way out gives up exactly the offloaded events, and
 * starts a new backup. If the disks are lost too, it is the restore of a copy.
 */
record EmptiedBucketIncident(Context context) implements Incident {
  @Override
  public void inject() throws IOException, InterruptedException {
    context.workload().awaitOffloadedFilesDeleted();
    context.bucket().deleteAll();
  }

  /** The state is {@code damaged} if a restore point was being written, and arrived afterwards. */
  @Override
  public void awaitTrueStatus() throws IOException, InterruptedException {
    Backups backups = context.backups();
    backups.requireBackupFails("backup_fenced", "damaged_backup", "bucket_unavailable");
    backups.awaitStatus(
        "is known to be unusable",
        status ->
            status.hasState("fenced", "damaged", "failing")
                && !status.alerts().isEmpty()
                && !status.durability().contains("can be restored"));
    context.workload().requireUnavailable(Workload.OFFLOADED_EVENTS.getFirst());
  }

  @Override
  public void recover() throws IOException, InterruptedException {
    context.backups().acceptLoss(Api.object().put("take_over", true), Workload.OFFLOADED_EVENTS);
  }

  @Override
  public void prepareForLoss() throws IOException, InterruptedException {
    context.backups().copyTo(copy());
  }

  private String copy() {
    return context.directory().resolve("copy").toString();
  }

  @Override
  public void injectAndRestore(Backups.RestorePoint last) throws IOException, InterruptedException {
    context.bucket().deleteAll();
    context.backups().requireRestoreFails(Api.object().put("take_over", true), "backup_not_found");
    context.backups().restoreCluster(Api.object().put("from", copy()));
  }
}
