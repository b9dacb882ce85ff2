package io.ottla.replication.recovery;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.ReplicaValidator;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.journal.AckWatermark;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.replication.journal.JournalPrefix;
import io.ottla.replication.journal.JournalScan;
import io.ottla.replication.journal.VoteFile;
import io.ottla.replication.rebuild.ReplicaRebuild;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The on-disk state of a replica while the server is stopped. Inspecting it modifies no files.
 * Immutable.
 *
 * @param checkpoint the latest intact checkpoint
 * @param allCheckpointsCorrupt whether checkpoints exist but none is intact
 * @param hasJournal whether the journal directory exists
 * @param prefix the intact journal entries after the checkpoint
 * @param lastProposalTime when a leader wrote the last proposal among its intact entries
 * @param watermark the broker's ack watermark for the group
 * @param term the highest term in the replica's files
 * @param isRebuildRequired whether an unfinished rebuild has deleted segments that the checkpoint
 *     references
 * @param unfinishedWork an interrupted operation that the next startup must finish; if present, the
 *     other components are unreliable
 */
record StoppedReplica(
    int brokerId,
    Optional<Checkpoint> checkpoint,
    boolean allCheckpointsCorrupt,
    boolean hasJournal,
    JournalPrefix prefix,
    Optional<Instant> lastProposalTime,
    Optional<AckWatermark> watermark,
    long term,
    boolean isRebuildRequired,
    Optional<String> unfinishedWork) {

  static StoppedReplica inspect(Disk disk, int brokerId, Path directory, GroupSpec spec)
      throws IOException {
    ReplicaFiles files = new ReplicaFiles(directory, spec);
    CheckpointStore store = new CheckpointStore(disk, files.checkpoints(), spec.id());
    Optional<Checkpoint> latestCheckpoint = store.readLatest();
    TermIndex checkpointEntry =
        latestCheckpoint.map(Checkpoint::termIndex).orElse(TermIndex.INITIAL_VALUE);
    JournalPrefix prefix = JournalPrefix.find(disk, files.journal(), checkpointEntry);
    Optional<AckWatermark> watermark = AckWatermarks.read(disk, directory, spec.id());
    long term = Math.max(checkpointEntry.getTerm(), prefix.lastEntry().getTerm());
    term = Math.max(term, VoteFile.term(disk, files.journal()).orElse(0));
    return new StoppedReplica(
        brokerId,
        latestCheckpoint,
        latestCheckpoint.isEmpty() && !store.isEmpty(),
        disk.exists(files.journal()),
        prefix,
        JournalScan.lastProposalTime(disk, files.journal(), prefix.lastEntry().getIndex()),
        watermark,
        term,
        ReplicaRebuild.isRequired(disk, files),
        unfinishedWork(disk, files));
  }

  private static Optional<String> unfinishedWork(Disk disk, ReplicaFiles files) throws IOException {
    if (disk.exists(files.rebuild().resolve("ready"))) {
      return Optional.of("a rebuild has not installed its copy yet");
    }
    return JournalScan.hasUnfinishedRepair(disk, files.journal())
        ? Optional.of("a journal repair is unfinished")
        : Optional.empty();
  }

  TermIndex lastEntry() {
    return prefix.lastEntry();
  }

  /** Returns the last entry that the checkpoint covers, which is known to be committed. */
  TermIndex checkpointEntry() {
    return checkpoint.map(Checkpoint::termIndex).orElse(TermIndex.INITIAL_VALUE);
  }

  /** Returns whether the replica has neither a checkpoint nor a journal entry. */
  boolean isEmpty() {
    return checkpoint.isEmpty() && prefix.isEmpty();
  }

  /**
   * Describes the data loss that {@link ReplicaValidator} would detect, or returns empty if there
   * is none.
   *
   * @param acked the last entry that the replica may have acked, according to the watermarks of all
   *     members
   */
  Optional<String> findDataLoss(TermIndex acked, boolean isOnlyMember) {
    if (allCheckpointsCorrupt) {
      return Optional.of("no checkpoint is intact");
    }
    if (isRebuildRequired) {
      return Optional.of("an unfinished rebuild has deleted some of its segments");
    }
    if (!hasJournal && !isOnlyMember) {
      return Optional.of("its journal is missing");
    }
    if (prefix.damage().isPresent()) {
      return prefix.damage();
    }
    if (lastEntry().compareTo(acked) < 0) {
      return Optional.of("it has acked " + describe(acked));
    }
    boolean watermarkMismatch =
        watermark
            .map(recorded -> !recorded.lastDurable().equals(lastEntry()))
            .orElse(checkpoint.isEmpty());
    return prefix.isEmpty() && watermarkMismatch
        ? Optional.of("its journal is empty, and its checkpoint may not cover all acked entries")
        : Optional.empty();
  }

  static String describe(TermIndex entry) {
    return entry.getIndex() < 0
        ? "nothing"
        : "entry " + entry.getIndex() + " of term " + entry.getTerm();
  }
}
