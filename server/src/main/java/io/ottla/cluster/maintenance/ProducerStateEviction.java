package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand.EvictSequences;
import io.ottla.state.datagroup.DataCommand.ExpireIdleProducers;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.limit.StateKind;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataUsage;
import io.ottla.state.metadata.Producer;
import io.ottla.state.producer.KafkaProducerStates;
import io.ottla.state.producer.SequenceWindow;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongPredicate;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evicts the state of idle producers, so that ended clients do not lock out new ones. Confined to
 * one thread.
 *
 * <p>If more than half of a data group's limit is used, HTTP producers that have been idle for
 * {@link #IDLE_THRESHOLD} keep only their latest sequence numbers. Unregistered producers, which
 * include all Kafka producers, are evicted entirely after {@link #UNREGISTERED_IDLE_TIMEOUT}.
 *
 * <p>An owner that is about to exhaust its share loses its longest idle producers of either
 * protocol, an eighth at a time, but none that has appended within {@link #RETRY_WINDOW}, or {@link
 * #UUID_RETRY_WINDOW} for an unregistered HTTP producer. Unregistered producers go first, because
 * they can continue by themselves. Other owners are not affected.
 *
 * <p>Eviction is a replicated command, so all replicas evict the same state. It is submitted only
 * if the leader has something to evict.
 */
public final class ProducerStateEviction {
  private static final Logger LOG = LoggerFactory.getLogger(ProducerStateEviction.class);

  /**
   * The time since a producer's last append to a partition after which its state there is trimmed.
   */
  static final Duration IDLE_THRESHOLD = Duration.ofMinutes(10);

  /**
   * The time after which an idle unregistered producer is evicted before its owner is at the limit.
   */
  static final Duration UNREGISTERED_IDLE_TIMEOUT = Duration.ofHours(1);

  /**
   * The time after its append in which a batch may be retried. By default, our libraries and
   * Kafka's Java client give up after two minutes, and librdkafka after five.
   */
  static final Duration RETRY_WINDOW = Duration.ofMinutes(6);

  /**
   * The retry window of producers with a UUID, which our libraries use: their two minutes, and a
   * margin for the last attempt.
   */
  static final Duration UUID_RETRY_WINDOW = Duration.ofMinutes(3);

  /**
   * The time that a new leader waits before it evicts unregistered producers. Clients with longer
   * timeouts may have been retrying throughout an outage.
   */
  static final Duration NEW_LEADER_DELAY = Duration.ofSeconds(30);

  /**
   * The time between two expiries of registered producers, each of which queries all data groups.
   */
  static final Duration HTTP_EXPIRY_INTERVAL = Duration.ofSeconds(5);

  private static final int EVICTION_DIVISOR = 8;

  private final ServingCluster cluster;
  private final GuardedClock clock;
  private final ProducerExpiry expiry;

  /** The latest term with a local leader, by group number. */
  private final Map<Integer, Term> terms = new HashMap<>();

  private long nextHttpExpiryMs;

  private record Term(long number, long firstSeenMs) {}

  ProducerStateEviction(ServingCluster cluster, GuardedClock clock) {
    this.cluster = cluster;
    this.clock = clock;
    this.expiry = new ProducerExpiry(cluster, clock);
  }

  /** Checks the data groups with a local leader. Blocks while the commands are replicated. */
  public void sweep() {
    for (DataGroup group : cluster.dataGroups()) {
      Optional<LeaderReplica> leader = group.localLeader();
      if (leader.isPresent()) {
        if (hasLedLongEnough(group)) {
          evictUnregistered(
              group,
              leader.get(),
              StateKind.KAFKA_PRODUCER_STATE,
              KafkaProducerStates.BYTES_PER_PRODUCER);
          evictUnregistered(
              group, leader.get(), StateKind.HTTP_PRODUCER_STATE, SequenceWindow.MIN_BYTES);
        }
        trimHttpProducers(group, leader.get());
      }
    }
    if (clock.millis() >= nextHttpExpiryMs && cluster.isViewCurrent()) {
      nextHttpExpiryMs = clock.millis() + HTTP_EXPIRY_INTERVAL.toMillis();
      expireHttpProducers();
    }
  }

  private boolean hasLedLongEnough(DataGroup group) {
    long number = group.replication().leadership().map(Leadership::term).orElse(0L);
    Term term = terms.get(group.number());
    if (term == null || term.number() != number) {
      term = new Term(number, clock.millis());
      terms.put(group.number(), term);
    }
    return clock.millis() - term.firstSeenMs() >= NEW_LEADER_DELAY.toMillis();
  }

  private void evictUnregistered(
      DataGroup group, LeaderReplica leader, StateKind kind, long bytesPerProducer) {
    if (leader.producerUsage(kind).exceedsHalf()) {
      ProducerExpiry.expireUnregistered(group, kind, clock, UNREGISTERED_IDLE_TIMEOUT);
    }
    for (String ownerId : leader.producerUsage(kind).holdersAtLimit(bytesPerProducer)) {
      Optional<Owner> owner = Optional.of(new Owner(ownerId));
      OptionalLong latestMs = latestUnregisteredToEvict(leader, kind, owner);
      if (latestMs.isPresent()) {
        var command = new ExpireIdleProducers(kind, latestMs.getAsLong() + 1, owner);
        if (group.accumulator().submitAndAwait(List.of(command)).equals(CommandResult.DONE)) {
          LOG.info(
              "evicted idle producers at the limit: cluster={} group={} kind={} owner={}"
                  + " minIdleMs={}",
              cluster.name(),
              group.number(),
              kind.publicName(),
              ownerId,
              clock.ageMs(latestMs.getAsLong()));
        }
      }
    }
  }

  private OptionalLong latestUnregisteredToEvict(
      LeaderReplica leader, StateKind kind, Optional<Owner> owner) {
    return latestToEvict(
        leader.unregisteredProducersLastUsedMs(kind, owner),
        kind == StateKind.HTTP_PRODUCER_STATE ? UUID_RETRY_WINDOW : RETRY_WINDOW);
  }

  /** Given the times of an owner's last appends, returns the latest one to evict, if any. */
  private OptionalLong latestToEvict(LongStream lastUsedMs, Duration retryWindow) {
    long[] sorted = lastUsedMs.sorted().toArray();
    return Arrays.stream(sorted, 0, Math.ceilDiv(sorted.length, EVICTION_DIVISOR))
        .takeWhile(usedMs -> clock.ageMs(usedMs) > retryWindow.toMillis())
        .max();
  }

  private void trimHttpProducers(DataGroup group, LeaderReplica leader) {
    var evict =
        new EvictSequences(
            clock.millis() - IDLE_THRESHOLD.toMillis(), SequenceWindow.MIN_SEQUENCES);
    if (leader.producerUsage(StateKind.HTTP_PRODUCER_STATE).exceedsHalf()
        && leader.wouldEvict(evict)) {
      group.accumulator().submitAndAwait(List.of(evict));
    }
  }

  /**
   * Frees the state of registered producers in the groups with a local leader, and their
   * registrations.
   */
  private void expireHttpProducers() {
    for (DataGroup group : cluster.dataGroups()) {
      Optional<LeaderReplica> leader = group.localLeader();
      if (leader.isPresent() && !httpOwnersAtLimit(leader.get()).isEmpty()) {
        // The controller may have expired producers that this group still has state for.
        expiry.tryPropagate(group, leader.get().producersLastUsedMs().keySet());
        for (String ownerId : httpOwnersAtLimit(leader.get())) {
          if (!canEvictUnregistered(leader.get(), ownerId)) {
            expireLongestIdle(ownerId, leader.get().producersLastUsedMs()::containsKey);
          }
        }
      }
    }
    ClusterView view = cluster.view();
    if (cluster.isController()
        && view.producers().size() > view.limits().of(StateKind.PRODUCERS) / 2) {
      MetadataUsage.of(view).stream()
          .filter(usage -> usage.kind() == StateKind.PRODUCERS)
          .flatMap(usage -> usage.holdersAtLimit(1).stream())
          .forEach(ownerId -> expireLongestIdle(ownerId, _ -> true));
    }
  }

  private boolean canEvictUnregistered(LeaderReplica leader, String ownerId) {
    Optional<Owner> owner = Optional.of(new Owner(ownerId));
    return latestUnregisteredToEvict(leader, StateKind.HTTP_PRODUCER_STATE, owner).isPresent();
  }

  private static List<String> httpOwnersAtLimit(LeaderReplica leader) {
    return leader
        .producerUsage(StateKind.HTTP_PRODUCER_STATE)
        .holdersAtLimit(SequenceWindow.MIN_BYTES);
  }

  /** A registered producer expires in the whole cluster, so its appends in all groups count. */
  private void expireLongestIdle(String ownerId, LongPredicate isCandidate) {
    Map<Long, Long> lastUsedMs =
        ServiceResult.of(expiry::fetchLastUsedMs).toOptional().orElse(null);
    if (lastUsedMs == null) {
      return;
    }
    List<Producer> candidates =
        cluster.view().producers().stream()
            .filter(producer -> producer.owner().id().equals(ownerId))
            .filter(producer -> isCandidate.test(producer.id()))
            .toList();
    ToLongFunction<Producer> usedMs =
        producer -> lastUsedMs.getOrDefault(producer.id(), producer.guardedCreatedAtMs());
    OptionalLong latestMs = latestToEvict(candidates.stream().mapToLong(usedMs), RETRY_WINDOW);
    if (latestMs.isPresent()) {
      try {
        expiry.expire(
            candidates.stream()
                .filter(producer -> usedMs.applyAsLong(producer) <= latestMs.getAsLong())
                .map(Producer::id)
                .toList());
      } catch (ServiceException e) {
        // Some may have expired. The next sweep tries the others again.
      }
      for (DataGroup group : cluster.dataGroups()) {
        expiry.tryPropagate(group, lastUsedMs.keySet());
      }
    }
  }
}
