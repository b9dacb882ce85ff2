package io.ottla.cluster.serving.listener;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Selects and validates a cluster's Kafka ports so that they do not conflict with other clusters.
 * Immutable.
 *
 * @param address the server's listener configuration
 * @param brokerCount the number of brokers in the cluster
 * @param localBrokers the ids of the cluster's brokers in this process
 * @param currentPorts the ports that the cluster currently uses
 * @param otherClusters the ports of the other clusters
 */
public record PortAllocator(
    KafkaAddress address,
    int brokerCount,
    List<Integer> localBrokers,
    Collection<Integer> currentPorts,
    List<ClusterPorts> otherClusters) {
  /** The ports of another cluster. */
  public record ClusterPorts(String cluster, int brokerCount, KafkaPorts ports) {
    private boolean contains(int port) {
      OptionalInt firstPort = ports.firstPort();
      return firstPort.isPresent()
          && firstPort.getAsInt() != KafkaPorts.ANY
          && port >= firstPort.getAsInt()
          && port < firstPort.getAsInt() + brokerCount;
    }
  }

  /**
   * Returns the port setting for a cluster that specifies none. Only the default cluster gets the
   * server's default ports, so that their clients never reach another one. It does so unless
   * another cluster uses them, even if another program currently has them bound.
   */
  public int defaultSetting(boolean isDefaultCluster) {
    OptionalInt defaultPort = address.defaultPort();
    return isDefaultCluster
            && defaultPort.isPresent()
            && otherClusters.stream()
                .noneMatch(other -> other.ports().setting() == KafkaPorts.DEFAULT)
            && findConflictingCluster(defaultPort.getAsInt()).isEmpty()
        ? KafkaPorts.DEFAULT
        : KafkaPorts.NONE;
  }

  /**
   * Throws if the requested ports are out of range or in use.
   *
   * @param firstPort the first port, {@link KafkaPorts#NONE} or {@link KafkaPorts#ANY}
   */
  public void validate(int firstPort) {
    if (firstPort == KafkaPorts.NONE || firstPort == KafkaPorts.ANY) {
      return;
    }
    int maxFirstPort = KafkaPorts.MAX_PORT - brokerCount + 1;
    if (firstPort < 0 || firstPort > maxFirstPort) {
      throw ServiceException.invalid(
          "kafka_port",
          "kafka_port must be 1 to %d (brokers use consecutive ports), 0 for any"
                  .formatted(maxFirstPort)
              + " free ports, or null for none");
    }
    Optional<String> other = findConflictingCluster(firstPort);
    if (other.isPresent()) {
      throw inUse(
          "ports %d to %d overlap the ports of cluster %s"
              .formatted(firstPort, firstPort + brokerCount - 1, other.get()));
    }
    for (int broker : localBrokers) {
      int port = firstPort + broker - 1;
      if (!currentPorts.contains(port) && !isFree(port)) {
        throw inUse("port " + port + " is in use by another program");
      }
    }
  }

  private static ServiceException inUse(String detail) {
    return ServiceError.of(ErrorCode.PORT_IN_USE, detail).inField("kafka_port").exception();
  }

  /**
   * Returns the name of a cluster whose ports overlap the range that starts at {@code firstPort}.
   */
  private Optional<String> findConflictingCluster(int firstPort) {
    for (int port = firstPort; port < firstPort + brokerCount; port++) {
      for (ClusterPorts other : otherClusters) {
        if (other.contains(port)) {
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
