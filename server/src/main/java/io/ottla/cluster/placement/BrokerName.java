package io.ottla.cluster.placement;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.directory.layout.ClusterLayout;
import java.util.UUID;

/** A broker of a cluster, or one of the three votes in the deployment's own group. Immutable. */
public record BrokerName(
    @JsonProperty("cluster") UUID cluster, @JsonProperty("broker") int broker) {
  /** Stands in place of a cluster for the deployment's own group. */
  public static final UUID VOTERS = new UUID(0, 0);

  /** Returns whether both have replicas of the same groups. */
  public boolean sharesCell(BrokerName other) {
    return cluster.equals(other.cluster)
        && ClusterLayout.cellOf(broker) == ClusterLayout.cellOf(other.broker);
  }
}
