package io.ottla.cluster.listener;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Chooses the ports of a cluster, so that no other cluster has them. Immutable.
 *
 * @param address where the server listens
 * @param brokers the number of the cluster's brokers
 * @param here the brokers of the cluster that run in this process
 * @param own the ports that the cluster has now
 * @param others the ports of the other clusters
 */
public record PortChoice(
    KafkaAddress address,
    int brokers,
    List<Integer> here,
    Collection<Integer> own,
    List<Taken> others) {
  /** The ports of another cluster. */
  public record Taken(String cluster, int brokers, KafkaPorts ports) {
    private boolean has(int port) {
      OptionalInt first = ports.first();
      return first.isPresent()
          && first.getAsInt() != KafkaPorts.ANY
          && port >= first.getAsInt()
          && port < first.getAsInt() + brokers;
    }
  }

  /**
   * Returns the choice for a cluster of which nothing was said. The first one gets the server's
   * usual ports, even if other programs have them at the moment.
   */
  public int unasked() {
    OptionalInt usual = address.usualPort();
    return usual.isPresent() && clusterWith(usual.getAsInt()).isEmpty()
        ? KafkaPorts.USUAL
        : KafkaPorts.NONE;
  }

  /**
   * Returns a refusal if the cluster's owner cannot have these ports.
   *
   * @param first the first port, {@link KafkaPorts#NONE} or {@link KafkaPorts#ANY}
   */
  public Optional<ServiceError> refusalOf(int first) {
    if (first == KafkaPorts.NONE || first == KafkaPorts.ANY) {
      return Optional.empty();
    }
    int highest = KafkaPorts.HIGHEST - brokers + 1;
    if (first < 0 || first > highest) {
      return Optional.of(
          ServiceError.invalid(
              "kafka_port",
              "kafka_port must be 1 to %d, since each broker has a port from there on; or 0 for any"
                      .formatted(highest)
                  + " free ones, or null for none"));
    }
    Optional<String> other = clusterWith(first);
    if (other.isPresent()) {
      return inUse(
          "ports %d to %d are those of cluster %s, or overlap them"
              .formatted(first, first + brokers - 1, other.get()));
    }
    for (int broker : here) {
      int port = first + broker - 1;
      if (!own.contains(port) && !isFree(port)) {
        return inUse("port " + port + " is in use by another program");
      }
    }
    return Optional.empty();
  }

  private static Optional<ServiceError> inUse(String detail) {
    return Optional.of(ServiceError.of(ErrorCode.PORT_IN_USE, detail).inField("kafka_port"));
  }

  /** Returns another cluster that has one of the ports from {@code first} on. */
  private Optional<String> clusterWith(int first) {
    for (int port = first; port < first + brokers; port++) {
      for (Taken other : others) {
        if (other.has(port)) {
          return Optional.of(other.cluster());
        }
      }
    }
    return Optional.empty();
  }

  private boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(address.host(), port));
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
