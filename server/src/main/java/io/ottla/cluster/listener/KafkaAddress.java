package io.ottla.cluster.listener;

import java.util.List;
import java.util.OptionalInt;

/**
 * Where a server listens for Kafka's clients. Immutable.
 *
 * @param host the address on which the ports are opened
 * @param advertised where clients are told to connect, for each of a cluster's brokers in this
 *     process; not empty. Its ports hold for the cluster with the usual ports only
 * @param usualPort the first port of the one cluster that has the server's usual ports; empty if no
 *     cluster gets ports without asking for them
 */
public record KafkaAddress(String host, List<AdvertisedAddress> advertised, OptionalInt usualPort) {
  /** Creates an address at which clients reach the ports themselves, by one name. */
  public KafkaAddress(String host, String advertised, OptionalInt usualPort) {
    this(host, List.of(new AdvertisedAddress(advertised, OptionalInt.empty())), usualPort);
  }

  /** Returns the address of a server whose clusters get ports only if they ask for them. */
  public static KafkaAddress withoutUsualPort(String host) {
    return new KafkaAddress(host, host, OptionalInt.empty());
  }
}
