package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.ValueDecoder;
import io.ottla.content.filter.EventContent;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.ErasureDelay;
import io.ottla.state.datagroup.ErasurePlanner;
import io.ottla.state.datagroup.ErasurePlanner.Step;
import io.ottla.state.datagroup.ErasurePlanner.Target;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.state.metadata.Erasure;
import io.ottla.state.metadata.ErasureTable;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.schema.SchemaRegistry;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.segment.BucketUnavailableException;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the running erasures by key in the partitions with a local leader, as {@link
 * ErasurePlanner} directs. All progress is replicated, so any leader can continue. Confined to the
 * thread of {@link ErasureSweeper}.
 *
 * <p>An erasure by key is one record in the metadata, with digests of the keys and the end of each
 * partition at the request. The leader of each partition scans its log ({@code ErasurePlanner}),
 * and the entry that removes records also advances the erasure's progress and count. The controller
 * completes it when all partitions have finished. Readers need no filter, and their caches depend
 * on a replicated count of these rewrites.
 *
 * <p>An end is an offset and a leader epoch, so it excludes the events that reuse offsets after a
 * log has moved backwards. A restore or an unclean recovery can therefore set the erasure to {@code
 * running} again. A restore does the work in its replay, except in offloaded segments, which may
 * not fit on the disks. It marks them as hidden in the erasure's progress, and {@code
 * LocalPartitionReader} rejects reads of them until the erasure has passed them.
 *
 * <p>An unclean recovery can also return a transaction part to its outbox, and its events would
 * then get new offsets. So the erasure has an end in each coordinator's journal too, and {@code
 * OutboxEraser} removes its keys from the parts before that end when they are delivered again.
 */
final class KeyEraser {
  private static final Logger LOG = LoggerFactory.getLogger(KeyEraser.class);

  /** An attempt that fails may have read a whole segment, so it is not repeated at once. */
  private static final Duration RETRY_BACKOFF = Duration.ofSeconds(5);

  private final ServingCluster cluster;
  private final BooleanSupplier isDiskFilling;
  private final Map<PartitionId, Long> failedAtNanos = new HashMap<>();

  /**
   * Creates an eraser.
   *
   * @param isDiskFilling whether a local disk is so full that segments are offloaded for space
   */
  KeyEraser(ServingCluster cluster, BooleanSupplier isDiskFilling) {
    this.cluster = cluster;
    this.isDiskFilling = isDiskFilling;
  }

  /**
   * Takes one step in each partition that has work, so that no large topic delays the others.
   * Blocks.
   *
   * @return whether any partition has made progress
   */
  boolean sweep() {
    failedAtNanos.values().removeIf(nanos -> System.nanoTime() - nanos >= RETRY_BACKOFF.toNanos());
    Map<UUID, List<Erasure>> running = cluster.view().erasures().runningByTopic();
    boolean hasAdvanced = false;
    for (DataGroup group : cluster.dataGroups()) {
      LeaderReplica leader = group.localLeader().orElse(null);
      if (leader == null) {
        continue;
      }
      for (var ofTopic : running.entrySet()) {
        Set<UUID> ids = Set.copyOf(ofTopic.getValue().stream().map(Erasure::id).toList());
        for (PartitionId id : leader.configs(ofTopic.getKey()).keySet()) {
          PartitionReplica replica = leader.partition(id.topicId(), id.partition()).orElse(null);
          if (replica != null && !failedAtNanos.containsKey(id)) {
            replica.matchedKeys().retain(ids);
            List<Target> targets = ErasurePlanner.targetsOf(leader, replica, ofTopic.getValue());
            hasAdvanced |= !targets.isEmpty() && tryStep(group, replica, targets);
          }
        }
      }
      forgetCompleted(group, leader);
    }
    return hasAdvanced;
  }

  private boolean tryStep(DataGroup group, PartitionReplica replica, List<Target> targets) {
    Optional<ErasureDelay> delay;
    String detail = "";
    try {
      delay = step(group, replica, targets);
    } catch (IOException | LinkageError e) {
      delay = Optional.of(delayOf(group, e));
      detail = String.valueOf(e.getMessage());
    }
    if (delay.isPresent() && !delay.equals(replica.erasureDelay())) {
      LOG.info(
          "erasure by key is waiting: topic={} partition={} reason={} detail={}",
          replica.topicName(),
          replica.partition(),
          delay.get(),
          detail);
    }
    if (delay.isPresent() && delay.get() != ErasureDelay.OPEN_TRANSACTION) {
      failedAtNanos.put(replica.id(), System.nanoTime());
    }
    replica.setErasureDelay(delay);
    return delay.isEmpty();
  }

  private static ErasureDelay delayOf(DataGroup group, Throwable failure) {
    return switch (failure) {
      case BucketUnavailableException _ -> ErasureDelay.BUCKET_UNAVAILABLE;
      case CorruptBatchException _, LinkageError _ -> ErasureDelay.CORRUPT_BATCH;
      default ->
          group.diskFullReason().isPresent() ? ErasureDelay.DISK_FULL : ErasureDelay.INTERRUPTED;
    };
  }

  /** Returns why no progress was made, or empty if some was. */
  private Optional<ErasureDelay> step(
      DataGroup group, PartitionReplica replica, List<Target> targets) throws IOException {
    SchemaRegistry schemas = cluster.schemas();
    return switch (ErasurePlanner.nextStep(
        replica,
        key -> ValueDecoder.encodingOf(schemas, key),
        EventContent::possibleTexts,
        targets)) {
      case Step.AwaitTransaction() -> Optional.of(ErasureDelay.OPEN_TRANSACTION);
      case Step.Advance(var command) -> delayUnless(SegmentRewrite.submit(group, command));
      case Step.Roll(var command) -> {
        boolean isApplied = SegmentRewrite.submit(group, command);
        yield isApplied && replica.segments().getLast().baseOffset() == command.baseOffset()
            ? Optional.of(ErasureDelay.TOO_MANY_SEGMENTS)
            : delayUnless(isApplied);
      }
      case Step.Recall(long firstOffset, long nextOffset) -> {
        if (isDiskFilling.getAsBoolean() && hasRecalledSegments(group)) {
          yield Optional.of(ErasureDelay.DISK_FULL);
        }
        // The rewrite follows at once, so that the disks hold the parts of only one segment.
        yield SegmentRecall.recall(group, replica, firstOffset, nextOffset)
            ? step(group, replica, targets)
            : delayUnless(false);
      }
      case Step.Rewrite(var command) -> {
        SegmentRewrite.cancelIfDiskIsFull(group, replica);
        yield delayUnless(SegmentRewrite.run(group, replica, command, /* needsSpace= */ true));
      }
    };
  }

  private static Optional<ErasureDelay> delayUnless(boolean isApplied) {
    return isApplied ? Optional.empty() : Optional.of(ErasureDelay.INTERRUPTED);
  }

  /** Returns whether the group has rewritten segments that can return to the bucket. */
  private boolean hasRecalledSegments(DataGroup group) {
    return group.localLeader().stream()
        .anyMatch(leader ->
            leader.partitions().stream()
                .filter(replica -> replica.remoteExtent().sizeBytes() > 0)
                .flatMap(replica -> offloadableSegments(cluster, leader, replica).stream())
                .anyMatch(segment -> segment.compactions() > 0));
  }

  /**
   * Returns the offloadable segments of a partition, except those at which an erasure continues.
   * Offloading these could undo their recall before they are rewritten. Any thread may call this.
   */
  static List<SegmentSummary> offloadableSegments(
      ServingCluster cluster, LeaderReplica group, PartitionReplica replica) {
    List<Erasure> running =
        cluster.view().erasures().runningByTopic().getOrDefault(replica.topicId(), List.of());
    List<Target> targets = ErasurePlanner.targetsOf(group, replica, running);
    List<SegmentSummary> segments = new ArrayList<>(replica.offloadableSegments());
    if (!targets.isEmpty()) {
      segments.removeAll(ErasurePlanner.runAt(replica, targets.getFirst().fromOffset()).segments());
    }
    return segments;
  }

  /** A stale view may lack an erasure that another leader has begun, and its counts must stay. */
  private void forgetCompleted(DataGroup group, LeaderReplica leader) {
    Set<UUID> ids = leader.erasures().erasureIds();
    if (!completedOf(ids).isEmpty() && cluster.awaitCurrentView()) {
      var _ = SegmentRewrite.submit(group, new DataCommand.ForgetErasures(completedOf(ids)));
    }
  }

  private List<UUID> completedOf(Set<UUID> ids) {
    ErasureTable erasures = cluster.view().erasures();
    return ids.stream()
        .filter(id -> erasures.find(id).filter(Erasure::isRunning).isEmpty())
        .toList();
  }
}
