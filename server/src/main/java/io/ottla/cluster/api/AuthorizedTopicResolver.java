package io.ottla.cluster.api;

import io.ottla.platform.result.Done;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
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
  public ServiceResult<ServingCluster> cluster(Optional<String> cluster) {
    Optional<ServiceError> forbidden = cluster.flatMap(authorization::checkCluster);
    return forbidden.isPresent()
        ? ServiceResult.rejected(forbidden.get())
        : delegate
            .cluster(cluster.or(this::defaultCluster))
            .then(found -> okUnless(found, authorization.checkCluster(found.name())));
  }

  @Override
  public ServiceResult<TopicRef> topic(Optional<String> cluster, String topic) {
    Optional<ServiceError> forbidden =
        cluster
            .or(this::onlyCluster)
            .flatMap(name -> authorization.checkTopic(name, topic, Optional.empty()));
    if (forbidden.isPresent()) {
      return ServiceResult.rejected(forbidden.get());
    }
    return cluster.isPresent() || (authorization.isUnlimited() && !Names.isInternal(topic))
        ? delegate.topic(cluster, topic)
        : topicAmong(_ -> true, topic);
  }

  @Override
  public ServiceResult<TopicRef> topicAmong(Predicate<String> clusterFilter, String topic) {
    Optional<ServiceError> forbidden = authorization.checkTopicInAnyCluster(topic);
    return forbidden.isPresent()
        ? ServiceResult.rejected(forbidden.get())
        : delegate.topicAmong(
            clusterFilter.and(name -> authorization.allowsTopic(name, topic)), topic);
  }

  private static <T> ServiceResult<T> okUnless(T value, Optional<ServiceError> error) {
    return error
        .<ServiceResult<T>>map(ServiceResult::rejected)
        .orElseGet(() -> ServiceResult.ok(value));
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
  public ServiceResult<Done> confirmClusters(Optional<String> name) {
    return delegate.confirmClusters(name);
  }

  @Override
  public PeerQueries peerQueries() {
    return delegate.peerQueries();
  }
}
