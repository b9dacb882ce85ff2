package io.ottla.service.coordinator;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.platform.time.GuardedClock;
import io.ottla.service.coordinator.ConsumerLookup.FoundConsumer;
import io.ottla.service.coordinator.CoordinatorRuntime.GrantedValue;
import io.ottla.service.produce.Partitioner;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.GroupReply.RemovedMembers;
import io.ottla.state.group.GroupRequest;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The coordinators of this process's consumer groups, one per data group, and the timer that ends
 * their sessions. Thread-safe.
 */
public final class GroupCoordinators implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GroupCoordinators.class);
  private static final Duration TICK = Duration.ofMillis(250);
  private static final Duration LOOK_FOR_STRAYS = Duration.ofMinutes(10);

  private final TopicDirectory directory;
  private final Function<ServingCluster, GuardedClock> clocks;
  private final Map<RunnerKey, CoordinatorRuntime> runners = new ConcurrentHashMap<>();
  private final RecurringTask strays =
      new RecurringTask("stray-consumers", LOOK_FOR_STRAYS, this::forgetStrays);
  private volatile boolean closed;

  private record RunnerKey(UUID clusterId, int dataGroup) {}

  private GroupCoordinators(
      TopicDirectory directory, Function<ServingCluster, GuardedClock> clocks) {
    this.directory = directory;
    this.clocks = clocks;
  }

  /**
   * Starts the coordinators and their timer, which runs until they are closed. Session times follow
   * each cluster's own clock, so changes of the wall clock have no effect. The same clock decides
   * when long-silent members are forgotten, as the times in the log come from it.
   */
  public static GroupCoordinators start(TopicDirectory directory) {
    return start(directory, ServingCluster::clock);
  }

  /** Starts the coordinators with other clocks than those of the clusters. */
  static GroupCoordinators start(
      TopicDirectory directory, Function<ServingCluster, GuardedClock> clocks) {
    GroupCoordinators coordinators = new GroupCoordinators(directory, clocks);
    Loop.create(Thread.ofVirtual(), "group-sessions", coordinators::turn).start();
    coordinators.strays.start(Thread.ofVirtual());
    coordinators.anywhere().answerOthers();
    return coordinators;
  }

  /**
   * Returns the data group of a consumer group. Its number also gives the partition of {@code
   * __consumer_offsets}.
   */
  public static int dataGroupOf(String group, int dataGroups) {
    ByteBuffer name = ByteBuffer.wrap(group.getBytes(StandardCharsets.UTF_8));
    return 1 + Partitioner.ofKey(name, dataGroups);
  }

  public static DataGroup dataGroupOf(ServingCluster cluster, String group) {
    return cluster.dataGroup(dataGroupOf(group, cluster.coordinatorCount()));
  }

  /** Returns the calls to coordinators that may be on other nodes. */
  public CrossCoordinatorRequests anywhere() {
    return new CrossCoordinatorRequests(directory, this);
  }

  public CoordinatorRuntime of(ServingCluster cluster, String group) {
    return of(cluster, dataGroupOf(cluster, group));
  }

  public CoordinatorRuntime of(ServingCluster cluster, DataGroup dataGroup) {
    return runners.computeIfAbsent(
        new RunnerKey(cluster.id(), dataGroup.number()),
        _ -> new CoordinatorRuntime(directory, cluster, dataGroup, clocks.apply(cluster)));
  }

  /**
   * Ticks after a pause, which is longer while the deployment is idle. Every sleep ends in a tick:
   * a timer that was held up finds the deployment idle again, although a topic may have changed.
   */
  private boolean turn() throws InterruptedException {
    Thread.sleep(TICK);
    IdleTracker activity = directory.activity();
    if (!closed && activity.isIdle()) {
      activity.sleepWhileIdle(untilDue());
    }
    if (!closed) {
      tick();
    }
    return !closed;
  }

  private Duration untilDue() {
    return runners.values().stream()
        .map(CoordinatorRuntime::untilDue)
        .min(Duration::compareTo)
        .orElse(IdleTracker.MAX_SLEEP);
  }

  /** Starts a timer step in every coordinator whose data group has a leader. */
  void tick() {
    for (ServingCluster cluster : directory.clusters()) {
      for (DataGroup dataGroup : cluster.dataGroups()) {
        if (dataGroup.hasRemoteLeader()) {
          of(cluster, dataGroup).polls().wakeAll();
        } else if (dataGroup.replication().leadership().isPresent()) {
          CoordinatorRuntime runner = of(cluster, dataGroup);
          Thread.ofVirtual().start(() -> tick(cluster, runner));
        }
      }
    }
    closeDeleted();
  }

  /**
   * Closes the coordinators of deleted clusters. The coordinators are listed before the clusters,
   * so that the coordinator of a new cluster is never closed by mistake.
   */
  private void closeDeleted() {
    List<RunnerKey> places = List.copyOf(runners.keySet());
    Set<UUID> serving =
        directory.clusters().stream().map(ServingCluster::id).collect(Collectors.toSet());
    for (RunnerKey place : places) {
      CoordinatorRuntime gone = serving.contains(place.clusterId()) ? null : runners.remove(place);
      if (gone != null) {
        gone.close();
      }
    }
  }

  /** Forgets old consumers that are in no group. */
  void forgetStrays() {
    for (ServingCluster cluster : directory.clusters()) {
      OrphanConsumerCleaner.forget(cluster, clocks.apply(cluster)::ageMs);
    }
  }

  /** Ends the sessions that are over at a group's coordinator, without waiting for the timer. */
  public void endSessions(ServingCluster cluster, String group) {
    tick(cluster, of(cluster, group));
  }

  private void tick(ServingCluster cluster, CoordinatorRuntime runner) {
    try {
      ServiceResult<GrantedValue<RemovedMembers>> answer =
          runner.decideNow(
              scene ->
                  scene
                      .coordinator()
                      .tick(
                          scene.topics(),
                          scene.nowMs(),
                          cluster.groupMemoryLimit().isUnderPressure(),
                          scene.ageMs()));
      if (answer
          instanceof
          ServiceResult.Ok<GrantedValue<RemovedMembers>>(GrantedValue<RemovedMembers> granted)) {
        granted.value().members().forEach(member -> forget(cluster, member));
      }
      runner.decideNow(s -> s.coordinators().tick(s.topics(), s.nowMs(), s.ageMs()));
    } catch (RuntimeException | Error e) {
      LOG.error("consumer sessions were not looked at: cluster={}", cluster.name(), e);
    }
  }

  /** Deletes the consumer of a member that was removed from its group. */
  public void forget(ServingCluster cluster, MemberKey member) {
    LOG.info("consumer forgotten: group={} consumer={}", member.group(), member.memberId());
    ConsumerRegistration.forget(cluster, Long.parseLong(member.memberId()));
    // An earlier poll may have made it a member again; from now on, no poll can.
    leave(cluster, member);
  }

  /**
   * Returns the answer to the request that has made a consumer. After a refusal nobody knows the
   * consumer, so it is forgotten soon. If another node must answer, that one gets it.
   */
  public <T> ServiceResult<T> forgetIfRefused(FoundConsumer made, ServiceResult<T> answer) {
    if (answer instanceof ServiceResult.Rejected<T>(ServiceError refusal)) {
      String group = made.consumer().group();
      if (refusal.requiresForwarding()) {
        return ServiceResult.rejected(
            refusal.with(
                new ErrorDetail.ForwardToNode(
                    dataGroupOf(made.cluster(), group)::leaderNode,
                    OptionalLong.of(made.consumer().id()))));
      }
      Thread.ofVirtual()
          .name("forget-consumer")
          .start(() -> forget(made.cluster(), new MemberKey(group, made.memberId())));
    }
    return answer;
  }

  /** Removes the member from its group. Succeeds also if it never joined or has already left. */
  public ServiceResult<Done> leave(ServingCluster cluster, MemberKey member) {
    var leave = new GroupRequest.Leave(member.group(), member.memberId());
    ServiceResult<Done> left =
        of(cluster, member.group())
            .decide(s -> s.coordinator().leave(leave, s.topics()))
            .then(_ -> ServiceResult.ok(Done.DONE));
    return left instanceof ServiceResult.Rejected<Done>(ServiceError refusal)
            && (refusal.code() == ErrorCode.NOT_ASSIGNED
                || refusal.code() == ErrorCode.GROUP_PROTOCOL)
        ? ServiceResult.ok(Done.DONE)
        : left;
  }

  @Override
  public void close() {
    closed = true;
    strays.close();
    directory.activity().markActive();
    runners.values().forEach(CoordinatorRuntime::close);
  }
}
