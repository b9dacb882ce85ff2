package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ServiceResult;
import io.ottla.platform.time.GuardedClock;
import io.ottla.state.limit.StateKind;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.Producer;
import io.ottla.state.partition.DataCommand;
import io.ottla.state.partition.DataCommand.ExpireKafkaProducers;
import io.ottla.state.partition.LeaderReplica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Expires registered (HTTP) producers that have been idle for {@link #IDLE_TIMEOUT}. Not
 * thread-safe.
 *
 * <p>The expiry is first committed to the metadata. Each data group that has state for the producer
 * then drops it and fences the producer, so a late retry is rejected instead of duplicated. While
 * more than half of the maximum number of producers are registered, those that were never used
 * expire after {@link #UNUSED_TIMEOUT}. No registered producer expires while any data group is
 * leaderless, because it may be active there.
 *
 * <p>Kafka producers are not registered in the metadata. Each data group expires them independently
 * after {@link #KAFKA_IDLE_TIMEOUT}.
 */
public final class ProducerExpiry {
  /** The time after which an idle producer expires. */
  static final Duration IDLE_TIMEOUT = Duration.ofDays(7);

  /**
   * The shorter timeout for producers that never sent a batch, used while many are registered. It
   * is safe because they have no batch that a retry could duplicate.
   */
  static final Duration UNUSED_TIMEOUT = Duration.ofHours(1);

  /**
   * The idle timeout of Kafka producers. Matches the default of {@code producer.id.expiration.ms}.
   */
  static final Duration KAFKA_IDLE_TIMEOUT = Duration.ofHours(24);

  private static final Logger LOG = LoggerFactory.getLogger(ProducerExpiry.class);
  private static final Duration SUBMIT_TIMEOUT = Duration.ofSeconds(10);
  private static final int MAX_IDS_PER_COMMAND = 1_000;
  private static final int MAX_COMMANDS_PER_SWEEP = 100;

  private final ServingCluster cluster;
  private final GuardedClock clock;

  ProducerExpiry(ServingCluster cluster, GuardedClock clock) {
    this.cluster = cluster;
    this.clock = clock;
  }

  /** Checks all producers and expires the idle ones. Blocks while the commands are replicated. */
  public void sweep() {
    Map<Long, Long> lastUsedMs = new HashMap<>();
    boolean canExpire =
        cluster.isViewCurrent() && cluster.isController() && !cluster.view().producers().isEmpty();
    List<? extends DataGroup> groups = cluster.dataGroups();
    for (DataGroup group : groups) {
      Optional<Map<Long, Long>> response =
          canExpire ? group.queryLeader(new LeaderQuery.ProducersLastUsed()) : Optional.empty();
      canExpire = response.isPresent();
      response.ifPresent(
          times -> times.forEach((id, usedMs) -> lastUsedMs.merge(id, usedMs, Math::max)));
    }
    // If a group was split in the meantime, its response may cover only some of its partitions.
    if (canExpire && cluster.awaitCurrentView() && cluster.dataGroups().size() == groups.size()) {
      List<Long> idleIds = findIdleProducers(lastUsedMs);
      for (int from = 0; from < idleIds.size(); from += MAX_IDS_PER_COMMAND) {
        expire(idleIds.subList(from, Math.min(idleIds.size(), from + MAX_IDS_PER_COMMAND)));
      }
    }
    if (cluster.isViewCurrent()) {
      propagateToDataGroups();
    }
    groups.forEach(group -> expireKafkaProducers(group, cluster.clock(), KAFKA_IDLE_TIMEOUT));
  }

  /**
   * Expires idle Kafka producers in a data group, if its leader is local. Does nothing until the
   * {@link GuardedClock} has confirmed that the timeout has really elapsed.
   */
  static void expireKafkaProducers(DataGroup group, GuardedClock clock, Duration idleTimeout) {
    ExpireKafkaProducers command =
        new ExpireKafkaProducers(clock.millis() - idleTimeout.toMillis());
    if (clock.ageMs(command.idleBeforeMs()) < idleTimeout.toMillis()) {
      return;
    }
    if (group.localLeader().filter(leader -> leader.wouldExpire(command)).isPresent()) {
      group.accumulator().submitAndAwait(List.of(command));
    }
  }

  private List<Long> findIdleProducers(Map<Long, Long> lastUsedMs) {
    ClusterView view = cluster.view();
    boolean hasManyProducers = view.producers().size() > view.limits().of(StateKind.PRODUCERS) / 2;
    long unusedTimeoutMs = (hasManyProducers ? UNUSED_TIMEOUT : IDLE_TIMEOUT).toMillis();
    List<Long> idleIds = new ArrayList<>();
    for (Producer producer : cluster.view().producers()) {
      Long usedMs = lastUsedMs.get(producer.id());
      boolean isIdle =
          usedMs == null
              ? clock.ageMs(producer.createdAtMs()) > unusedTimeoutMs
              : clock.ageMs(Math.max(usedMs, producer.createdAtMs())) > IDLE_TIMEOUT.toMillis();
      if (isIdle && idleIds.size() < MAX_IDS_PER_COMMAND * MAX_COMMANDS_PER_SWEEP) {
        idleIds.add(producer.id());
      }
    }
    return idleIds;
  }

  private void expire(List<Long> idleIds) {
    if (!idleIds.isEmpty()
        && cluster.submit(new MetadataCommand.ExpireProducers(idleIds), SUBMIT_TIMEOUT)
            instanceof ServiceResult.Ok) {
      LOG.info("producers expired: cluster={} producers={}", cluster.name(), idleIds.size());
    }
  }

  /**
   * Removes the producers that have expired in the metadata from the data groups with a local
   * leader.
   */
  private void propagateToDataGroups() {
    ClusterView view = cluster.view();
    for (DataGroup group : cluster.dataGroups()) {
      LongPredicate isExpired = id -> view.wasEverRegistered(id) && view.producer(id).isEmpty();
      List<Long> expiredIds =
          group
              .localLeader()
              .map(LeaderReplica::producersLastUsedMs)
              .orElse(Map.of())
              .keySet()
              .stream()
              .filter(isExpired::test)
              .limit(MAX_IDS_PER_COMMAND)
              .toList();
      if (!expiredIds.isEmpty()) {
        group
            .accumulator()
            .submitAndAwait(
                List.of(
                    new DataCommand.ExpireProducers(withAdjacentExpired(expiredIds, isExpired))));
      }
    }
  }

  /**
   * Returns the given ids plus up to {@link #MAX_IDS_PER_COMMAND} expired ids directly below them.
   * A data group stores expired ids as ranges, which could never merge without the ids of producers
   * that did not write to that group.
   */
  static List<Long> withAdjacentExpired(List<Long> expiredIds, LongPredicate isExpired) {
    Set<Long> ids = new TreeSet<>(expiredIds);
    int maxSize = ids.size() + MAX_IDS_PER_COMMAND;
    for (long id : expiredIds) {
      for (long below = id - 1; ids.size() < maxSize && isExpired.test(below); below--) {
        if (!ids.add(below)) {
          break;
        }
      }
    }
    return List.copyOf(ids);
  }
}
