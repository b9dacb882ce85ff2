package io.ottla.service.produce;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.Page;
import io.ottla.platform.result.PageRequest;
import io.ottla.state.metadata.Producer;
import java.util.ArrayList;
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
   * Returns a page of the producers of one cluster or of all clusters, newest first.
   *
   * @param name if present, only producers with this name are returned
   */
  public Page<RegisteredProducer> list(
      Optional<String> cluster, Optional<String> name, PageRequest page) {
    if (cluster.isPresent()) {
      ServingCluster servingCluster = resolver.cluster(cluster);
      return list(List.of(servingCluster), name, page);
    }
    return list(resolver.clusters(), name, page);
  }

  private Page<RegisteredProducer> list(
      List<ServingCluster> clusters, Optional<String> name, PageRequest page) {
    List<RegisteredProducer> producers = new ArrayList<>();
    for (ServingCluster cluster : clusters) {
      for (Producer producer : cluster.view().producers()) {
        if (resolver.authorization().allowsObjectOf(producer.owner())
            && (name.isEmpty() || name.get().equals(producer.name()))) {
          producers.add(new RegisteredProducer(cluster.name(), producer));
        }
      }
    }
    return page.select(
        producers.stream(),
        entry ->
            PageRequest.keyOf(
                PageRequest.descending(entry.producer().createdAtMs()),
                PageRequest.descending(entry.producer().id())));
  }
}
