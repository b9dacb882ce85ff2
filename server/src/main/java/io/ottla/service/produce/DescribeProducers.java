package io.ottla.service.produce;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.Producer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Lists the registered producers. Thread-safe. */
public final class DescribeProducers {
  private final TopicDirectory directory;

  public DescribeProducers(TopicDirectory directory) {
    this.directory = directory;
  }

  /** A producer and the cluster that it is registered in. */
  public record Registered(String cluster, Producer producer) {}

  /**
   * Returns the most recently registered producers of one cluster or of all clusters, newest first.
   *
   * @param name if present, only producers with this name are returned
   * @param most the maximum number of producers
   */
  public ServiceResult<List<Registered>> newest(
      Optional<String> cluster, Optional<String> name, int most) {
    return cluster.isPresent()
        ? directory.cluster(cluster).then(one -> ServiceResult.ok(newest(List.of(one), name, most)))
        : ServiceResult.ok(newest(directory.clusters(), name, most));
  }

  private static List<Registered> newest(
      List<ServingCluster> clusters, Optional<String> name, int most) {
    List<Registered> found = new ArrayList<>();
    for (ServingCluster cluster : clusters) {
      for (Producer producer : cluster.view().producers()) {
        if (name.isEmpty() || name.get().equals(producer.name())) {
          found.add(new Registered(cluster.name(), producer));
        }
      }
    }
    Comparator<Registered> byAge = Comparator.comparingLong(one -> one.producer().createdAtMs());
    found.sort(byAge.thenComparingLong(one -> one.producer().id()).reversed());
    return List.copyOf(found.subList(0, Math.min(most, found.size())));
  }
}
