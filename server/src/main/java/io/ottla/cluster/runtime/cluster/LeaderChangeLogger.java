package io.ottla.cluster.runtime.cluster;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.RecurringTask;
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
 * Logs when a cluster's groups lose, regain or change their leaders, with one message for all
 * affected groups. The first elections after startup are not logged. Not thread-safe.
 */
final class LeaderChangeLogger {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderChangeLogger.class);

  /** A leader is logged as lost when it is absent in two consecutive checks. */
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  private final String clusterName;
  private final ClusterNetwork network;
  private final IntFunction<Optional<Leadership>> leaderOf;

  /** The broker id of the last known leader, by group. */
  private final Map<Integer, Integer> leaders = new TreeMap<>();

  /** The groups that had no leader at the last check. */
  private final Set<Integer> missed = new TreeSet<>();

  /** The groups whose leader was logged as lost, and not yet as restored. */
  private final Set<Integer> lost = new TreeSet<>();

  /**
   * Creates a logger for one cluster.
   *
   * @param leaderOf returns the local or remote leader of a group
   */
  LeaderChangeLogger(
      String clusterName, ClusterNetwork network, IntFunction<Optional<Leadership>> leaderOf) {
    this.clusterName = clusterName;
    this.network = network;
    this.leaderOf = leaderOf;
  }

  /** Returns the task that checks the leaders, without starting it. */
  RecurringTask newTask(IdleTracker idleTracker) {
    return new RecurringTask("leader-log-" + clusterName, CHECK_INTERVAL, idleTracker, this::check);
  }

  /** Logs the changes since the last check. */
  private void check() {
    Set<Integer> newlyLost = new TreeSet<>();
    Map<Integer, Integer> restored = new TreeMap<>();
    Map<Integer, Integer> changed = new TreeMap<>();
    for (GroupSpec spec : network.groups()) {
      int group = spec.number();
      OptionalInt leader = leaderOf.apply(group).stream().mapToInt(Leadership::brokerId).findAny();
      if (leader.isPresent()) {
        missed.remove(group);
        Integer previous = leaders.put(group, leader.getAsInt());
        if (lost.remove(group)) {
          restored.put(group, leader.getAsInt());
        } else if (previous != null && previous != leader.getAsInt()) {
          changed.put(group, leader.getAsInt());
        }
      } else if (leaders.containsKey(group) && !missed.add(group) && lost.add(group)) {
        newlyLost.add(group);
      }
    }
    if (!newlyLost.isEmpty()) {
      LOG.warn(
          "leader lost, see GET /health/ready for the reason: cluster={} groups={}",
          clusterName,
          newlyLost);
    }
    if (!restored.isEmpty()) {
      LOG.info("leader restored: cluster={} brokerByGroup={}", clusterName, restored);
    }
    if (!changed.isEmpty()) {
      LOG.info("leader changed: cluster={} brokerByGroup={}", clusterName, changed);
    }
  }
}
