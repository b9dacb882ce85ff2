package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ServiceResult;
import io.ottla.platform.time.GuardedClock;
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
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Expires producers that have sent nothing for {@link #IDLE}. The metadata decides this once. Then
 * every data group that remembers such a producer forgets it, and accepts nothing more from it. A
 * late retry is therefore refused, and never appended twice. While more than half of the allowed
 * number of producers are registered, unused ones expire after {@link #UNUSED}. Used by one thread
 * at a time.
 *
 * <p>Nothing is decided while a data group has no leader, since the producer may be in use there.
 *
 * <p>Kafka producers are not registered, so the metadata has nothing to decide about them. Each
 * data group forgets those that have sent it nothing for {@link #KAFKA_IDLE}.
 */
public final class ProducerExpiry {
  /** The time after which an idle producer expires. */
  static final Duration IDLE = Duration.ofDays(7);

  /**
   * The time after which a producer that never sent anything expires, while many are registered. It
   * has no batch whose retry could be appended twice.
   */
  static final Duration UNUSED = Duration.ofHours(1);

  /** The time after which a data group forgets an idle Kafka producer, as long as in Kafka. */
  static final Duration KAFKA_IDLE = Duration.ofHours(24);

  private static final Logger LOG = LoggerFactory.getLogger(ProducerExpiry.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final int MOST_AT_ONCE = 1_000;
  private static final int MOST_ROUNDS = 100;

  private final ServingCluster cluster;
  private final BooleanSupplier hasMany;
  private final GuardedClock clock;

  /**
   * Creates an expiry for the producers of a cluster.
   *
   * @param hasMany returns whether so many producers are registered that unused ones expire early
   */
  ProducerExpiry(ServingCluster cluster, BooleanSupplier hasMany, GuardedClock clock) {
    this.cluster = cluster;
    this.hasMany = hasMany;
    this.clock = clock;
  }

  /** Checks all producers once. */
  public void sweep() {
    Map<Long, Long> lastUsedMs = new HashMap<>();
    boolean complete =
        cluster.viewIsCurrent()
            && cluster.isAdministeredHere()
            && !cluster.view().producers().isEmpty();
    List<? extends DataGroup> asked = cluster.dataGroups();
    for (DataGroup group : asked) {
      Optional<Map<Long, Long>> used =
          complete ? group.ask(new LeaderQuery.ProducersLastUsed()) : Optional.empty();
      complete = used.isPresent();
      used.ifPresent(
          found -> found.forEach((id, usedMs) -> lastUsedMs.merge(id, usedMs, Math::max)));
    }
    // A group that has split meanwhile has answered for only a part of its partitions.
    if (complete && cluster.provesView() && cluster.dataGroups().size() == asked.size()) {
      List<Long> idle = idle(lastUsedMs);
      for (int from = 0; from < idle.size(); from += MOST_AT_ONCE) {
        expire(idle.subList(from, Math.min(idle.size(), from + MOST_AT_ONCE)));
      }
    }
    if (cluster.viewIsCurrent()) {
      tellDataGroups();
    }
    forgetKafkaProducers(cluster, KAFKA_IDLE);
  }

  /**
   * Has the data groups forget the Kafka producers that were idle for this time. Nothing happens
   * while the clock does not yet believe that so much time has passed.
   */
  static void forgetKafkaProducers(ServingCluster cluster, Duration idle) {
    GuardedClock clock = cluster.clock();
    ExpireKafkaProducers command = new ExpireKafkaProducers(clock.millis() - idle.toMillis());
    if (clock.ageMs(command.idleBeforeMs()) < idle.toMillis()) {
      return;
    }
    for (DataGroup group : cluster.dataGroups()) {
      if (group.ledHere().filter(led -> led.wouldExpire(command)).isPresent()) {
        group.accumulator().submitAndAwait(List.of(command));
      }
    }
  }

  private List<Long> idle(Map<Long, Long> lastUsedMs) {
    long unusedMs = (hasMany.getAsBoolean() ? UNUSED : IDLE).toMillis();
    List<Long> idle = new ArrayList<>();
    for (Producer producer : cluster.view().producers()) {
      Long usedMs = lastUsedMs.get(producer.id());
      boolean isIdle =
          usedMs == null
              ? clock.ageMs(producer.createdAtMs()) > unusedMs
              : clock.ageMs(Math.max(usedMs, producer.createdAtMs())) > IDLE.toMillis();
      if (isIdle && idle.size() < MOST_AT_ONCE * MOST_ROUNDS) {
        idle.add(producer.id());
      }
    }
    return idle;
  }

  private void expire(List<Long> idle) {
    if (!idle.isEmpty()
        && cluster.submit(new MetadataCommand.ExpireProducers(idle), TIMEOUT)
            instanceof ServiceResult.Ok) {
      LOG.info("producers expired: cluster={} producers={}", cluster.name(), idle.size());
    }
  }

  /** Has each data group forget the producers that the metadata no longer has. */
  private void tellDataGroups() {
    ClusterView view = cluster.view();
    for (DataGroup group : cluster.dataGroups()) {
      LongPredicate isGone = id -> view.hasRegisteredProducer(id) && view.producer(id).isEmpty();
      List<Long> gone =
          group.ledHere().map(LeaderReplica::producersLastUsedMs).orElse(Map.of()).keySet().stream()
              .filter(isGone::test)
              .limit(MOST_AT_ONCE)
              .toList();
      if (!gone.isEmpty()) {
        group
            .accumulator()
            .submitAndAwait(List.of(new DataCommand.ExpireProducers(withNeighbours(gone, isGone))));
      }
    }
  }

  /**
   * Returns these expired producers and the expired ones directly below them, at most {@link
   * #MOST_AT_ONCE} more. A data group keeps expired ids as ranges. Without the ids of producers
   * that it never knew, each producer would be a range of its own, for ever.
   */
  static List<Long> withNeighbours(List<Long> gone, LongPredicate isGone) {
    Set<Long> all = new TreeSet<>(gone);
    int most = all.size() + MOST_AT_ONCE;
    for (long id : gone) {
      for (long below = id - 1; all.size() < most && isGone.test(below); below--) {
        if (!all.add(below)) {
          break;
        }
      }
    }
    return List.copyOf(all);
  }
}
