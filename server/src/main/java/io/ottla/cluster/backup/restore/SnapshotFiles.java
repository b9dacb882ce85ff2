package io.ottla.cluster.backup.restore;

import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.Snapshot;
import io.ottla.cluster.backup.archive.Snapshot.StoredFile;
import io.ottla.cluster.backup.archive.Snapshot.StoredPartition;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.state.datagroup.CheckpointedLog;
import io.ottla.state.datagroup.PartitionMetadata;
import io.ottla.state.metadata.BackupDamage.OffsetRange;
import io.ottla.storage.log.LogCheckpoint;
import io.ottla.storage.segment.LeaderEpochCache;
import io.ottla.storage.segment.RemoteSegment;
import io.ottla.storage.segment.SegmentNames;
import io.ottla.storage.segment.SegmentSalvage;
import io.ottla.storage.segment.SegmentSalvage.DamagedObject;
import io.ottla.storage.segment.SegmentSummary;
import io.ottla.storage.segment.SegmentVerifier;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The files of a data group's snapshot, as a {@link RestoreScope} needs them. A damaged segment is
 * replaced with its intact batches, and a segment of another topic with batches that have no
 * records. Each log keeps its offsets and leader epochs, so the WAL applies as it did. Not
 * thread-safe.
 */
final class SnapshotFiles {
  private final ClusterArchive archive;
  private final RestoreScope scope;
  private final Map<Path, StoredPartition> byDirectory = new HashMap<>();
  private final List<OffsetRange> lost = new ArrayList<>();

  /** A segment that is not empty, and its object. */
  record StoredSegment(LogCheckpoint log, int index, ObjectRef object, boolean isOffloaded) {
    boolean isActive() {
      return index == log.segments().size() - 1;
    }

    SegmentSalvage salvage(DamagedObject damaged) {
      long nextOffset = isActive() ? log.endOffset() : log.segments().get(index + 1).baseOffset();
      return new SegmentSalvage(
          damaged,
          new SegmentVerifier.Bounds(log.segments().get(index), nextOffset),
          new LeaderEpochCache(log.epochs()),
          log.startOffset());
    }
  }

  SnapshotFiles(ClusterArchive archive, Snapshot snapshot, RestoreScope scope) {
    this.archive = archive;
    this.scope = scope;
    snapshot
        .partitions()
        .forEach(partition -> byDirectory.put(Path.of(partition.directory()), partition));
  }

  /** Returns the size of the files in the scope. */
  long sizeBytes() {
    return byDirectory.values().stream()
        .filter(partition -> scope.includes(partition.topicId()))
        .flatMap(partition -> partition.files().stream())
        .mapToLong(StoredFile::sizeBytes)
        .sum();
  }

  /** Returns the checkpoint with only the files that are downloaded unchanged. */
  Checkpoint withoutReplacedFiles(Checkpoint checkpoint) {
    Map<Path, Set<String>> replaced = new HashMap<>();
    byDirectory.forEach((directory, partition) ->
        replaced.put(
            directory,
            partition.files().stream()
                .filter(file ->
                    !scope.includes(partition.topicId())
                        || scope.damagedKeys().contains(file.object().key()))
                .map(StoredFile::name)
                .collect(Collectors.toSet())));
    List<PinnedFile> files =
        checkpoint.files().stream()
            .filter(file ->
                !replaced
                    .getOrDefault(file.path().getParent(), Set.of())
                    .contains(String.valueOf(file.path().getFileName())))
            .toList();
    return new Checkpoint(
        checkpoint.group(), checkpoint.term(), checkpoint.index(), files, checkpoint.state());
  }

  /** Returns the segments of a log that have an object, in offset order. */
  List<StoredSegment> segmentsOf(CheckpointedLog log) {
    Map<String, ObjectRef> objects = new HashMap<>();
    StoredPartition stored = byDirectory.get(log.directory());
    if (stored != null) {
      stored.files().forEach(file -> objects.put(file.name(), file.object()));
    }
    List<StoredSegment> segments = new ArrayList<>();
    for (int i = 0; i < log.log().segments().size(); i++) {
      SegmentSummary summary = log.log().segments().get(i);
      RemoteSegment remote = log.log().remoteSegments().get(summary.baseOffset());
      ObjectRef object =
          remote != null
              ? ObjectRef.of(remote)
              : objects.get(SegmentNames.fileName(summary, SegmentNames.LOG_SUFFIX));
      if (object != null) {
        segments.add(new StoredSegment(log.log(), i, object, remote != null));
      }
    }
    return segments;
  }

  /** Writes the replacements of a log's files into a broker directory, and returns the new log. */
  LogCheckpoint writeReplacements(CheckpointedLog checkpointed, Disk disk, Path brokerDirectory)
      throws IOException {
    LogCheckpoint log = checkpointed.log();
    boolean isIncluded = scope.includes(checkpointed.metadata().topicId());
    List<SegmentSummary> summaries = new ArrayList<>(log.segments());
    Map<Long, RemoteSegment> offloaded = new HashMap<>(log.remoteSegments());
    long startOffset = log.startOffset();
    for (StoredSegment segment : segmentsOf(checkpointed)) {
      String key = segment.object().key();
      if (isIncluded ? scope.damagedKeys().contains(key) : !segment.isOffloaded()) {
        DamagedObject source =
            isIncluded
                ? new DamagedObject(archive::open, key, archive.sizeBytesOf(key).orElse(0L))
                : DamagedObject.EMPTY;
        SegmentSalvage salvage = segment.salvage(source);
        List<SegmentSalvage.Part> parts = salvage.findParts();
        SegmentSummary written =
            write(segment, salvage, parts, disk, brokerDirectory.resolve(checkpointed.directory()));
        if (checkpointed.metadata().isIdLog()) {
          // The lost records may have superseded any earlier one.
          startOffset =
              parts.stream()
                  .filter(SegmentSalvage.Part::isLost)
                  .mapToLong(SegmentSalvage.Part::nextOffset)
                  .reduce(startOffset, Math::max);
        } else if (isIncluded) {
          noteLost(checkpointed.metadata(), parts);
        }
        summaries.set(segment.index(), written);
        offloaded.remove(written.baseOffset());
      }
    }
    return new LogCheckpoint(
        startOffset,
        log.endOffset(),
        summaries,
        log.epochs(),
        log.openTransactions(),
        isIncluded ? log.abortIndexes() : List.of(),
        offloaded,
        log.appendTimes());
  }

  private void noteLost(PartitionMetadata log, List<SegmentSalvage.Part> parts) {
    for (SegmentSalvage.Part part : parts) {
      if (part.isLost() && part.firstOffset() < part.nextOffset()) {
        lost.add(
            new OffsetRange(log.topicId(), log.partition(), part.firstOffset(), part.nextOffset()));
      }
    }
  }

  /** Returns the offsets in the scope whose events {@link #writeReplacements} has left out. */
  List<OffsetRange> lost() {
    return List.copyOf(lost);
  }

  /**
   * A closed segment counts as compacted, so that no entry of the WAL offloads it to its object.
   */
  private static SegmentSummary write(
      StoredSegment segment,
      SegmentSalvage salvage,
      List<SegmentSalvage.Part> parts,
      Disk disk,
      Path directory)
      throws IOException {
    SegmentSummary old = segment.log().segments().get(segment.index());
    int compactions = segment.isActive() ? old.compactions() : old.compactions() + 1;
    String name = SegmentNames.stem(old.baseOffset(), compactions) + SegmentNames.LOG_SUFFIX;
    long sizeBytes = 0;
    try (DiskFile file = disk.open(directory.resolve(name), Disk.OpenMode.CREATE)) {
      for (SegmentSalvage.Part part : parts) {
        ByteBuffer batches = salvage.read(part);
        int count = batches.remaining();
        file.write(batches, sizeBytes);
        sizeBytes += count;
      }
      file.force();
    }
    return new SegmentSummary(
        old.baseOffset(),
        compactions,
        sizeBytes,
        old.lastAppendTimeMs(),
        old.maxTimestampMs(),
        old.firstAppendTimeMs());
  }
}
