package io.ottla.cluster.runtime;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.transport.ClusterNetwork;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs that a cluster's groups have lost their leaders, have them back, or have other ones. One
 * line covers all groups. The first elections of a start are not logged. One owner.
 */
final class LeaderChangeLogger {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderChangeLogger.class);

  /** The pause between checks. A leader counts as lost when two checks in a row miss it. */
  static final Duration PAUSE = Duration.ofSeconds(1);

  private final String cluster;
  private final ClusterNetwork network;
  private final IntFunction<Optional<Leadership>> leaderOf;

  /** The broker that was last seen leading, by group. */
  private final Map<Integer, Integer> leaders = new TreeMap<>();

  /** The groups whose leader the last check missed. */
  private final Set<Integer> missed = new TreeSet<>();

  /** The groups that were logged as lost, and not yet as back. */
  private final Set<Integer> lost = new TreeSet<>();

  /**
   * Creates the log of a cluster.
   *
   * @param leaderOf returns the leader of a group, here or on another node
   */
  LeaderChangeLogger(
      String cluster, ClusterNetwork network, IntFunction<Optional<Leadership>> leaderOf) {
    this.cluster = cluster;
    this.network = network;
    this.leaderOf = leaderOf;
  }

  /** Logs the changes since the last check. */
  void check() {
    Set<Integer> newlyLost = new TreeSet<>();
    Map<Integer, Integer> back = new TreeMap<>();
    Map<Integer, Integer> changed = new TreeMap<>();
    for (GroupSpec spec : network.groups()) {
      int group = spec.number();
      OptionalInt leader = leaderOf.apply(group).stream().mapToInt(Leadership::brokerId).findAny();
      if (leader.isPresent()) {
        missed.remove(group);
        Integer before = leaders.put(group, leader.getAsInt());
        if (lost.remove(group)) {
          back.put(group, leader.getAsInt());
        } else if (before != null && before != leader.getAsInt()) {
          changed.put(group, leader.getAsInt());
        }
      } else if (leaders.containsKey(group) && !missed.add(group) && lost.add(group)) {
        newlyLost.add(group);
      }
    }
    if (!newlyLost.isEmpty()) {
      LOG.warn("leader lost, GET /health/ready says why: cluster={} groups={}", cluster, newlyLost);
    }
    if (!back.isEmpty()) {
      LOG.info("leader back: cluster={} brokerByGroup={}", cluster, back);
    }
    if (!changed.isEmpty()) {
      LOG.info("leader changed: cluster={} brokerByGroup={}", cluster, changed);
    }
  }
}
