package io.ottla.service.schedule;

import static io.ottla.security.authorization.Action.CONSUME;
import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.PRODUCE;
import static io.ottla.service.schedule.CronExpression.MINUTE_MS;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.AuthorizedTopicResolver;
import io.ottla.cluster.api.LeaderQuery.ProgressOfSchedules;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult;
import io.ottla.service.resource.ResourceChange;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.Schedule;
import io.ottla.state.metadata.Schedule.Period;
import io.ottla.state.metadata.Topic;
import io.ottla.state.transaction.ScheduleProgress;
import io.ottla.state.transaction.ScheduleProgress.Occurrence;
import io.ottla.state.transaction.ScheduleProgress.Progress;
import io.ottla.state.transaction.ScheduleProgress.PublishedEvent;
import io.ottla.state.transaction.TransactionCommand;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Gatherers;

/**
 * Creates, describes, alters, runs and deletes schedules for one principal. Calls block.
 * Thread-safe.
 *
 * <p>A schedule is visible to those who may describe its topic. Only its owner or an operator may
 * change, run or delete it. All but a deletion require permission to publish to its topic.
 */
public final class Schedules {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final int MAX_EVENT_BYTES = 16 * 1024;

  private final TopicResolver describer;
  private final TopicResolver publisher;
  private final ProduceEvents produce;
  private final Permissions permissions;

  /** A schedule and the cluster that it belongs to. */
  public record ScheduleRef(ServingCluster cluster, Schedule schedule) {}

  /** The result of {@link #create}; {@code isNew} is false if the same definition existed. */
  public record Creation(ScheduleRef ref, boolean isNew) {}

  /**
   * The state of a schedule. It is computed for each request, and is the same on every node.
   *
   * @param dueSince the oldest time that is due and not published
   * @param error why the schedule is not publishing
   */
  public record Status(
      ScheduleRef ref, Progress progress, Optional<Instant> dueSince, Optional<String> error) {
    /** Returns up to three future times at which the schedule will publish. */
    public List<Instant> nextTimes() {
      List<Instant> times = new ArrayList<>();
      long afterMs = Math.max(progress.watermarkMs(), ref.cluster().clock().wallMs());
      for (OptionalLong next = ScheduleTimes.next(ref.schedule(), afterMs);
          next.isPresent() && times.size() < 3;
          next = ScheduleTimes.next(ref.schedule(), next.getAsLong())) {
        times.add(Instant.ofEpochMilli(next.getAsLong()));
      }
      return times;
    }
  }

  /** Creates the service. Neither {@code resolver} nor {@code produce} checks permissions. */
  public Schedules(TopicResolver resolver, ProduceEvents produce, Permissions permissions) {
    this.describer =
        new AuthorizedTopicResolver(resolver, new AuthorizationContext(permissions, DESCRIBE));
    this.publisher =
        new AuthorizedTopicResolver(resolver, new AuthorizationContext(permissions, PRODUCE));
    this.produce = produce.withResolver(publisher);
    this.permissions = permissions;
  }

  /** Lists the visible schedules of one cluster or of all, from the cached metadata. */
  public List<ScheduleRef> list(Optional<String> clusterName) {
    List<ServingCluster> clusters =
        clusterName.isEmpty() ? describer.clusters() : List.of(describer.cluster(clusterName));
    return clusters.stream().flatMap(cluster -> list(cluster).stream()).toList();
  }

  /** Lists the visible schedules of a cluster, from the cached metadata. */
  public List<ScheduleRef> list(ServingCluster cluster) {
    return cluster.view().schedules().values().stream()
        .map(schedule -> new ScheduleRef(cluster, schedule))
        .filter(this::isVisible)
        .toList();
  }

  private boolean isVisible(ScheduleRef ref) {
    return describer.authorization().allowsTopic(ref.cluster().name(), ref.schedule().topic());
  }

  /** Returns whether the principal may see the key, value and headers of a schedule. */
  public boolean mayReadEvent(ScheduleRef ref) {
    return permissions.actsFor(ref.schedule().owner())
        || new AuthorizationContext(permissions, CONSUME)
            .allowsTopic(ref.cluster().name(), ref.schedule().topic());
  }

  /** Returns whether the principal may change, run and delete a schedule. */
  public boolean mayManage(ScheduleRef ref) {
    return permissions.actsFor(ref.schedule().owner())
        && publisher.authorization().allowsTopic(ref.cluster().name(), ref.schedule().topic());
  }

  /** Finds a visible schedule in the named cluster, or else in the default cluster. */
  public ScheduleRef find(Optional<String> clusterName, String name) {
    ServingCluster cluster = describer.cluster(clusterName);
    return currentView(cluster)
        .schedule(name)
        .map(schedule -> new ScheduleRef(cluster, schedule))
        .filter(this::isVisible)
        .orElseThrow(() ->
            new ServiceException(
                ErrorCode.SCHEDULE_NOT_FOUND,
                "schedule " + ServiceError.abbreviate(name) + " does not exist"));
  }

  private ScheduleRef findOwn(Optional<String> clusterName, String name, AuditedOperation audit) {
    ScheduleRef ref = find(clusterName, name);
    audit.in(ref.cluster().name());
    if (!permissions.actsFor(ref.schedule().owner())) {
      throw new ServiceException(
          ErrorCode.FORBIDDEN, "schedule " + name + " belongs to another owner");
    }
    return ref;
  }

  private static ClusterView currentView(ServingCluster cluster) {
    if (!cluster.awaitCurrentView()) {
      throw cluster.staleViewError().exception();
    }
    return cluster.view();
  }

  /**
   * Returns the status of each schedule of one cluster, in order. Fails with {@code NO_LEADER} if
   * their progress is unavailable.
   */
  public List<Status> describe(List<ScheduleRef> refs) {
    List<Status> statuses = new ArrayList<>();
    for (List<ScheduleRef> page :
        refs.stream().gather(Gatherers.windowFixed(ProgressOfSchedules.MAX_IDS)).toList()) {
      ServingCluster cluster = page.getFirst().cluster();
      long nowMs = cluster.clock().wallMs();
      List<Progress> progress =
          progressOf(cluster, page.stream().map(ScheduleRef::schedule).toList());
      for (int i = 0; i < page.size(); i++) {
        ScheduleRef ref = page.get(i);
        long watermarkMs = progress.get(i).watermarkMs();
        long dueMs = ScheduleTimes.next(ref.schedule(), watermarkMs).orElse(Long.MAX_VALUE);
        statuses.add(
            new Status(
                ref,
                progress.get(i),
                dueMs <= nowMs ? Optional.of(Instant.ofEpochMilli(dueMs)) : Optional.empty(),
                ref.schedule().paused()
                    ? Optional.empty()
                    : findError(ref, watermarkMs, dueMs, nowMs)));
      }
    }
    return statuses;
  }

  private static List<Progress> progressOf(ServingCluster cluster, List<Schedule> schedules) {
    var query = new ProgressOfSchedules(schedules.stream().map(Schedule::id).toList());
    return LeaderRetry.call(
        cluster, () -> cluster.dataGroup(ScheduleProgress.GROUP).queryLeader(query));
  }

  /** Repeats the checks of a {@link PublishPass}. Validates only an event that is due. */
  private Optional<String> findError(ScheduleRef ref, long watermarkMs, long dueMs, long nowMs) {
    ServingCluster cluster = ref.cluster();
    Schedule schedule = ref.schedule();
    if (!ScheduleTimes.hasKnownZones(schedule)) {
      return Optional.of("this server does not know the schedule's time zone");
    }
    ClusterView view = cluster.view();
    try {
      Topic topic = ScheduleEvents.topicOf(view, schedule);
      if (dueMs <= nowMs) {
        cluster.safeMode().checkOff();
        Event event = ScheduleEvents.largestEventOf(schedule);
        Event stored = produce.prepare(cluster, view, topic, event, schedule.owner());
        int partition = stored.key() == null ? 0 : produce.partitionOf(topic, stored);
        ScheduleEvents.requireWritable(cluster.dataGroup(topic, partition));
      }
    } catch (ServiceException e) {
      return Optional.of(e.error().detail());
    }
    if (dueMs < nowMs - MINUTE_MS) {
      return Optional.of("the event for " + Instant.ofEpochMilli(dueMs) + " is overdue");
    }
    Period current = schedule.currentPeriod();
    long passedMs = Math.max(watermarkMs, current.afterMs());
    var fromNow = new Period(current.cron(), current.timeZone(), nowMs, passedMs - MINUTE_MS);
    if (passedMs > nowMs && ScheduleTimes.next(fromNow, nowMs).isPresent()) {
      return Optional.of(
          "the clock was set back, and the times up to "
              + Instant.ofEpochMilli(passedMs)
              + " have already passed once: to publish them, delete the schedule and create it"
              + " again");
    }
    return Optional.empty();
  }

  /**
   * Validates and returns the new or updated schedule that a view would have. Changes nothing.
   *
   * @param cluster empty if it is yet to be created. The event is then not checked against its
   *     topic
   */
  public Schedule preview(
      Optional<ServingCluster> cluster, ClusterView view, String name, ScheduleUpdate update) {
    long nowMs = cluster.map(each -> each.clock().confirmedWallMs()).orElse(0L);
    Optional<Schedule> before = view.schedule(name);
    Schedule after;
    if (before.isEmpty()) {
      after = update.create(name, permissions.owner(), nowMs);
    } else {
      // A schedule can be paused while its progress is unavailable.
      boolean mayEndPeriod = update.cron().isPresent() || update.timeZone().isPresent();
      long watermarkMs =
          mayEndPeriod
              ? progressOf(cluster.orElseThrow(), List.of(before.get())).getFirst().watermarkMs()
              : 0;
      after = update.applyTo(before.get(), watermarkMs, nowMs);
    }
    // It can also be paused while its topic rejects the event.
    if (before.filter(old -> hasSameEvent(old, after)).isEmpty()) {
      Topic topic = ScheduleEvents.topicOf(view, after);
      Event event = ScheduleEvents.largestEventOf(after);
      if (event.sizeBytes() > MAX_EVENT_BYTES) {
        throw new ServiceException(
            ErrorCode.RECORD_TOO_LARGE, "the event of a schedule must not exceed 16 KiB");
      }
      cluster.ifPresent(each -> produce.prepare(each, view, topic, event, after.owner()));
    }
    return after;
  }

  private static boolean hasSameEvent(Schedule one, Schedule other) {
    return one.topic().equals(other.topic())
        && one.key().equals(other.key())
        && one.value().equals(other.value())
        && one.headers().equals(other.headers());
  }

  /**
   * Creates a schedule in the named cluster, or else in the default cluster. Changes nothing if the
   * principal has one with this name and definition, even if that is paused.
   */
  public Creation create(Optional<String> clusterName, String name, ScheduleUpdate update) {
    var audit = AuditedOperation.begin(OperationType.SCHEDULE_CREATE, name).in(clusterName);
    return audit.call(() -> {
      ServingCluster cluster = publisher.cluster(clusterName);
      audit.in(cluster.name());
      Schedule wanted = update.create(name, permissions.owner(), cluster.clock().wallMs());
      requireTopicPermission(cluster, wanted.topic());
      publisher.requireSameTopics(clusterName, cluster, update.topic().stream());
      while (true) {
        ClusterView view = currentView(cluster);
        Optional<Schedule> existing = view.schedule(name);
        if (existing.isPresent()) {
          requireSameDefinition(existing.get(), wanted);
          audit.cancel();
          return new Creation(new ScheduleRef(cluster, existing.get()), false);
        }
        Schedule schedule = preview(Optional.of(cluster), view, name, update);
        if (tryStore(cluster, existing, schedule, audit)) {
          return new Creation(new ScheduleRef(cluster, schedule), true);
        }
      }
    });
  }

  private void requireSameDefinition(Schedule existing, Schedule wanted) {
    Period period = existing.currentPeriod();
    Map<String, Boolean> isSame = new LinkedHashMap<>();
    // The owner comes first, because nobody else may learn what differs.
    isSame.put("owner", permissions.actsFor(existing.owner()));
    isSame.put("cron", ScheduleUpdate.isSameCron(period.cron(), wanted.currentPeriod().cron()));
    isSame.put("time_zone", period.timeZone().equals(wanted.currentPeriod().timeZone()));
    isSame.put("topic", existing.topic().equals(wanted.topic()));
    isSame.put("key", existing.key().equals(wanted.key()));
    isSame.put("value", ScheduleUpdate.isSameValue(existing.value(), wanted.value()));
    isSame.put("set of headers", existing.headers().equals(wanted.headers()));
    isSame.forEach((field, isEqual) -> {
      if (!isEqual) {
        throw new ServiceException(
            ErrorCode.SCHEDULE_EXISTS,
            "schedule %s already exists with another %s".formatted(existing.name(), field));
      }
    });
  }

  /** Updates a schedule. After a concurrent change, the update is applied to the new definition. */
  public ScheduleRef alter(Optional<String> clusterName, String name, ScheduleUpdate update) {
    var audit = AuditedOperation.begin(OperationType.SCHEDULE_ALTER, name).in(clusterName);
    return audit.call(() -> {
      while (true) {
        ScheduleRef ref = findOwn(clusterName, name, audit);
        ServingCluster cluster = ref.cluster();
        Schedule before = ref.schedule();
        requireTopicPermission(cluster, update.topic().orElse(before.topic()));
        var added = update.topic().filter(topic -> !topic.equals(before.topic())).stream();
        publisher.requireSameTopics(clusterName, cluster, added);
        ClusterView view = cluster.view();
        if (view.schedule(name).equals(Optional.of(before))) {
          Schedule after = preview(Optional.of(cluster), view, name, update);
          if (tryStore(cluster, Optional.of(before), after, audit)) {
            return new ScheduleRef(cluster, after);
          }
        }
      }
    });
  }

  private void requireTopicPermission(ServingCluster cluster, String topic) {
    publisher.authorization().checkTopic(cluster.name(), topic);
  }

  /** Deletes a schedule. Its events are not affected. */
  public void delete(Optional<String> clusterName, String name) {
    var audit = AuditedOperation.begin(OperationType.SCHEDULE_DELETE, name).in(clusterName);
    audit.run(() -> {
      ScheduleRef ref;
      do {
        ref = findOwn(clusterName, name, audit);
      } while (!compareAndSet(ref.cluster(), name, Optional.of(ref.schedule()), Optional.empty()));
    });
  }

  /**
   * Publishes the schedule's event once, for the present time. The watermark does not change.
   *
   * @param id the event's id, which makes a retry safe
   */
  public PublishedEvent run(Optional<String> clusterName, String name, Optional<String> id) {
    var audit = AuditedOperation.begin(OperationType.SCHEDULE_RUN, name).in(clusterName);
    return audit.call(() -> {
      ScheduleRef ref = findOwn(clusterName, name, audit);
      ServingCluster cluster = ref.cluster();
      Schedule schedule = ref.schedule();
      var occurrence = new Occurrence(schedule.id(), cluster.clock().wallMs(), 0);
      Event content = ScheduleEvents.eventOf(schedule, occurrence);
      var request =
          new ProduceRequest(
              Optional.of(cluster.name()),
              schedule.topic(),
              List.of(id.map(content::withId).orElse(content)),
              TIMEOUT,
              Optional.empty());
      var result =
          (EventResult.Committed) produce.produceAll(request).orThrow().events().getFirst();
      var event =
          new PublishedEvent(occurrence, schedule.topic(), result.partition(), result.offset());
      // The event is committed, so a failure here must not make the client run it again.
      var _ =
          cluster
              .dataGroup(ScheduleProgress.GROUP)
              .submit(new TransactionCommand.RecordScheduled(List.of(event)));
      return event;
    });
  }

  /** Adds the changes to the audit entry, and stores the schedule unless it has changed. */
  private static boolean tryStore(
      ServingCluster cluster, Optional<Schedule> before, Schedule after, AuditedOperation audit) {
    ResourceChange.ofSchedule(before, after).newValues().forEach(audit::with);
    return compareAndSet(cluster, after.name(), before, Optional.of(after));
  }

  private static boolean compareAndSet(
      ServingCluster cluster,
      String name,
      Optional<Schedule> expected,
      Optional<Schedule> replacement) {
    var command = new MetadataCommand.ReplaceSchedule(name, expected, replacement);
    if (cluster.submit(command, TIMEOUT) instanceof MetadataResult.ScheduleReplaced result) {
      return result.succeeded();
    }
    throw cluster.staleViewError().exception();
  }
}
