package io.ottla.cluster.api;

import io.ottla.state.metadata.Names;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A {@link TopicResolver} restricted to the permissions of one principal. Looking up an
 * unauthorized name fails whether or not the resource exists. Immutable.
 */
public record AuthorizedTopicResolver(TopicResolver delegate, AuthorizationContext authorization)
    implements TopicResolver {
  @Override
  public ServingCluster cluster(Optional<String> cluster) {
    cluster.ifPresent(authorization::checkCluster);
    ServingCluster found = delegate.cluster(cluster.or(this::defaultCluster));
    authorization.checkCluster(found.name());
    return found;
  }

  @Override
  public TopicRef topic(Optional<String> cluster, String topic) {
    cluster.or(this::onlyCluster).ifPresent(name -> authorization.checkTopic(name, topic));
    return cluster.isPresent() || (authorization.isUnlimited() && !Names.isInternal(topic))
        ? delegate.topic(cluster, topic)
        : topicAmong(_ -> true, topic);
  }

  @Override
  public TopicRef topicAmong(Predicate<String> clusterFilter, String topic) {
    authorization.checkTopicInAnyCluster(topic);
    return delegate.topicAmong(
        clusterFilter.and(name -> authorization.allowsTopic(name, topic)), topic);
  }

  /** Returns the first of the clusters that a restricted principal may access. */
  private Optional<String> defaultCluster() {
    return restrictedClusters().stream()
        .filter(cluster -> cluster.precedence().isFirstAmong(authorization::allowsCluster))
        .map(ServingCluster::name)
        .findFirst();
  }

  /** Returns the only cluster that a restricted principal may access, for an error to name. */
  private Optional<String> onlyCluster() {
    List<ServingCluster> authorized = restrictedClusters();
    return authorized.size() == 1 ? Optional.of(authorized.getFirst().name()) : Optional.empty();
  }

  private List<ServingCluster> restrictedClusters() {
    return authorization.isUnlimited() ? List.of() : clusters();
  }

  @Override
  public Optional<ServingCluster> clusterForClientId(long id) {
    return delegate.clusterForClientId(id);
  }

  @Override
  public List<ServingCluster> clusters() {
    return delegate.clusters().stream()
        .filter(cluster -> authorization.allowsCluster(cluster.name()))
        .toList();
  }

  @Override
  public boolean serves(ServingCluster cluster) {
    return delegate.serves(cluster);
  }

  @Override
  public void confirmClusters(Optional<String> name) {
    delegate.confirmClusters(name);
  }

  @Override
  public PeerQueries peerQueries() {
    return delegate.peerQueries();
  }
}
