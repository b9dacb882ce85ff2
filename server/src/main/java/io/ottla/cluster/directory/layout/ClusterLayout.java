package io.ottla.cluster.directory.layout;

import io.ottla.replication.api.GroupSpec;
import io.ottla.state.metadata.ClusterIdentity;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * The replicated groups of a cluster and their members. The layout is a pure function of the
 * cluster's identity, so it is never stored.
 *
 * <p>Group 0 is the metadata group, with a replica on every broker. Group k, from 1, is a data
 * group that prefers broker k as its leader. Its replicas are on the brokers k, k+1, … (in a ring),
 * at most three.
 *
 * <p>On several nodes, more than three brokers form cells: brokers 1 to 3, 4 to 6, and so on. Each
 * cell is a ring of its own, and the first one has the metadata group.
 */
public final class ClusterLayout {
  /** The number of brokers in a cell. */
  public static final int CELL_BROKERS = 3;

  private static final int MAX_REPLICAS = 3;

  private ClusterLayout() {}

  /** Returns all groups, the metadata group first. */
  public static List<GroupSpec> groups(ClusterIdentity identity) {
    int brokers = identity.brokers().size();
    List<GroupSpec> groups = new ArrayList<>();
    List<Integer> all = new ArrayList<>();
    for (int id = 1; id <= (identity.usesCells() ? CELL_BROKERS : brokers); id++) {
      all.add(id);
    }
    groups.add(new GroupSpec(0, groupId(identity, 0), List.copyOf(all), 1));
    for (int number = 1; number <= brokers; number++) {
      groups.add(
          new GroupSpec(number, groupId(identity, number), replicas(identity, number), number));
    }
    return List.copyOf(groups);
  }

  /** Returns the brokers that hold data group {@code number}, the preferred leader first. */
  public static List<Integer> replicas(ClusterIdentity identity, int number) {
    int ring = identity.usesCells() ? CELL_BROKERS : identity.brokers().size();
    int first = (number - 1) / ring * ring + 1;
    return IntStream.range(0, replicationFactor(ring))
        .mapToObj(i -> first + (number - first + i) % ring)
        .toList();
  }

  /** Returns the number of a broker's cell, from 0. */
  public static int cellOf(int broker) {
    return (broker - 1) / CELL_BROKERS;
  }

  /** Returns the brokers of this one's cell. */
  public static List<Integer> cell(int broker) {
    int first = cellOf(broker) * CELL_BROKERS + 1;
    return List.of(first, first + 1, first + 2);
  }

  /** Returns the directory of a broker, relative to the data directory. */
  public static String directory(ClusterIdentity identity, int brokerId) {
    return identity.logDirectory() + "/broker-" + brokerId;
  }

  /** Returns the number of replicas of each partition. */
  public static int replicationFactor(int brokers) {
    return Math.min(MAX_REPLICAS, brokers);
  }

  /** Returns the number of brokers that may fail at once while every partition stays available. */
  public static int toleratedFailures(int brokers) {
    return (replicationFactor(brokers) - 1) / 2;
  }

  /** Returns the number of group replicas in the whole cluster, which determines its cost. */
  public static int replicaCount(int brokers) {
    return brokers + brokers * replicationFactor(brokers);
  }

  private static UUID groupId(ClusterIdentity identity, int number) {
    String name = identity.clusterId() + "/group-" + number;
    return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
  }
}
