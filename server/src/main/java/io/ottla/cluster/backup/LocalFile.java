package io.ottla.cluster.backup;

import io.ottla.cluster.backup.archive.Snapshot.StoredFile;
import io.ottla.cluster.backup.archive.Snapshot.StoredPartition;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.replication.api.LeaderJournal.PinnedCheckpoint;
import io.ottla.state.datagroup.CheckpointedLog;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.PartitionMetadata;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.bucket.Content;
import io.ottla.storage.log.LogCheckpoint;
import io.ottla.storage.log.LogRepair;
import io.ottla.storage.log.OfflineSegments;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.segment.BatchPosition;
import io.ottla.storage.segment.SegmentNames;
import io.ottla.storage.segment.SegmentObjects;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** A segment or abort index of a pinned checkpoint, as it is read for an upload. Immutable. */
sealed interface LocalFile {
  /** Identifies the content of a file on every replica; see {@link StoredFile}. */
  record Id(UUID topicId, int partition, String name, long sizeBytes, long version) {
    static Id of(StoredPartition partition, StoredFile file) {
      return new Id(
          partition.topicId(),
          partition.partition(),
          file.name(),
          file.sizeBytes(),
          file.version());
    }
  }

  PinnedCheckpoint pinned();

  CheckpointedLog log();

  Id id();

  boolean isActiveSegment();

  /** Checks the file, and returns the content of its object, or empty if it is corrupt. */
  Optional<Content> verify() throws IOException;

  /** Tries to repair the file from the other replicas. */
  void repair(LogRepair repair) throws IOException;

  /** Returns the files of a log that are neither empty nor offloaded. */
  static List<LocalFile> listOf(PinnedCheckpoint pinned, CheckpointedLog log) {
    List<LocalFile> files = new ArrayList<>();
    List<SegmentSummary> segments = log.log().segments();
    for (int i = 0; i < segments.size(); i++) {
      if (!log.log().remoteSegments().containsKey(segments.get(i).baseOffset())) {
        boolean isActive = i == segments.size() - 1;
        long nextOffset = isActive ? log.log().endOffset() : segments.get(i + 1).baseOffset();
        files.add(new SegmentFile(pinned, log, segments.get(i), nextOffset, isActive));
      }
    }
    log.log().abortIndexes().forEach(index -> files.add(new AbortIndexFile(pinned, log, index)));
    files.removeIf(file -> file.id().sizeBytes() == 0);
    return files;
  }

  default Path path() {
    return pinned().directory().resolve(log().directory()).resolve(id().name());
  }

  default Content rawContent() {
    return Content.of(pinned().disk(), path(), id().sizeBytes());
  }

  /** Like {@link #verify}, but first repairs a corrupt file if possible. */
  default Optional<Content> verifiedContent() throws IOException {
    Optional<Content> content = verify();
    if (content.isPresent()) {
      return content;
    }
    Optional<PartitionReplica> replica = liveReplica();
    if (replica.isPresent()) {
      repair(replica.get().repair());
    }
    return verify();
  }

  /**
   * Fails if the partition has been dropped since the checkpoint. The path may then have led to the
   * file of a new topic with the same name.
   */
  default void requireSamePartition() throws IOException {
    // A partition that a split has transferred is not live, but keeps its directory.
    if (liveReplica().isEmpty()
        && !PartitionMetadata.read(pinned().disk(), path().getParent())
            .equals(Optional.of(log().metadata()))) {
      throw BackupException.retriable(
          "topic " + log().metadata().topicName() + " changed during a snapshot");
    }
  }

  private Optional<PartitionReplica> liveReplica() {
    return ((DataGroupStateMachine) pinned().state())
        .log(new PartitionId(id().topicId(), id().partition()));
  }

  /** A segment with the offsets below {@code nextOffset}. */
  record SegmentFile(
      PinnedCheckpoint pinned,
      CheckpointedLog log,
      SegmentSummary summary,
      long nextOffset,
      boolean isActiveSegment)
      implements LocalFile {
    @Override
    public Id id() {
      return new Id(
          log.metadata().topicId(),
          log.metadata().partition(),
          SegmentNames.fileName(summary, SegmentNames.LOG_SUFFIX),
          summary.sizeBytes(),
          summary.lastAppendTimeMs());
    }

    /** The active segment gets its indexes too, because it may be closed without another append. */
    @Override
    public Optional<Content> verify() throws IOException {
      try (DiskFile file = pinned.disk().open(path(), Disk.OpenMode.READ)) {
        byte[] trailer = SegmentObjects.trailer(file, path(), summary, nextOffset);
        return Optional.of(Content.concat(List.of(rawContent(), Content.of(trailer))));
      } catch (CorruptBatchException e) {
        return Optional.empty();
      }
    }

    @Override
    public void repair(LogRepair repair) throws IOException {
      var start = new BatchPosition(summary.baseOffset(), summary.compactions(), 0);
      var _ =
          repair.scrub(
              Optional.of(new LogRepair.ScrubCursor(start, summary.baseOffset())),
              summary.sizeBytes());
    }
  }

  /** A list of aborted transactions. */
  record AbortIndexFile(
      PinnedCheckpoint pinned, CheckpointedLog log, LogCheckpoint.AbortIndexSummary summary)
      implements LocalFile {
    @Override
    public Id id() {
      return new Id(
          log.metadata().topicId(),
          log.metadata().partition(),
          summary.fileName(),
          summary.sizeBytes(),
          summary.endOffset());
    }

    @Override
    public boolean isActiveSegment() {
      return false;
    }

    @Override
    public Optional<Content> verify() throws IOException {
      return OfflineSegments.isIntact(pinned.disk(), path(), summary)
          ? Optional.of(rawContent())
          : Optional.empty();
    }

    @Override
    public void repair(LogRepair repair) throws IOException {
      var _ = repair.scrub(Optional.empty(), Long.MAX_VALUE);
    }
  }
}
