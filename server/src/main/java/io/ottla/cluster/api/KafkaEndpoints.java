package io.ottla.cluster.api;

import io.ottla.cluster.listener.KafkaPorts;
import java.util.List;
import java.util.OptionalInt;

/**
 * Where Kafka's clients find the brokers of a cluster, and which of them lead. Thread-safe.
 *
 * <p>If one port serves all brokers, clients see them as the one broker number 1. On several nodes,
 * clients see each node as one broker. All numbers here are those that clients see.
 */
public interface KafkaEndpoints {
  /** Returns the brokers as clients find them, number 1 first. */
  List<BrokerEndpoint> endpoints();

  /** Returns the number by which clients know a broker. */
  int shownAs(int broker);

  /** Returns the ports of the brokers that belong to this process. */
  KafkaPorts ports();

  /** Returns the numbers of the brokers that run in this process. */
  List<Integer> runningHere();

  /** Returns the broker that leads a group, here or on another node, as far as is known here. */
  OptionalInt knownLeader(int group);

  /** Returns the broker that answers administrators, as far as is known here. */
  OptionalInt controller();
}
