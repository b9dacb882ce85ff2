package io.ottla.cluster.directory.identity;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.directory.identity.ClusterFile.Home;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * The content of {@code broker.json}, which says which broker a directory belongs to. Immutable.
 *
 * @param version the version of the file format
 * @param incarnation the incarnation of the directory. It equals the one in {@link ClusterFile} if
 *     this is the broker's current directory.
 * @param generation the generation of the last start of the broker that used this directory
 * @param cluster the cluster's file at that time. It restores a lost {@code cluster.json}, and
 *     shows when {@code cluster.json} is an old copy.
 */
record BrokerFile(
    @JsonProperty("version") int version,
    @JsonProperty("cluster_id") UUID clusterId,
    @JsonProperty("broker_id") int brokerId,
    @JsonProperty("incarnation") UUID incarnation,
    @JsonProperty("generation") long generation,
    @JsonProperty("cluster") ClusterFile cluster) {
  BrokerFile {
    Objects.requireNonNull(clusterId, "clusterId");
    Objects.requireNonNull(incarnation, "incarnation");
    Objects.requireNonNull(cluster, "cluster");
  }

  static BrokerFile of(ClusterFile cluster, int brokerId) {
    Home home = cluster.home(brokerId);
    return new BrokerFile(
        ChecksummedJson.VERSION,
        cluster.identity().clusterId(),
        brokerId,
        home.incarnation(),
        home.generation(),
        cluster);
  }

  /**
   * Returns the reason why this is not the broker's current directory, or empty if it is.
   *
   * <p>A higher generation than the cluster's file has is valid. That file is then an older copy,
   * since a start always writes the cluster's file first.
   */
  Optional<String> strangeness(ClusterFile file, int id) {
    if (!clusterId.equals(file.identity().clusterId())) {
      return Optional.of("other-cluster");
    }
    if (brokerId != id) {
      return Optional.of("other-broker");
    }
    Home home = file.home(id);
    long oldest = home.starting() ? home.generation() - 1 : home.generation();

    if (!incarnation.equals(home.incarnation())) {
      return Optional.of("replaced");
    }
    return generation >= oldest ? Optional.empty() : Optional.of("older-copy");
  }
}
