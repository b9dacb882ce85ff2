package io.ottla.cluster.api;

import io.ottla.cluster.serving.listener.ExtraListener;
import java.util.List;
import java.util.OptionalInt;

/**
 * The endpoint of a broker, as advertised to Kafka clients. Immutable.
 *
 * @param id the broker id within its cluster, starting at 1
 * @param isRunning whether the broker is running
 * @param host the advertised host
 * @param port the advertised port, or empty if the cluster has no Kafka listener
 * @param extraBindings the broker's addresses on the extra listeners
 */
public record BrokerEndpoint(
    int id,
    boolean isRunning,
    String host,
    OptionalInt port,
    List<ExtraListener.Binding> extraBindings) {
  /** Returns the endpoint of a broker that has no known address. */
  public static BrokerEndpoint unreachable(int id) {
    return new BrokerEndpoint(id, false, "", OptionalInt.empty(), List.of());
  }

  /**
   * Returns the endpoint for the clients of a listener. It is unreachable if the broker lacks that
   * listener.
   *
   * @param listener the first port of an extra listener, or {@link ExtraListener#PRIMARY}
   */
  public BrokerEndpoint forListener(int listener) {
    if (listener == ExtraListener.PRIMARY || !isReachable()) {
      return this;
    }
    return extraBindings.stream()
        .filter(binding -> binding.listener() == listener)
        .findAny()
        .map(binding ->
            new BrokerEndpoint(
                id,
                true,
                binding.advertisedHost(),
                OptionalInt.of(binding.advertisedPort()),
                List.of()))
        .orElseGet(() -> unreachable(id));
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
