package io.ottla.cluster.api;

import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import java.util.List;
import java.util.Optional;

/**
 * A directory as one caller sees it. Names that the caller's rights do not cover are refused,
 * whether or not there is such a thing. Immutable.
 */
public record AuthorizedDirectory(TopicDirectory all, AuthorizationContext permit)
    implements TopicDirectory {
  @Override
  public ServiceResult<ServingCluster> cluster(Optional<String> cluster) {
    Optional<ServiceError> forbidden = cluster.flatMap(permit::refusal);
    return forbidden.isPresent()
        ? ServiceResult.rejected(forbidden.get())
        : all.cluster(meant(cluster)).then(found -> orRefused(found, permit.refusal(found.name())));
  }

  @Override
  public ServiceResult<TopicRef> topic(Optional<String> cluster, String topic) {
    Optional<String> meant = meant(cluster);
    Optional<ServiceError> forbidden =
        meant.flatMap(name -> permit.refusalOfTopic(name, topic, Optional.empty()));
    return forbidden.isPresent()
        ? ServiceResult.rejected(forbidden.get())
        : all.topic(meant, topic)
            .then(
                found ->
                    orRefused(
                        found,
                        permit.refusalOfTopic(found.cluster().name(), topic, Optional.empty())));
  }

  private static <T> ServiceResult<T> orRefused(T found, Optional<ServiceError> refusal) {
    return refusal
        .<ServiceResult<T>>map(ServiceResult::rejected)
        .orElseGet(() -> ServiceResult.ok(found));
  }

  /** Returns the named cluster, or else the only one that the caller's rights cover. */
  private Optional<String> meant(Optional<String> cluster) {
    if (cluster.isPresent() || permit.isUnlimited()) {
      return cluster;
    }
    List<ServingCluster> covered = clusters();
    return covered.size() == 1 ? Optional.of(covered.getFirst().name()) : Optional.empty();
  }

  @Override
  public Optional<ServingCluster> clusterOfId(long id) {
    return all.clusterOfId(id);
  }

  @Override
  public List<ServingCluster> clusters() {
    return all.clusters().stream().filter(cluster -> permit.covers(cluster.name())).toList();
  }

  @Override
  public boolean serves(ServingCluster cluster) {
    return all.serves(cluster);
  }

  @Override
  public boolean provesClusters(Optional<String> name) {
    return all.provesClusters(name);
  }

  @Override
  public PeerQueries otherNodes() {
    return all.otherNodes();
  }
}
