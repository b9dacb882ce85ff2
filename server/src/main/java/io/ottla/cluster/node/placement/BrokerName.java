package io.ottla.cluster.node.placement;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.directory.layout.ClusterLayout;
import java.util.UUID;

/**
 * Identifies a broker of a cluster, or one of the three voters of the controller quorum. Immutable.
 */
public record BrokerName(
    @JsonProperty("cluster") UUID cluster, @JsonProperty("broker") int broker) {
  /** Pseudo cluster id for the voters of the controller quorum. */
  public static final UUID VOTERS = new UUID(0, 0);

  /** Returns whether this names a voter of the controller quorum. */
  @JsonIgnore
  public boolean isVoter() {
    return cluster.equals(VOTERS);
  }

  /** Returns whether both brokers are in the same cell, and thus replicate the same groups. */
  public boolean isInSameCell(BrokerName other) {
    return cluster.equals(other.cluster)
        && ClusterLayout.cellOf(broker) == ClusterLayout.cellOf(other.broker);
  }
}
