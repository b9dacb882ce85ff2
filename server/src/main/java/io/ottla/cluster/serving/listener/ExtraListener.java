package io.ottla.cluster.serving.listener;

/**
 * An additional Kafka listener with its own advertised address, for clients in another network.
 * Immutable.
 *
 * @param firstPort the port of the first broker, from 1 to 65535. It also identifies the listener
 *     among nodes
 */
public record ExtraListener(int firstPort, AdvertisedAddress advertised) {
  /**
   * Stands for the listener on the cluster's Kafka ports, wherever a first port identifies a
   * listener.
   */
  public static final int PRIMARY = 0;

  /** Rejects a port that is out of range. */
  public ExtraListener {
    if (firstPort < 1 || firstPort > KafkaPorts.MAX_PORT) {
      throw new IllegalArgumentException("port is out of range: " + firstPort);
    }
  }

  /**
   * Parses {@code port=host} or {@code port=host:port}.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  public static ExtraListener parse(String text) {
    int separator = text.indexOf('=');
    if (separator < 0) {
      throw new IllegalArgumentException("expected port=host or port=host:port: " + text);
    }
    return new ExtraListener(
        Integer.parseInt(text.substring(0, separator)),
        AdvertisedAddress.parse(text.substring(separator + 1)));
  }

  /**
   * One broker's port of an extra listener.
   *
   * @param listener the listener's first port
   * @param port the port that the broker binds
   */
  public record Binding(int listener, int port, String advertisedHost, int advertisedPort) {}

  /** Returns the binding of the broker whose ports are {@code offset} above the first. */
  Binding binding(int offset) {
    return new Binding(
        firstPort,
        firstPort + offset,
        advertised.host(),
        advertised.port().orElse(firstPort) + offset);
  }

  /** Returns the listener in the format accepted by {@link #parse}. */
  @Override
  public String toString() {
    return firstPort + "=" + advertised;
  }
}
