package io.ottla.cluster.directory.identity;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.directory.identity.ClusterFile.BrokerEntry;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * The content of {@code broker.json}, which identifies the broker that owns a directory. Immutable.
 *
 * @param version the file format version
 * @param incarnation the incarnation of the directory, which matches the one in {@link ClusterFile}
 *     unless the directory has been replaced
 * @param generation the generation of the last broker start from this directory
 * @param cluster the content of {@code cluster.json} at that start, used to restore the file if it
 *     is lost and to detect if it is stale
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
    BrokerEntry entry = cluster.broker(brokerId);
    return new BrokerFile(
        FormatVersion.CURRENT,
        cluster.identity().clusterId(),
        brokerId,
        entry.incarnation(),
        entry.generation(),
        cluster);
  }

  /**
   * Returns why this is not the broker's current directory, or empty if it is.
   *
   * <p>A generation higher than the one in {@code cluster.json} is valid. A start always writes
   * {@code cluster.json} first, so in that case it is the cluster file that is stale.
   */
  Optional<String> mismatchReason(ClusterFile file, int id) {
    if (!clusterId.equals(file.identity().clusterId())) {
      return Optional.of("other-cluster");
    }
    if (brokerId != id) {
      return Optional.of("other-broker");
    }
    BrokerEntry entry = file.broker(id);
    long minGeneration = entry.starting() ? entry.generation() - 1 : entry.generation();

    if (!incarnation.equals(entry.incarnation())) {
      return Optional.of("replaced");
    }
    return generation >= minGeneration ? Optional.empty() : Optional.of("older-copy");
  }
}
