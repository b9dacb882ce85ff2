package io.ottla.torture.matrix;

import io.ottla.driver.Api;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/**
 * A bit flips in an offloaded segment and in a local one, and no client reads them. The scrubber
 * must find both. The way out gives up only the event that has no intact copy.
 */
record FlippedBitIncident(Context context) implements Incident {
  private static final Ledger.Position OFFLOADED = Workload.OFFLOADED_EVENTS.getFirst();
  private static final Ledger.Position LOCAL =
      new Ledger.Position(Workload.PARTITIONS - 1, Workload.OFFLOADED_EVENTS_PER_PARTITION);

  @Override
  public List<String> serverArguments() {
    return List.of("--backup-scrub-interval", "2s");
  }

  @Override
  public void inject() throws IOException, InterruptedException {
    context.workload().awaitOffloadedFilesDeleted();
    flipBit(OFFLOADED);
    flipBit(LOCAL);
  }

  private void flipBit(Ledger.Position event) throws IOException {
    context.bucket().flipBit("/segment/", context.ledger().valueAt(Workload.HISTORY_TOPIC, event));
  }

  @Override
  public void awaitTrueStatus() throws IOException, InterruptedException {
    context
        .backups()
        .awaitStatus(
            "has only the damage that cannot be repaired",
            status ->
                status.hasState("damaged")
                    && status.damagedPartitions().equals(List.of(Workload.HISTORY_TOPIC + "-0"))
                    && status.alerts().equals(Set.of(BackupStatus.DAMAGED))
                    && status.durability().contains("missing or corrupt"));
    context.backups().requireBackupFails("damaged_backup");
  }

  @Override
  public void recover() throws IOException, InterruptedException {
    context.workload().requireUnavailable(OFFLOADED);
    context.backups().verifyNextRestorePoint();
    context.backups().acceptLoss(Api.object(), List.of(OFFLOADED));
  }

  /** Without the disks, the event in the active segment has no other copy either. */
  @Override
  public void injectAndRestore(Backups.RestorePoint last) throws IOException, InterruptedException {
    flipBit(LOCAL);
    Backups backups = context.backups();
    backups.requireRestoreFails(Api.object().put("take_over", true), "damaged_backup");
    context
        .ledger()
        .giveUp(
            backups.restoreCluster(Api.object().put("take_over", true).put("accept_loss", true)),
            List.of(LOCAL));
  }
}
