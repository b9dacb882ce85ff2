package io.ottla.cluster.restore;

import io.ottla.cluster.archive.ClusterArchive;
import io.ottla.cluster.archive.EventRange;
import io.ottla.cluster.archive.GroupCut;
import io.ottla.cluster.archive.ObjectRef;
import io.ottla.cluster.archive.RestoreChain;
import io.ottla.cluster.archive.Snapshot;
import io.ottla.cluster.restore.SnapshotFiles.StoredSegment;
import io.ottla.state.datagroup.CheckpointedLog;
import io.ottla.storage.segment.SegmentSalvage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The segments that a restore takes from a backup. Immutable.
 *
 * @param topics the topics whose events are needed; empty for all
 * @param damagedKeys the objects of which only the intact batches are restored
 * @param lost the events that are therefore missing
 */
public record RestoreScope(
    Optional<Set<UUID>> topics, Set<String> damagedKeys, List<EventRange> lost) {
  /** Requires every object. */
  public static final RestoreScope ALL = new RestoreScope(Optional.empty(), Set.of(), List.of());

  /** Returns a scope that requires the segments of only these topics. */
  public static RestoreScope of(Set<UUID> topics) {
    return new RestoreScope(Optional.of(topics), Set.of(), List.of());
  }

  /** Returns the scope with all topics, and with the result of {@link #damagedBits}. */
  static RestoreScope ofDamagedBits(List<Long> words, RestoreChain chain) throws IOException {
    List<ObjectRef> objects = words.isEmpty() ? List.of() : chain.objects();
    Set<String> keys =
        BitSet.valueOf(words.stream().mapToLong(Long::longValue).toArray()).stream()
            .mapToObj(index -> objects.get(index).key())
            .collect(Collectors.toSet());
    return new RestoreScope(Optional.empty(), keys, List.of());
  }

  /**
   * Returns the damaged keys in a form that fits into a request: the words of a {@link BitSet}
   * whose bit i stands for element i of {@link RestoreChain#objects}.
   */
  public List<Long> damagedBits(SelectedBackup backup) {
    BitSet bits = new BitSet();
    for (int i = 0; i < backup.objects().size(); i++) {
      bits.set(i, damagedKeys.contains(backup.objects().get(i).key()));
    }
    return Arrays.stream(bits.toLongArray()).boxed().toList();
  }

  boolean includes(UUID topicId) {
    return topics.map(ids -> ids.contains(topicId)).orElse(true);
  }

  /**
   * Downloads the segments in this scope, and returns a scope that does without their damaged
   * batches.
   */
  public RestoreScope acceptingLoss(SelectedBackup backup, RestoreProgress progress)
      throws IOException {
    ClusterArchive archive = backup.chain().archive();
    var examined =
        new ProgressCounter(progress, "looking for damage", backup.summary().sizeBytes());
    Set<String> keys = new HashSet<>();
    List<EventRange> ranges = new ArrayList<>();
    for (GroupCut group : backup.chain().restorePoint().groups().stream().skip(1).toList()) {
      Snapshot snapshot = archive.snapshot(group);
      var files = new SnapshotFiles(archive, snapshot, this);
      for (CheckpointedLog log :
          CheckpointedLog.listOf(group.group(), archive.checkpoint(snapshot))) {
        for (StoredSegment segment :
            includes(log.metadata().topicId()) ? files.segmentsOf(log) : List.<StoredSegment>of()) {
          ObjectRef object = segment.object();
          Optional<SegmentSalvage.DamagedObject> damaged = archive.findDamaged(object);
          if (damaged.isPresent()) {
            keys.add(object.key());
            ranges.addAll(findLost(log, segment.salvage(damaged.get())));
          }
          examined.add(object.sizeBytes());
        }
      }
    }
    return new RestoreScope(topics, keys, EventRange.merge(ranges));
  }

  private static List<EventRange> findLost(CheckpointedLog log, SegmentSalvage salvage)
      throws IOException {
    long startOffset = log.log().startOffset();
    return salvage.findParts().stream()
        .filter(part -> part.isLost() && part.nextOffset() > startOffset)
        .map(
            part ->
                new EventRange(
                    log.metadata().topicName(),
                    log.metadata().partition(),
                    Math.max(part.firstOffset(), startOffset),
                    part.nextOffset() - 1))
        .toList();
  }
}
