package io.ottla.cluster.api;

import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;

/**
 * The brokers and leaders of a cluster, as advertised to Kafka clients. Thread-safe.
 *
 * <p>Advertised broker ids can differ from internal ones. If a single port serves all brokers,
 * clients see only broker 1. In a multi-node deployment, clients see each node as one broker. All
 * ids returned by this interface are advertised ids.
 */
public interface KafkaEndpoints {
  /** Returns the advertised endpoints, ordered by broker id. */
  List<BrokerEndpoint> endpoints();

  /**
   * Returns the brokers to list in metadata responses, all of which have a port. Clients forget the
   * address of any other broker.
   */
  default List<BrokerEndpoint> listedEndpoints() {
    return endpoints().stream().filter(BrokerEndpoint::isReachable).toList();
  }

  /**
   * Returns whether this node cannot confirm its view, or reaches neither a leader nor a majority
   * of the nodes. Clients should then use another node.
   */
  default boolean isIsolated() {
    return false;
  }

  /**
   * Returns whether this node may have outdated broker assignments, or miss a leader that other
   * nodes know.
   */
  default boolean hasStaleView() {
    return false;
  }

  /** Maps an internal broker id to its advertised id. */
  int advertisedId(int broker);

  /**
   * Returns whether a broker's replica of a data group is known to be running and in sync. Does not
   * block.
   *
   * @param broker the internal broker id
   */
  boolean hasInSyncReplica(int broker, int group);

  /** Returns the listener ports of the brokers in this process. */
  KafkaPorts ports();

  /** Returns the ids of the brokers that are running in this process. */
  List<Integer> runningLocalBrokers();

  /** Returns the broker id of a group's local or remote leader, or empty if none is known. */
  OptionalInt knownLeader(int group);

  /** Returns the id of the broker that handles admin requests, or empty if none is known. */
  OptionalInt controller();

  /**
   * Returns the commit index of each replica of the metadata group by broker id, or -1 if it is
   * unavailable. May block on calls to other nodes.
   */
  SortedMap<Integer, Long> metadataCommitIndexes();

  /** Returns the leader of the metadata group, or empty if none is known. */
  Optional<Leadership> metadataLeader();
}
