package io.ottla.service.monitoring;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.GroupLags;
import io.ottla.service.monitoring.history.Flow;
import io.ottla.service.monitoring.history.Interval;
import io.ottla.service.monitoring.history.LastHour;
import io.ottla.state.group.model.Group;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.PartitionReader.Extent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Describes topics by sums, for lists of thousands of them. Reads no file and asks no other node.
 * Thread-safe.
 */
public final class SummarizeTopics {
  private final TopicDirectory directory;
  private final LastHour lastHour;

  /** Creates the use case for a caller who sees what this directory covers. */
  public SummarizeTopics(TopicDirectory directory, LastHour lastHour) {
    this.directory = directory;
    this.lastHour = lastHour;
  }

  /** Returns every topic of the named cluster, or of all clusters, by cluster and name. */
  public ServiceResult<List<TopicSummary>> all(Optional<String> cluster) {
    if (cluster.isPresent()) {
      return directory.cluster(cluster).then(one -> ServiceResult.ok(all(one)));
    }
    return ServiceResult.ok(
        directory.clusters().stream().flatMap(one -> all(one).stream()).toList());
  }

  private List<TopicSummary> all(ServingCluster cluster) {
    Optional<Interval> last = lastHour.measured().last();
    Collection<Topic> topics = cluster.view().topics(); // before the groups, which may split
    List<Optional<PartitionReader>> readers = new ArrayList<>();
    for (DataGroup group : cluster.dataGroups()) {
      readers.add(group.anyReader());
    }
    Map<String, Long> lags = lags(cluster);
    return topics.stream()
        .filter(topic -> directory.authorization().allowsTopic(cluster.name(), topic.name()))
        .map(topic -> summary(cluster, topic, readers, last, lags.get(topic.name())))
        .toList();
  }

  /**
   * Returns the lag of the slowest group in each topic that a group of the caller's reads. Groups
   * without active members count only where no other group reads.
   */
  private Map<String, Long> lags(ServingCluster cluster) {
    GroupLags known = new GroupLags(cluster);
    Map<String, Long> ofActive = new HashMap<>();
    Map<String, Long> ofIdle = new HashMap<>();
    for (Group group : NamedGroups.of(cluster)) {
      Map<String, OptionalLong> lags = known.of(group);
      lags.keySet()
          .removeIf(
              topic ->
                  !directory
                      .authorization()
                      .allowsTopicInGroup(cluster.name(), topic, group.name()));
      Map<String, Long> longest = group.hasActiveMembers() ? ofActive : ofIdle;
      lags.forEach((topic, lag) -> lag.ifPresent(all -> longest.merge(topic, all, Math::max)));
    }
    ofIdle.forEach(ofActive::putIfAbsent);
    return ofActive;
  }

  private static TopicSummary summary(
      ServingCluster cluster,
      Topic topic,
      List<Optional<PartitionReader>> readers,
      Optional<Interval> last,
      @Nullable Long lag) {
    long events = 0;
    long sizeBytes = 0;
    boolean isKnown = true;
    for (int i = 0; i < topic.partitions(); i++) {
      int partition = i;
      Optional<Extent> extent =
          readers
              .get(topic.groupOfPartition().get(i) - 1)
              .flatMap(reader -> reader.extent(topic.id(), partition));
      isKnown &= extent.isPresent();
      events += extent.map(one -> one.endOffset() - one.startOffset()).orElse(0L);
      sizeBytes += extent.map(Extent::sizeBytes).orElse(0L);
    }
    Optional<Flow> flow =
        last.flatMap(one -> one.of(cluster.id())).flatMap(one -> one.ofTopic(topic.id()));
    return new TopicSummary(
        cluster.name(),
        topic,
        isKnown ? OptionalLong.of(events) : OptionalLong.empty(),
        isKnown ? OptionalLong.of(sizeBytes) : OptionalLong.empty(),
        lag == null ? OptionalLong.empty() : OptionalLong.of(lag),
        perSecond(flow.map(Flow::publishedEvents), last),
        perSecond(flow.map(Flow::readEvents), last));
  }

  private static OptionalDouble perSecond(Optional<Long> events, Optional<Interval> interval) {
    return events.isEmpty() || interval.isEmpty()
        ? OptionalDouble.empty()
        : OptionalDouble.of(events.get() / interval.get().seconds());
  }
}
