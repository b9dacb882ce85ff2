package io.ottla.http.server;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.concurrent.LogThrottle;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects Kafka clients that connect to the HTTP port. They must get no response, because they
 * would read "HTTP" as a frame size of 1.2 GB and run out of memory. Thread-safe.
 */
final class KafkaClientDetector {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaClientDetector.class);
  private static final int MIN_FRAME_BYTES = 8;
  private static final int MAX_FIRST_FRAME_BYTES = 0xffff;

  private final Supplier<List<ServingCluster>> clusters;
  private final LogThrottle warnings = new LogThrottle(1);

  KafkaClientDetector(Supplier<List<ServingCluster>> clusters) {
    this.clusters = clusters;
  }

  /**
   * Returns whether a connection starts with the size of a Kafka request, and if so, logs the Kafka
   * addresses at most once a minute. Consumes no input.
   */
  boolean detect(ByteBuffer input, SocketAddress client) {
    if (input.remaining() < Integer.BYTES) {
      return false;
    }
    int frameBytes = input.getInt(input.position());
    if (frameBytes < MIN_FRAME_BYTES || frameBytes > MAX_FIRST_FRAME_BYTES) {
      return false;
    }
    if (warnings.tryAcquire("any client")) {
      LOG.warn(
          "a Kafka client connected to the HTTP port: client={} kafkaAddresses={}",
          client,
          kafkaAddresses());
    }
    return true;
  }

  private List<String> kafkaAddresses() {
    return clusters.get().stream()
        .flatMap(cluster -> cluster.endpoints().stream())
        .filter(BrokerEndpoint::isReachable)
        .map(BrokerEndpoint::address)
        .toList();
  }
}
