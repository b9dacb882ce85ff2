package io.ottla.cluster.directory.layout;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.replication.api.GroupSpec;
import io.ottla.state.metadata.ClusterIdentity;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * Derives a cluster's replication groups and their members. The layout is a pure function of the
 * cluster's identity, so it is never stored.
 *
 * <p>Group 0 is the metadata group, with a replica on every broker. Every other group k is a data
 * group whose preferred leader is broker k. It has up to three replicas, on brokers k, k+1 and k+2,
 * wrapping around like a ring.
 *
 * <p>A multi-node cluster with more than three brokers is divided into cells: brokers 1 to 3, 4 to
 * 6, and so on. Each cell is a separate ring, and only the first cell hosts the metadata group.
 */
public final class ClusterLayout {
  /** The number of brokers in a cell. */
  public static final int CELL_BROKERS = 3;

  /** The highest replication factor of any cluster. */
  public static final int MAX_REPLICAS = 3;

  private ClusterLayout() {}

  /** Returns all groups, the metadata group first. */
  public static List<GroupSpec> groups(ClusterIdentity identity) {
    int brokerCount = identity.brokers().size();
    List<GroupSpec> groups = new ArrayList<>();
    List<Integer> metadataMembers = new ArrayList<>();
    for (int id = 1; id <= (identity.usesCells() ? CELL_BROKERS : brokerCount); id++) {
      metadataMembers.add(id);
    }
    groups.add(
        new GroupSpec(
            METADATA_GROUP, groupId(identity, METADATA_GROUP), List.copyOf(metadataMembers), 1));
    for (int number = 1; number <= brokerCount; number++) {
      groups.add(
          new GroupSpec(number, groupId(identity, number), replicas(identity, number), number));
    }
    return List.copyOf(groups);
  }

  /** Returns the brokers that hold data group {@code number}, the preferred leader first. */
  public static List<Integer> replicas(ClusterIdentity identity, int number) {
    int ringSize = identity.usesCells() ? CELL_BROKERS : identity.brokers().size();
    int firstBroker = (number - 1) / ringSize * ringSize + 1;
    return IntStream.range(0, replicationFactor(ringSize))
        .mapToObj(i -> firstBroker + (number - firstBroker + i) % ringSize)
        .toList();
  }

  /** Returns the zero-based index of the broker's cell. */
  public static int cellOf(int broker) {
    return (broker - 1) / CELL_BROKERS;
  }

  /** Returns the ids of all brokers in the given broker's cell. */
  public static List<Integer> cellMembers(int broker) {
    int firstBroker = cellOf(broker) * CELL_BROKERS + 1;
    return List.of(firstBroker, firstBroker + 1, firstBroker + 2);
  }

  /** Returns the directory of a broker, relative to the data directory. */
  public static String directory(ClusterIdentity identity, int brokerId) {
    return identity.logDirectory() + "/broker-" + brokerId;
  }

  /** Returns the number of replicas of each partition. */
  public static int replicationFactor(int brokerCount) {
    return Math.min(MAX_REPLICAS, brokerCount);
  }

  /** Returns the number of brokers that may fail at once while every partition stays available. */
  public static int toleratedFailures(int brokerCount) {
    return (replicationFactor(brokerCount) - 1) / 2;
  }

  /**
   * Returns the total number of group replicas in a cluster, which determines its resource usage.
   */
  public static int replicaCount(int brokerCount) {
    return brokerCount + brokerCount * replicationFactor(brokerCount);
  }

  private static UUID groupId(ClusterIdentity identity, int number) {
    String name = identity.clusterId() + "/group-" + number;
    return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
  }
}
