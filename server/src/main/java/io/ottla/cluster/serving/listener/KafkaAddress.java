package io.ottla.cluster.serving.listener;

import java.util.List;
import java.util.OptionalInt;

/**
 * The Kafka listener configuration of a server. Immutable.
 *
 * @param host the bind address
 * @param advertised the advertised address for each of a cluster's local brokers; never empty. The
 *     ports in it apply only to the cluster that uses the default ports
 * @param defaultPort the first of the default ports, which only one cluster can use; empty if
 *     clusters must request ports explicitly
 * @param extraListeners the additional listeners of the cluster that uses the default ports
 */
public record KafkaAddress(
    String host,
    List<AdvertisedAddress> advertised,
    OptionalInt defaultPort,
    List<ExtraListener> extraListeners) {}
