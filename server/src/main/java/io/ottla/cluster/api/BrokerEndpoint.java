package io.ottla.cluster.api;

import java.util.OptionalInt;
import java.util.function.ObjIntConsumer;

/**
 * The endpoint of a broker, as advertised to Kafka clients. Immutable.
 *
 * @param id the broker id within its cluster, starting at 1
 * @param isRunning whether the broker is running
 * @param host the advertised host
 * @param port the advertised port, or empty if the cluster has no Kafka listener
 */
public record BrokerEndpoint(int id, boolean isRunning, String host, OptionalInt port) {
  /** Calls the action with the host and the port if clients can connect. */
  public void ifReachable(ObjIntConsumer<String> action) {
    if (isReachable()) {
      action.accept(host, port.orElseThrow());
    }
  }

  /** Returns whether clients can connect to the broker. */
  public boolean isReachable() {
    return isRunning && port.isPresent();
  }

  /**
   * Returns the advertised {@code host:port}, with IPv6 hosts in brackets. The port must be
   * present.
   */
  public String address() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port.orElseThrow();
  }
}
