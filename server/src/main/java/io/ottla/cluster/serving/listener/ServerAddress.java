package io.ottla.cluster.serving.listener;

/**
 * The client-facing addresses of this server. Immutable.
 *
 * @param host the HTTP host
 * @param port the HTTP port
 * @param kafka the Kafka listener configuration
 */
public record ServerAddress(String host, int port, KafkaAddress kafka) {}
