package io.ottla.metadata;

import java.util.Objects;

/**
 * One broker of a cluster, as it was created. Immutable.
 *
 * @param id the broker's number in its cluster, from 1
 * @param host the host that served the cluster when it was created
 * @param port the port that served the cluster when it was created, 0 to 65535
 */
public record BrokerIdentity(int id, String host, int port, long createdAtMs) {
  public BrokerIdentity {
    Objects.requireNonNull(host, "host");
    Arguments.check("broker id", id, 1, ClusterIdentity.MAX_BROKERS);
    Arguments.check("port", port, 0, 65_535);
  }
}
