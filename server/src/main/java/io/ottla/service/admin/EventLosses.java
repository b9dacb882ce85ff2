package io.ottla.service.admin;

import com.google.common.collect.Maps;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.QueueConstraints;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.Consequence;
import io.ottla.platform.result.Consequence.Count;
import io.ottla.platform.result.Consequence.Kind;
import io.ottla.service.consumer.GroupLags;
import io.ottla.service.queue.QueueLosses;
import io.ottla.service.resource.ResourceChange;
import io.ottla.state.group.decision.LogBounds.Bounds;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.queue.JobCount;
import io.ottla.storage.log.Retention;
import io.ottla.storage.segment.SegmentSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntToLongFunction;
import java.util.function.LongUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Finds what a change means for a topic's events, keys and consumer groups. Events are counted as
 * ranges of offsets, so the counts include transaction markers and compacted events. All methods
 * block, and fail with a retriable error if a leader is unavailable. Immutable.
 */
record EventLosses(Cluster cluster, Topic topic) {

  /** Returns the deletion of all events. */
  List<Consequence> ofAll() {
    return ofDeletion(_ -> Long.MAX_VALUE);
  }

  /** Returns the deletion of each partition's events below an offset. */
  List<Consequence> ofDeletion(IntToLongFunction endOffset) {
    return describeLoss(endOffset, "This would delete %s of %s.", /* guardsReaders= */ false);
  }

  /** Returns the effects of new settings, apart from those that remove jobs. */
  List<Consequence> ofChange(TopicConfig config, int partitions) {
    List<Consequence> found = new ArrayList<>();
    if (partitions > topic.partitions()) {
      found.addAll(ofExpansion(config, partitions));
    }
    Set<String> lossy = ResourceChange.fieldsThatLoseData(topic.config(), config);
    if (!lossy.isEmpty()) {
      found.add(
          Consequence.of(
              Kind.RETENTION_SHORTENED,
              "Topic " + topic.name() + " would keep fewer events from now on."));
    }
    if (ResourceChange.compactsMore(topic.config(), config)) {
      found.addAll(
          describeLoss(
              _ -> Long.MAX_VALUE,
              "Compaction could delete any of the %s of %s that a later one with its key replaces.",
              /* guardsReaders= */ true));
    } else if (!lossy.isEmpty() || deletesSooner(config)) {
      found.addAll(
          describeLoss(
              partition -> retainedFrom(partition, config),
              "Within ten minutes, this would delete %s of %s, except those that a job holds.",
              /* guardsReaders= */ true));
    }
    if (config.compacted()
        && !topic.config().compacted()
        && !topic.expansions().isEmpty()
        && countEvents() > 0) {
      found.add(
          keysSplit(
              "Topic " + topic.name() + " has gained partitions, so a key may be in several."));
    }
    return found;
  }

  /** A limit on the size spares the open segment, so it deletes more if segments close sooner. */
  private boolean deletesSooner(TopicConfig config) {
    return config.retentionEnabled()
        && config.retentionBytes() >= 0
        && (config.segmentMs() < topic.config().segmentMs()
            || config.segmentBytes() < topic.config().segmentBytes());
  }

  private List<Consequence> ofExpansion(TopicConfig config, int partitions) {
    List<Consequence> found = new ArrayList<>();
    found.add(
        Consequence.of(
            Kind.KEYS_MOVED,
            new Count(partitions - topic.partitions(), "partition"),
            List.of(topic.name()),
            "Adding %s to %s sends most keys to another partition, and cannot be undone."));
    if (config.compacted() && countEvents() > 0) {
      found.add(
          keysSplit(
              "With more partitions, the events of one key of "
                  + topic.name()
                  + " would be in several."));
    }
    Map<String, JobCount> ordered = QueueLosses.ofOrderedQueues(cluster, topic).countByQueue();
    found.add(
        Consequence.ofEach(
                Kind.ORDER_BROKEN,
                Maps.transformValues(ordered, JobCount::unfinished),
                "unfinished job",
                "New jobs could overtake %s of %s with the same key.")
            .guarded());
    return found;
  }

  private static Consequence keysSplit(String cause) {
    return Consequence.of(
            Kind.KEYS_SPLIT, cause + " Compaction and tombstones would not remove them all.")
        .guarded();
  }

  private long retainedFrom(int partition, TopicConfig config) {
    var query = new LeaderQuery.ListSegments(new PartitionId(topic.id(), partition));
    List<SegmentSummary> segments =
        LeaderRetry.call(cluster, () -> cluster.dataGroup(topic, partition).queryLeader(query));
    long soonMs = cluster.clock().millis() + QueueConstraints.EXPIRY_MARGIN_MS;
    LongUnaryOperator ageMs = timeMs -> soonMs - cluster.clock().ageOriginMs(timeMs);
    SegmentSummary open = segments.getLast();
    if (config.retentionBytes() >= 0
        && open.sizeBytes() > 0
        && (open.sizeBytes() >= config.segmentBytes()
            || ageMs.applyAsLong(open.firstAppendTimeMs()) >= config.segmentMs())) {
      // The next event closes that segment, and those after it may be enough to displace it.
      long newBytes = Math.min(config.retentionBytes(), open.sizeBytes());
      segments = new ArrayList<>(segments);
      segments.add(new SegmentSummary(Long.MAX_VALUE, 0, newBytes, soonMs, -1, soonMs));
    }
    return new Retention(config.retentionMs(), config.retentionBytes())
        .newStartOffset(segments, Long.MAX_VALUE, ageMs)
        .orElse(0);
  }

  long countEvents() {
    return bounds().stream().mapToLong(range -> range.endOffset() - range.startOffset()).sum();
  }

  private List<Bounds> bounds() {
    return LeaderRetry.call(
        cluster,
        () -> {
          LeaderOffsets leaders = LeaderOffsets.now(cluster);
          return IntStream.range(0, topic.partitions())
              .mapToObj(number ->
                  leaders
                      .of(new TopicPartition(topic.id(), number))
                      .orElseThrow(() -> DataGroup.noLeader(topic.groupOfPartition().get(number))))
              .toList();
        });
  }

  /**
   * Describes the loss of the events below an offset of each partition.
   *
   * @param guardsReaders whether force is needed if a group with active members has not read them
   */
  private List<Consequence> describeLoss(
      IntToLongFunction endOffset, String format, boolean guardsReaders) {
    List<Bounds> lost = new ArrayList<>();
    for (Bounds range : bounds()) {
      lost.add(
          new Bounds(
              range.startOffset(),
              Math.clamp(
                  endOffset.applyAsLong(lost.size()), range.startOffset(), range.endOffset())));
    }
    long events = countFrom(lost, _ -> 0);
    List<Consequence> found = new ArrayList<>();
    found.add(
        Consequence.of(
            Kind.EVENTS_DELETED, new Count(events, "event"), List.of(topic.name()), format));
    if (events > 0) {
      Map<Boolean, List<Group>> byActivity =
          readers().stream().collect(Collectors.partitioningBy(Group::hasActiveMembers));
      byActivity.forEach((isActive, groups) ->
          found.add(
              describeUnread(lost, groups, isActive ? "active" : "idle")
                  .needsForceIf(isActive && guardsReaders)));
    }
    return found;
  }

  private List<Group> readers() {
    var lags = new GroupLags(cluster);
    return cluster.dataGroups().stream()
        .flatMap(coordinator -> LeaderRetry.call(cluster, coordinator::consumerGroups).stream())
        .filter(group -> group.isListed() && lags.topicsOf(group).contains(topic.name()))
        .toList();
  }

  /** Counts the events that any of the groups has not committed. */
  private Consequence describeUnread(List<Bounds> lost, List<Group> groups, String state) {
    List<Group> behind =
        groups.stream()
            .filter(group -> countFrom(lost, partition -> committed(group, partition)) > 0)
            .toList();
    long unread =
        countFrom(
            lost,
            partition ->
                behind.stream()
                    .mapToLong(group -> committed(group, partition))
                    .min()
                    .orElse(Long.MAX_VALUE));
    String subject = behind.size() == 1 ? " group %2$s has" : " groups %2$s have";
    return Consequence.of(
        Kind.EVENTS_UNREAD,
        new Count(unread, "event"),
        behind.stream().map(Group::name).toList(),
        "The " + state + subject + " yet to read %1$s that would be lost.");
  }

  private long committed(Group group, int partition) {
    return group
        .offset(new TopicPartition(topic.id(), partition))
        .map(CommittedOffset::offset)
        .orElse(0L);
  }

  private static long countFrom(List<Bounds> ranges, IntToLongFunction firstOffset) {
    return IntStream.range(0, ranges.size())
        .mapToLong(i ->
            Math.max(
                0,
                ranges.get(i).endOffset()
                    - Math.max(ranges.get(i).startOffset(), firstOffset.applyAsLong(i))))
        .sum();
  }
}
