package io.ottla.service.admin;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.AuthorizedTopicResolver;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.ResolvedTopic;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.Page;
import io.ottla.platform.result.PageRequest;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Permissions;
import io.ottla.state.metadata.Topic;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** Describes topics. Thread-safe. */
public final class DescribeTopics {
  private final Deployment deployment;
  private final AuthorizationContext authorization;

  /** Creates a service that describes only the topics that the principal is authorized for. */
  public DescribeTopics(Deployment deployment, AuthorizationContext authorization) {
    this.deployment = deployment;
    this.authorization = authorization;
  }

  /**
   * Describes a page of the authorized topics of the named cluster, or of all clusters if none is
   * named. They are ordered by cluster and topic name.
   */
  public Page<TopicDescription> list(Optional<String> clusterName, PageRequest page) {
    if (clusterName.isEmpty()) {
      return list(deployment.onlineClusters(), page);
    }
    authorization.checkCluster(clusterName.get());
    return list(List.of(deployment.resolveCluster(clusterName)), page);
  }

  private Page<TopicDescription> list(List<Cluster> clusters, PageRequest page) {
    record Entry(Cluster cluster, Topic topic) {}
    Stream<Entry> entries =
        clusters.stream()
            .flatMap(cluster ->
                TopicDescriptions.authorizedTopics(cluster, authorization)
                    .map(topic -> new Entry(cluster, topic)));
    Map<Cluster, Function<Topic, TopicDescription>> describers = new HashMap<>();
    return page.select(
            entries, entry -> PageRequest.keyOf(entry.cluster.name(), entry.topic.name()))
        .map(entry ->
            describers
                .computeIfAbsent(
                    entry.cluster, cluster -> TopicDescriptions.describer(cluster, authorization))
                .apply(entry.topic));
  }

  /** Like {@link #list}, but describes all topics. */
  public List<TopicDescription> describeAll(Optional<String> clusterName) {
    return list(clusterName, PageRequest.first(Integer.MAX_VALUE)).items();
  }

  /** Describes a topic. If no cluster is named, it is the one that had the name first. */
  public TopicDescription describe(Optional<String> clusterName, String name) {
    TopicResolver.TopicRef authorized =
        new AuthorizedTopicResolver(deployment, authorization).topic(clusterName, name);
    ResolvedTopic resolved =
        deployment.resolveTopic(Optional.of(authorized.cluster().name()), name);
    return TopicDescriptions.of(resolved.cluster(), resolved.topic(), authorization);
  }

  /**
   * Returns the shortest deduplication window among the partitions of a described topic. Blocks
   * while it queries their leaders.
   *
   * @return the window in milliseconds, or empty if a partition has no reachable leader
   */
  public OptionalLong idWindowMs(TopicDescription description) {
    Cluster cluster =
        ServiceResult.of(() -> deployment.resolveCluster(Optional.of(description.cluster())))
            .toOptional()
            .orElse(null);
    Topic topic = cluster == null ? null : cluster.view().topic(description.topicId()).orElse(null);
    if (cluster == null || topic == null) {
      return OptionalLong.empty();
    }
    long nowMs = cluster.clock().millis();
    var query = new LeaderQuery.ShortestIdWindow(topic.id(), nowMs);
    long shortestMs = cluster.idWindowMs(topic);
    for (int group : Set.copyOf(topic.groupOfPartition())) {
      Optional<Long> windowMs = cluster.dataGroup(group).tryQueryLeader(query);
      if (windowMs.isEmpty()) {
        return OptionalLong.empty();
      }
      shortestMs = Math.min(shortestMs, windowMs.get());
    }
    return OptionalLong.of(shortestMs);
  }

  /** Identifies a topic. */
  public record TopicName(String cluster, String name) {}

  /**
   * Lists the topics that the principal may read or erase, but not describe, in one or all
   * clusters.
   */
  public List<TopicName> listUndescribed(Optional<String> clusterName) {
    Permissions permissions = authorization.permissions();

    return deployment.onlineClusters().stream()
        .filter(cluster -> clusterName.map(cluster.name()::equals).orElse(true))
        .flatMap(cluster ->
            cluster.view().topics().stream()
                .map(topic -> new TopicName(cluster.name(), topic.name())))
        .filter(topic -> !authorization.allowsTopic(topic.cluster(), topic.name()))
        .filter(topic -> permissions.revealsTopic(topic.cluster(), topic.name()))
        .toList();
  }
}
