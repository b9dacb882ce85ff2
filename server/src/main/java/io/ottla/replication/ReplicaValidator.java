package io.ottla.replication;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.journal.AckWatermark;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.replication.journal.JournalScan;
import io.ottla.replication.journal.JournalStatus;
import io.ottla.replication.journal.TruncationMarker;
import io.ottla.replication.journal.VoteFile;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.replication.transport.VoteGuard;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies, before a replica joins its group, that it still has every entry that it acked. A
 * replica that has lost data must not vote and is rebuilt. Corruption that can be repaired in place
 * is repaired during validation. Confined to the thread that starts the broker or rebuilds the
 * replica.
 */
public final class ReplicaValidator {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaValidator.class);

  private final RaftBrokerConfig config;
  private final Disk disk;
  private final AckWatermarks watermarks;
  private final VoteGuard voteGuard;

  /**
   * The result of validating a replica. Immutable.
   *
   * @param dataLoss a description of the data loss; if present, the other components are
   *     meaningless
   * @param latestCheckpoint the checkpoint to restore the replica from
   * @param lastEntry the replica's last entry
   * @param unverified whether data loss may have gone undetected because the replica has no ack
   *     watermark
   */
  record ValidationResult(
      Optional<String> dataLoss,
      Optional<Checkpoint> latestCheckpoint,
      TermIndex lastEntry,
      boolean unverified) {
    static ValidationResult ofDataLoss(String reason) {
      return new ValidationResult(
          Optional.of(reason), Optional.empty(), TermIndex.INITIAL_VALUE, false);
    }
  }

  ReplicaValidator(RaftBrokerConfig config, AckWatermarks watermarks) {
    this.config = config;
    this.disk = config.disk();
    this.watermarks = watermarks;
    this.voteGuard = config.network().voteGuard();
  }

  ValidationResult validate(GroupSpec spec) throws IOException {
    ReplicaFiles files = new ReplicaFiles(config.directory(), spec);
    CheckpointStore store = new CheckpointStore(disk, files.checkpoints(), spec.id());
    Optional<Checkpoint> latestCheckpoint = store.readLatest();
    if (latestCheckpoint.isEmpty() && !store.isEmpty()) {
      return ValidationResult.ofDataLoss("no checkpoint is intact");
    }
    if (latestCheckpoint.isPresent()) {
      store.force();
    }
    if (!config.isExistingMember()
        && latestCheckpoint.isEmpty()
        && !disk.exists(files.raftGroup())) {
      watermarks.update(spec.id(), watermark -> watermark);
      return new ValidationResult(
          Optional.empty(), latestCheckpoint, TermIndex.INITIAL_VALUE, false);
    }
    TermIndex checkpoint =
        latestCheckpoint.map(Checkpoint::termIndex).orElse(TermIndex.INITIAL_VALUE);
    boolean isOnlyMember = spec.memberBrokerIds().size() == 1;
    if (!disk.exists(files.journal()) && !isOnlyMember) {
      return ValidationResult.ofDataLoss("journal directory is missing");
    }
    JournalStatus journalStatus = JournalScan.validate(disk, files.journal(), checkpoint);
    Optional<String> dataLoss =
        journalStatus.dataLoss().isPresent()
            ? journalStatus.dataLoss()
            : checkAgainstWatermarks(spec, journalStatus, latestCheckpoint);
    if (dataLoss.isPresent()) {
      return ValidationResult.ofDataLoss(dataLoss.get());
    }
    boolean unverified = watermarks.forGroup(spec.id()).isEmpty();
    if (unverified) {
      LOG.warn(
          "replica has no ack watermark: {} group={} lastEntry={}; {}",
          config.logField(),
          spec.logName(),
          journalStatus.lastEntry(),
          isOnlyMember
              ? "there is no other member to verify it against"
              : "its vote counts only while all members are present");
    }
    repairRaftMetadata(spec, journalStatus.lastEntry());
    JournalScan.force(disk, files.journal());
    return new ValidationResult(
        Optional.empty(), latestCheckpoint, journalStatus.lastEntry(), unverified && !isOnlyMember);
  }

  private Optional<String> checkAgainstWatermarks(
      GroupSpec spec, JournalStatus journalStatus, Optional<Checkpoint> latestCheckpoint)
      throws IOException {
    Optional<TermIndex> watermarkEntry =
        watermarks.forGroup(spec.id()).map(AckWatermark::lastDurable);
    TermIndex acked = voteGuard.maxAckedEntry(spec.number(), config.brokerId());
    if (journalStatus.lastEntry().compareTo(acked) < 0
        && !isExplainedByTruncation(spec, journalStatus.lastEntry(), acked)) {
      return Optional.of(
          "its last entry is " + journalStatus.lastEntry() + ", but it has acked " + acked);
    }
    if (journalStatus.empty() && latestCheckpoint.isEmpty() && watermarkEntry.isEmpty()) {
      return Optional.of("it has neither journal nor checkpoint");
    }
    // Only a freshly rebuilt replica has a checkpoint but no journal, and its watermark then equals
    // the checkpoint.
    if (journalStatus.empty()
        && watermarkEntry.isPresent()
        && !watermarkEntry.get().equals(journalStatus.lastEntry())) {
      return Optional.of(
          "its journal is missing, and its checkpoint at "
              + journalStatus.lastEntry()
              + " may not cover all acked entries");
    }
    return Optional.empty();
  }

  private boolean isExplainedByTruncation(GroupSpec spec, TermIndex lastEntry, TermIndex acked)
      throws IOException {
    Path journal = new ReplicaFiles(config.directory(), spec).journal();
    return TruncationMarker.read(disk, journal)
        .filter(marker -> marker.explainsMissingEntries(lastEntry, acked))
        .isPresent();
  }

  /**
   * Repairs the replica's vote file. A rebuilt replica retains its vote unless the vote file cannot
   * be trusted.
   */
  void repairRaftMetadata(GroupSpec spec, TermIndex lastEntry) throws IOException {
    ReplicaFiles files = new ReplicaFiles(config.directory(), spec);
    AckWatermark watermark = watermarks.forGroup(spec.id()).orElse(AckWatermark.EMPTY);
    long latestTerm = Math.max(lastEntry.getTerm(), voteGuard.highestTerm(spec.number()));
    VoteFile.repair(disk, files.journal(), watermark, latestTerm);
    disk.createDirectories(files.raftGroup().resolve("sm"));
  }
}
