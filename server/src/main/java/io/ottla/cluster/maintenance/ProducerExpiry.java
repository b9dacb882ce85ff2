package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.time.GuardedClock;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataCommand.ExpireIdleProducers;
import io.ottla.state.limit.StateKind;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.Producer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Expires registered (HTTP) producers that have been idle for {@link #IDLE_TIMEOUT}. Thread-safe.
 *
 * <p>The expiry is first committed to the metadata. Each data group that has state for the producer
 * then drops it and fences the producer, so a late retry is rejected instead of duplicated. While
 * more than half of the maximum number of producers are registered, those that were never used
 * expire after {@link #UNUSED_TIMEOUT}. No registered producer expires while any data group is
 * leaderless, because it may be active there.
 *
 * <p>Kafka producers, and HTTP producers that have chosen a UUID, are not registered in the
 * metadata. Each data group expires them independently after {@link #UNREGISTERED_IDLE_TIMEOUT}.
 *
 * <p>Ids are assigned in order, so expired ids are stored as ranges, and the id counter
 * distinguishes an expired producer from one that never registered.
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
   * The idle timeout of unregistered producers. Matches the default of Kafka's {@code
   * producer.id.expiration.ms}.
   */
  static final Duration UNREGISTERED_IDLE_TIMEOUT = Duration.ofHours(24);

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
    if (cluster.isViewCurrent()
        && cluster.isController()
        && !cluster.view().producers().isEmpty()) {
      try {
        expire(findIdleProducers(fetchLastUsedMs()));
      } catch (ServiceException e) {
        // The next sweep tries again.
      }
    }
    for (DataGroup group : cluster.dataGroups()) {
      if (cluster.isViewCurrent()) {
        group
            .localLeader()
            .ifPresent(leader -> tryPropagate(group, leader.producersLastUsedMs().keySet()));
      }
      for (StateKind kind : ExpireIdleProducers.KINDS) {
        expireUnregistered(group, kind, cluster.clock(), UNREGISTERED_IDLE_TIMEOUT);
      }
    }
  }

  /**
   * Expires an owner's HTTP and Kafka producers that have been idle for at least {@code minIdle}.
   * Blocks until every data group has dropped their state.
   *
   * @return the number of registered producers that expired
   * @throws ServiceException a retriable error if a group is unavailable, in which case some
   *     producers may have expired
   */
  public int expireOwnedBy(Owner owner, Duration minIdle) {
    long idleBeforeMs = clock.millis() - minIdle.toMillis() + 1;
    try {
      Map<Long, Long> lastUsedMs = fetchLastUsedMs();
      List<Long> ids =
          cluster.view().producers().stream()
              .filter(producer -> producer.owner().equals(owner))
              .filter(producer ->
                  lastUsedMs.getOrDefault(producer.id(), producer.guardedCreatedAtMs())
                      < idleBeforeMs)
              .map(Producer::id)
              .toList();
      expire(ids);
      List<DataCommand> expireUnregistered =
          ExpireIdleProducers.KINDS.stream()
              .<DataCommand>map(
                  kind -> new ExpireIdleProducers(kind, idleBeforeMs, Optional.of(owner)))
              .toList();
      for (DataGroup group : cluster.dataGroups()) {
        propagate(group, lastUsedMs.keySet());
        group.execute(expireUnregistered);
      }
      return ids.size();
    } catch (ServiceException e) {
      throw e.error().withContext("not all producers were deleted").retrySoon().exception();
    }
  }

  /** Returns the time of each producer's last append. Fails if a group is unavailable. */
  Map<Long, Long> fetchLastUsedMs() {
    Map<Long, Long> lastUsedMs = new HashMap<>();
    List<? extends DataGroup> groups = cluster.dataGroups();
    for (DataGroup group : groups) {
      group
          .queryLeader(new LeaderQuery.ProducersLastUsed())
          .forEach((id, usedMs) -> lastUsedMs.merge(id, usedMs, Math::max));
    }
    if (!cluster.awaitCurrentView()) {
      throw cluster.staleViewError().exception();
    }
    // If a group was split in the meantime, its response may cover only some of its partitions.
    if (cluster.dataGroups().size() != groups.size()) {
      throw new ServiceException(ErrorCode.NOT_READY, "the cluster is being split");
    }
    return lastUsedMs;
  }

  /**
   * Expires idle unregistered producers in a data group, if its leader is local. Does nothing until
   * the {@link GuardedClock} has confirmed that the timeout has really elapsed.
   */
  static void expireUnregistered(
      DataGroup group, StateKind kind, GuardedClock clock, Duration idleTimeout) {
    ExpireIdleProducers command =
        new ExpireIdleProducers(kind, clock.millis() - idleTimeout.toMillis());
    if (clock.ageMs(command.idleBeforeMs()) < idleTimeout.toMillis()) {
      return;
    }
    if (group.localLeader().stream()
        .flatMapToLong(leader -> leader.unregisteredProducersLastUsedMs(kind, Optional.empty()))
        .anyMatch(usedMs -> usedMs < command.idleBeforeMs())) {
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
              ? clock.ageMs(producer.guardedCreatedAtMs()) > unusedTimeoutMs
              : clock.ageMs(Math.max(usedMs, producer.guardedCreatedAtMs()))
                  > IDLE_TIMEOUT.toMillis();
      if (isIdle && idleIds.size() < MAX_IDS_PER_COMMAND * MAX_COMMANDS_PER_SWEEP) {
        idleIds.add(producer.id());
      }
    }
    return idleIds;
  }

  /** Removes producers from the metadata. Stops at the first failure. */
  void expire(List<Long> ids) {
    for (List<Long> chunk : chunks(ids.stream())) {
      cluster.submit(new MetadataCommand.ExpireProducers(chunk), SUBMIT_TIMEOUT);
      LOG.info("producers expired: cluster={} producers={}", cluster.name(), chunk.size());
    }
  }

  /**
   * Removes those of the given producers that have expired in the metadata from a data group. Stops
   * at the first failure.
   */
  private void propagate(DataGroup group, Set<Long> ids) {
    ClusterView view = cluster.view();
    LongPredicate isExpired = id -> view.wasEverRegistered(id) && view.producer(id).isEmpty();
    for (List<Long> chunk : chunks(ids.stream().filter(isExpired::test))) {
      var command = new DataCommand.ExpireProducers(withAdjacentExpired(chunk, isExpired));
      group.execute(List.of(command));
    }
  }

  /** Like {@link #propagate}, but ignores a failure. */
  void tryPropagate(DataGroup group, Set<Long> ids) {
    try {
      propagate(group, ids);
    } catch (ServiceException e) {
      // The next sweep tries again.
    }
  }

  private static List<List<Long>> chunks(Stream<Long> ids) {
    return ids.gather(Gatherers.windowFixed(MAX_IDS_PER_COMMAND)).toList();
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
