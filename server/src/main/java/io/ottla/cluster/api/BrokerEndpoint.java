package io.ottla.cluster.api;

import java.util.OptionalInt;
import java.util.function.ObjIntConsumer;

/**
 * A broker as Kafka's clients find it. Immutable.
 *
 * @param id the number of the broker in its cluster, from 1
 * @param isRunning whether the broker runs, so that clients can connect to it
 * @param host the address that clients are told
 * @param port the port for Kafka's protocol; empty if the cluster has none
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

  /** Returns the address of a broker with a port, as clients are given it: {@code host:port}. */
  public String address() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port.orElseThrow();
  }
}
