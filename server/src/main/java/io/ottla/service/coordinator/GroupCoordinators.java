package io.ottla.service.coordinator;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.time.GuardedClock;
import io.ottla.security.authorization.Owner;
import io.ottla.service.coordinator.ConsumerLookup.ConsumerRef;
import io.ottla.service.produce.Partitioner;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.GroupReply.RemovedMembers;
import io.ottla.state.group.GroupRequest;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns this process's group coordinators, one per data group, and the timer that expires member
 * sessions. Thread-safe.
 */
public final class GroupCoordinators implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GroupCoordinators.class);
  private static final Duration TICK_INTERVAL = Duration.ofMillis(250);
  private static final Duration CLEANUP_INTERVAL = Duration.ofMinutes(10);

  private final TopicResolver resolver;
  private final Function<ServingCluster, GuardedClock> clocks;
  private final Map<RuntimeKey, CoordinatorRuntime> runtimes = new ConcurrentHashMap<>();
  private final RecurringTask cleanup =
      new RecurringTask("consumer-cleanup", CLEANUP_INTERVAL, this::cleanUp);
  private final RecurringTask timer;
  private final PauseDetector pauses;
  private long lastRunNanos = System.nanoTime(); // timer thread only
  private boolean wasInGracePeriod; // timer thread only

  private record RuntimeKey(UUID clusterId, int dataGroup) {}

  private GroupCoordinators(
      TopicResolver resolver, Function<ServingCluster, GuardedClock> clocks, PauseDetector pauses) {
    this.resolver = resolver;
    this.pauses = pauses;
    this.clocks = clocks;
    this.timer =
        RecurringTask.onDemand(
            "group-sessions", TICK_INTERVAL, resolver.idleTracker(), this::runOnce);
  }

  /**
   * Starts the coordinators and their timer, which runs until {@link #close}. Session timeouts use
   * each cluster's own clock, so wall clock adjustments do not affect them. Long-inactive members
   * are expired by the same clock, since it also produces the timestamps in the log.
   */
  public static GroupCoordinators start(TopicResolver resolver) {
    return start(resolver, ServingCluster::clock, new PauseDetector(System::nanoTime));
  }

  /** Starts the coordinators with custom clocks instead of the cluster clocks. */
  static GroupCoordinators start(
      TopicResolver resolver, Function<ServingCluster, GuardedClock> clocks, PauseDetector pauses) {
    GroupCoordinators coordinators = new GroupCoordinators(resolver, clocks, pauses);
    coordinators.timer.start(Thread.ofVirtual());
    coordinators.cleanup.start(Thread.ofVirtual());
    coordinators.crossCoordinatorRequests().registerHandlers();
    return coordinators;
  }

  /**
   * Returns the number of the data group that coordinates a consumer group, from 1 to {@code
   * dataGroupCount}. The group's partition of {@code __consumer_offsets} is that number minus one.
   */
  public static int dataGroupOf(String group, int dataGroupCount) {
    ByteBuffer name = ByteBuffer.wrap(group.getBytes(StandardCharsets.UTF_8));
    return 1 + Partitioner.partitionForKey(name, dataGroupCount);
  }

  public static DataGroup dataGroupOf(ServingCluster cluster, String group) {
    return cluster.dataGroup(dataGroupOf(group, cluster.coordinatorCount()));
  }

  /** Returns the operations that work on both local and remote coordinators. */
  public CrossCoordinatorRequests crossCoordinatorRequests() {
    return new CrossCoordinatorRequests(resolver, this);
  }

  /**
   * Returns the coordinator runtime for a consumer group, creating it on first use. Its leader may
   * be on another node.
   */
  public CoordinatorRuntime runtimeFor(ServingCluster cluster, String group) {
    return runtimeFor(cluster, dataGroupOf(cluster, group));
  }

  public CoordinatorRuntime runtimeFor(ServingCluster cluster, DataGroup dataGroup) {
    return runtimes.computeIfAbsent(
        new RuntimeKey(cluster.id(), dataGroup.number()),
        _ ->
            new CoordinatorRuntime(
                resolver,
                cluster,
                dataGroup,
                clocks.apply(cluster),
                member -> unregister(cluster, member)));
  }

  private Duration runOnce() {
    long startNanos = System.nanoTime();
    // Changes during a grace period are handled after it.
    boolean hasChanged =
        wasInGracePeriod || !resolver.controlPlaneTracker().isIdleSince(lastRunNanos);
    wasInGracePeriod = pauses.isInGracePeriod();
    Duration timeUntilDue = tick(hasChanged || wasInGracePeriod);
    lastRunNanos = startNanos;
    pauses.onTimerRun(Collections.max(List.of(timeUntilDue, TICK_INTERVAL)));
    return timeUntilDue;
  }

  /**
   * Starts an asynchronous tick on the coordinators with a local leader that are due, and wakes the
   * polls of coordinators whose leader is on another node.
   *
   * @param hasChanged whether topics or leaders may have changed, which makes all coordinators due
   * @return the time until the next call is due
   */
  Duration tick(boolean hasChanged) {
    // Deadlines are on the clusters' clocks, which the timer does not follow.
    List<Duration> delays = new ArrayList<>(List.of(IdleTracker.IDLE_POLL_INTERVAL));
    for (ServingCluster cluster : resolver.clusters()) {
      for (DataGroup dataGroup : cluster.dataGroups()) {
        if (dataGroup.hasRemoteLeader()) {
          runtimeFor(cluster, dataGroup).polls().wakeAll();
        } else if (dataGroup.replication().leadership().isPresent()) {
          CoordinatorRuntime runtime = runtimeFor(cluster, dataGroup);
          Duration delay = hasChanged ? Duration.ZERO : runtime.timeUntilDue();
          if (delay.isZero()) {
            Thread.ofVirtual().start(() -> tick(cluster, runtime));
          }
          delays.add(PauseDetector.maxSleep(delay));
        }
      }
    }
    closeDeleted();
    return Collections.min(delays);
  }

  /**
   * Closes the coordinators of deleted clusters. The coordinators are listed before the clusters,
   * so that the coordinator of a new cluster is never closed by mistake.
   */
  private void closeDeleted() {
    List<RuntimeKey> keys = List.copyOf(runtimes.keySet());
    Set<UUID> liveClusterIds =
        resolver.clusters().stream().map(ServingCluster::id).collect(Collectors.toSet());
    for (RuntimeKey key : keys) {
      CoordinatorRuntime removed =
          liveClusterIds.contains(key.clusterId()) ? null : runtimes.remove(key);
      if (removed != null) {
        removed.close();
      }
    }
  }

  private void cleanUp() {
    runtimes.values().forEach(CoordinatorRuntime::removeEndedFailures);
    deleteOrphanConsumers();
  }

  /** Deletes old consumers that are not a member of any group. */
  void deleteOrphanConsumers() {
    for (ServingCluster cluster : resolver.clusters()) {
      OrphanConsumerCleaner.deleteOrphans(cluster, clocks.apply(cluster)::ageMs);
    }
  }

  /**
   * Expires timed-out sessions on a group's coordinator immediately, without waiting for the timer.
   * Does nothing during the grace period after a pause.
   */
  public void expireSessions(ServingCluster cluster, String group) {
    tick(cluster, runtimeFor(cluster, group));
  }

  private void tick(ServingCluster cluster, CoordinatorRuntime runtime) {
    if (pauses.isInGracePeriod()) {
      return;
    }
    ConsumerEviction eviction = runtime.eviction();
    try {
      eviction.evictIdle(clocks.apply(cluster).millis());
      Optional<RemovedMembers> removed =
          runtime.tryDecideNow(context ->
              context
                  .http()
                  .tick(
                      context.topics(),
                      context.nowMs(),
                      eviction.isUnderPressure(context),
                      context.ageMs()));
      removed
          .map(RemovedMembers::members)
          .orElse(List.of())
          .forEach(member -> deleteConsumer(cluster, member));
      runtime.tryDecideNow(context ->
          context
              .coordinators()
              .tick(
                  context.topics(),
                  context.nowMs(),
                  eviction.isUnderPressure(context),
                  context.ageMs()));
    } catch (RuntimeException | Error e) {
      LOG.error("failed to expire consumer sessions: cluster={}", cluster.name(), e);
    }
  }

  /**
   * Like {@link ConsumerRegistration#register}, but at the limit on consumers, first evicts
   * disposable ones of this node's coordinators.
   */
  public ConsumerRef register(
      ServingCluster cluster, Optional<String> group, AuthorizationContext authorization) {
    while (true) {
      try {
        return ConsumerRegistration.register(cluster, group, authorization);
      } catch (ServiceException e) {
        if (e.code() != ErrorCode.TOO_MANY_CONSUMERS
            || !makeSpace(cluster, authorization.owner())) {
          throw e;
        }
      }
    }
  }

  private boolean makeSpace(ServingCluster cluster, Owner owner) {
    boolean hasEvicted = false;
    for (DataGroup dataGroup : cluster.dataGroups()) {
      hasEvicted |= runtimeFor(cluster, dataGroup).eviction().makeSpace(owner.id(), 1);
    }
    return hasEvicted;
  }

  /** Deletes the consumer of a member that was removed from its group. Ignores rejections. */
  public void deleteConsumer(ServingCluster cluster, MemberKey member) {
    LOG.info("deleting consumer: group={} consumer={}", member.group(), member.memberId());
    unregister(cluster, member);
  }

  private void unregister(ServingCluster cluster, MemberKey member) {
    try {
      ConsumerRegistration.unregister(cluster, Long.parseLong(member.memberId()));
    } catch (ServiceException e) {
      // It is deleted later, as an orphan.
    }
    // A concurrent poll may have rejoined the group. Now that the consumer is unregistered, no new
    // poll can.
    try {
      leave(cluster, member);
    } catch (ServiceException e) {
      // If it has rejoined, it expires with its session.
    }
  }

  /**
   * Runs the rest of a request that created a consumer, and deletes the consumer asynchronously if
   * the request is rejected, since the client never receives its id. If the request must be
   * forwarded to another node, the consumer is kept and its id is attached to the error.
   */
  public <T> T deleteConsumerOnError(ConsumerRef newConsumer, Supplier<T> request) {
    try {
      return request.get();
    } catch (ServiceException e) {
      ServingCluster cluster = newConsumer.cluster();
      String group = newConsumer.consumer().group();
      if (e.error().requiresForwarding()) {
        var target =
            new ErrorDetail.ForwardToNode(
                dataGroupOf(cluster, group)::leaderNode,
                OptionalLong.of(newConsumer.consumer().id()));
        throw e.error().with(target).exception();
      }
      var member = new MemberKey(group, newConsumer.memberId());
      Thread.ofVirtual().name("delete-consumer").start(() -> deleteConsumer(cluster, member));
      throw e;
    }
  }

  /** Removes a member from its group. Also succeeds if it never joined or has already left. */
  public void leave(ServingCluster cluster, MemberKey member) {
    var leave = new GroupRequest.Leave(member.group(), member.memberId());
    try {
      runtimeFor(cluster, member.group())
          .decide(context -> context.http().leave(leave, context.topics()));
    } catch (ServiceException e) {
      if (e.code() != ErrorCode.NOT_ASSIGNED && e.code() != ErrorCode.GROUP_PROTOCOL) {
        throw e;
      }
    }
  }

  @Override
  public void close() {
    timer.close();
    cleanup.close();
    runtimes.values().forEach(CoordinatorRuntime::close);
  }
}
