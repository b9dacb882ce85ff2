package io.ottla.service.monitoring;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.service.consumer.GroupLags;
import io.ottla.service.coordinator.GroupAuthorization;
import io.ottla.service.monitoring.history.ActivityHistory;
import io.ottla.service.monitoring.history.Interval;
import io.ottla.service.monitoring.history.TrafficSample;
import io.ottla.state.group.model.Group;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.PartitionReader.LogInfo;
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
 * Summarizes topics without per-partition details, cheaply enough to list thousands. Does no file
 * I/O. Thread-safe.
 */
public final class SummarizeTopics {
  private final TopicResolver resolver;
  private final ActivityHistory history;

  /** Creates the service for one principal, whose permissions are enforced by the resolver. */
  public SummarizeTopics(TopicResolver resolver, ActivityHistory history) {
    this.resolver = resolver;
    this.history = history;
  }

  /**
   * Lists the topics of one cluster, or of all clusters if none is given, sorted by cluster and
   * name.
   */
  public List<TopicSummary> list(Optional<String> cluster) {
    if (cluster.isPresent()) {
      return list(resolver.cluster(cluster));
    }
    return resolver.clusters().stream()
        .flatMap(servingCluster -> list(servingCluster).stream())
        .toList();
  }

  private List<TopicSummary> list(ServingCluster cluster) {
    Optional<Interval> lastInterval = history.snapshot().last();
    // Read the topics before the data groups, since a concurrent split may add a group.
    Collection<Topic> topics = cluster.view().topics();
    List<Optional<PartitionReader>> readers = new ArrayList<>();
    for (DataGroup group : cluster.dataGroups()) {
      readers.add(group.anyReader());
    }
    Map<String, Long> lags = maxLagByTopic(cluster);
    return topics.stream()
        .filter(topic -> resolver.authorization().allowsTopic(cluster.name(), topic.name()))
        .map(topic -> summarize(cluster, topic, readers, lastInterval, lags.get(topic.name())))
        .toList();
  }

  /**
   * Returns the maximum lag per topic among the groups that the principal may see. Groups without
   * active members are considered only for topics that have no active group.
   */
  private Map<String, Long> maxLagByTopic(ServingCluster cluster) {
    GroupLags groupLags = new GroupLags(cluster);
    Map<String, Long> activeLags = new HashMap<>();
    Map<String, Long> idleLags = new HashMap<>();
    for (Group group : NamedGroups.listWithCommittedConsumers(cluster)) {
      Map<String, OptionalLong> lags = groupLags.lagByTopic(group);
      lags.keySet()
          .removeIf(topic ->
              !GroupAuthorization.of(resolver.authorization(), cluster, group).allowsTopic(topic));
      Map<String, Long> maxLags = group.hasActiveMembers() ? activeLags : idleLags;
      lags.forEach(
          (topic, lag) -> lag.ifPresent(events -> maxLags.merge(topic, events, Math::max)));
    }
    idleLags.forEach(activeLags::putIfAbsent);
    return activeLags;
  }

  private static TopicSummary summarize(
      ServingCluster cluster,
      Topic topic,
      List<Optional<PartitionReader>> readers,
      Optional<Interval> lastInterval,
      @Nullable Long lag) {
    long events = 0;
    long sizeBytes = 0;
    long idBytes = 0;
    boolean allAvailable = true;
    for (int i = 0; i < topic.partitions(); i++) {
      int partition = i;
      Optional<LogInfo> logInfo =
          readers
              .get(topic.groupOfPartition().get(i) - 1)
              .flatMap(reader -> reader.logInfo(topic.id(), partition));
      allAvailable &= logInfo.isPresent();
      events +=
          logInfo
              .map(info -> info.offsets().logEndOffset() - info.offsets().logStartOffset())
              .orElse(0L);
      sizeBytes += logInfo.map(LogInfo::sizeBytes).orElse(0L);
      idBytes += logInfo.map(LogInfo::idBytes).orElse(0L);
    }
    Optional<TrafficSample> traffic =
        lastInterval
            .flatMap(interval -> interval.activityOf(cluster.id()))
            .flatMap(activity -> activity.ofTopic(topic.id()));
    return new TopicSummary(
        cluster.name(),
        topic,
        allAvailable ? OptionalLong.of(events) : OptionalLong.empty(),
        allAvailable ? OptionalLong.of(sizeBytes) : OptionalLong.empty(),
        allAvailable ? OptionalLong.of(idBytes) : OptionalLong.empty(),
        lag == null ? OptionalLong.empty() : OptionalLong.of(lag),
        perSecond(traffic.map(TrafficSample::publishedEvents), lastInterval),
        perSecond(traffic.map(TrafficSample::readEvents), lastInterval));
  }

  private static OptionalDouble perSecond(Optional<Long> events, Optional<Interval> interval) {
    return events.isEmpty() || interval.isEmpty()
        ? OptionalDouble.empty()
        : OptionalDouble.of(events.get() / interval.get().seconds());
  }
}
