package io.ottla.service.produce;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.Producer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Lists the registered producers that a principal may see. Thread-safe. */
public final class DescribeProducers {
  private final TopicResolver resolver;

  public DescribeProducers(TopicResolver resolver) {
    this.resolver = resolver;
  }

  /** A producer and the cluster that it is registered in. */
  public record RegisteredProducer(String cluster, Producer producer) {}

  /**
   * Returns the most recently registered producers of one cluster or of all clusters, newest first.
   *
   * @param name if present, only producers with this name are returned
   * @param limit the maximum number of producers
   */
  public ServiceResult<List<RegisteredProducer>> listNewest(
      Optional<String> cluster, Optional<String> name, int limit) {
    return cluster.isPresent()
        ? resolver
            .cluster(cluster)
            .then(
                servingCluster ->
                    ServiceResult.ok(listNewest(List.of(servingCluster), name, limit)))
        : ServiceResult.ok(listNewest(resolver.clusters(), name, limit));
  }

  private List<RegisteredProducer> listNewest(
      List<ServingCluster> clusters, Optional<String> name, int limit) {
    List<RegisteredProducer> producers = new ArrayList<>();
    for (ServingCluster cluster : clusters) {
      for (Producer producer : cluster.view().producers()) {
        if (resolver.authorization().allowsObjectOf(producer.owner())
            && (name.isEmpty() || name.get().equals(producer.name()))) {
          producers.add(new RegisteredProducer(cluster.name(), producer));
        }
      }
    }
    Comparator<RegisteredProducer> byCreationTime =
        Comparator.comparingLong(entry -> entry.producer().createdAtMs());
    producers.sort(byCreationTime.thenComparingLong(entry -> entry.producer().id()).reversed());
    return List.copyOf(producers.subList(0, Math.min(limit, producers.size())));
  }
}
