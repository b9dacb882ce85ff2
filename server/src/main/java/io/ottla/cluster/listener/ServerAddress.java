package io.ottla.cluster.listener;

/**
 * Where clients reach this server. Immutable.
 *
 * @param host the address for HTTP
 * @param port the port for HTTP
 */
public record ServerAddress(String host, int port, KafkaAddress kafka) {}
