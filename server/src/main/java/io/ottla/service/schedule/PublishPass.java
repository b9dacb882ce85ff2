package io.ottla.service.schedule;

import static java.util.stream.Collectors.groupingBy;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.serving.append.Event;
import io.ottla.cluster.serving.append.PartitionAppend;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Owner;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.transaction.TransactionCoordinators;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataCommand.OfTransaction;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Schedule;
import io.ottla.state.metadata.Topic;
import io.ottla.state.transaction.ScheduleProgress;
import io.ottla.state.transaction.ScheduleProgress.Advance;
import io.ottla.state.transaction.ScheduleProgress.Occurrence;
import io.ottla.state.transaction.TransactionCommand;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import io.ottla.state.transaction.TransactionResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Gatherers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes one event for each schedule of a cluster that is due, and removes the progress of
 * deleted schedules. Single-use.
 *
 * <p>A pass may be late, repeated or concurrent with another; see {@link ScheduleProgress}. It
 * reads the clock before its read barrier, so no time is published with a definition that had been
 * replaced before that time.
 *
 * <p>Failures are isolated: each event is validated alone, each partition and owner has its own
 * transactions, and each data group has its own thread.
 */
final class PublishPass {
  private static final Logger LOG = LoggerFactory.getLogger(PublishPass.class);
  private static final CommandResult COMMITTED =
      new CommandResult.TransactionOutcome(TransactionResult.DONE);

  /** Bounds a transaction, and what one thread has in flight. Other publishes share the queue. */
  private static final int MAX_BYTES = 256 * 1024;

  private final ServingCluster cluster;
  private final DataGroup coordinator;
  private final ScheduleProgress progress;
  private final ProduceEvents produce;
  private final TransactionCoordinators transactions;
  private final long epoch;
  private volatile boolean isComplete = true;

  /**
   * When the next pass is needed.
   *
   * @param nextTimeMs the earliest future time of any schedule, or {@link Long#MAX_VALUE}
   * @param isComplete false if something failed, and must be tried again
   */
  record Result(long nextTimeMs, boolean isComplete) {
    static final Result FAILED = new Result(Long.MAX_VALUE, false);
  }

  private record Destination(UUID topicId, int partition, int group, Owner owner) {}

  private record DueEvent(
      Destination destination, long watermarkMs, Occurrence occurrence, Event event) {}

  PublishPass(
      ServingCluster cluster,
      ScheduleProgress progress,
      ProduceEvents produce,
      TransactionCoordinators transactions) {
    this.cluster = cluster;
    this.coordinator = cluster.dataGroup(ScheduleProgress.GROUP);
    this.progress = progress;
    this.produce = produce;
    this.transactions = transactions;
    this.epoch = progress.epoch();
  }

  /** Blocks until the transactions are decided, but not until their events are appended. */
  Result run() {
    Set<UUID> deletedIds = new HashSet<>(progress.ids());
    if (deletedIds.isEmpty() && cluster.view().schedules().isEmpty()) {
      return new Result(Long.MAX_VALUE, true);
    }
    long nowMs = cluster.clock().confirmedWallMs();
    if (!cluster.awaitCurrentView()) {
      return Result.FAILED;
    }
    ClusterView view = cluster.view();
    List<DueEvent> due = new ArrayList<>();
    long nextTimeMs = Long.MAX_VALUE;
    for (Schedule schedule : view.schedules().values()) {
      deletedIds.remove(schedule.id());
      long watermarkMs = progress.get(schedule.id()).watermarkMs();
      long timeMs = ScheduleTimes.next(schedule, watermarkMs).orElse(Long.MAX_VALUE);
      if (timeMs <= nowMs) {
        prepare(view, schedule, watermarkMs, nowMs).ifPresent(due::add);
        timeMs = ScheduleTimes.next(schedule, nowMs).orElse(Long.MAX_VALUE);
      }
      nextTimeMs = Math.min(nextTimeMs, timeMs);
    }
    due.sort(Comparator.comparingLong(event -> event.occurrence().timeMs()));
    List<CompletableFuture<?>> threads = new ArrayList<>();
    due.stream()
        .collect(groupingBy(event -> event.destination().group()))
        .forEach((group, events) ->
            threads.add(
                CompletableFuture.runAsync(
                    () -> publish(view, group, events), Thread::startVirtualThread)));
    threads.forEach(CompletableFuture::join);
    if (!deletedIds.isEmpty()) {
      var forget = new TransactionCommand.ForgetSchedules(deletedIds.stream().sorted().toList());
      if (!coordinator.submit(forget).equals(CommandResult.DONE)) {
        fail("the progress of deleted schedules was not removed");
      }
    }
    return new Result(nextTimeMs, isComplete);
  }

  private Optional<DueEvent> prepare(
      ClusterView view, Schedule schedule, long watermarkMs, long nowMs) {
    try {
      Topic topic = ScheduleEvents.topicOf(view, schedule);
      Occurrence occurrence = ScheduleTimes.due(schedule, watermarkMs, nowMs).orElseThrow();
      Event event = ScheduleEvents.eventOf(schedule, occurrence);
      Event stored = produce.prepare(cluster, view, topic, event, schedule.owner());
      int partition = produce.partitionOf(topic, stored);
      var destination =
          new Destination(
              topic.id(), partition, topic.groupOfPartition().get(partition), schedule.owner());
      return Optional.of(new DueEvent(destination, watermarkMs, occurrence, stored));
    } catch (ServiceException e) {
      fail(e.error().detail());
      return Optional.empty();
    }
  }

  /** Publishes the events for one data group. */
  private void publish(ClusterView view, int groupNumber, List<DueEvent> events) {
    DataGroup group = cluster.dataGroup(groupNumber);
    List<CompletableFuture<?>> inFlight = new ArrayList<>();
    long inFlightBytes = 0;
    try {
      ScheduleEvents.requireWritable(coordinator);
      ScheduleEvents.requireWritable(group);
      // A part that arrived before its partition would count as a write to a deleted topic. An old
      // confirmation of the leader is enough to rule that out.
      var reader =
          group
              .leaderReader(System.nanoTime() - Duration.ofDays(1).toNanos())
              .orElseThrow(() -> DataGroup.noLeader(groupNumber));
      Map<Destination, List<DueEvent>> byDestination =
          events.stream().collect(groupingBy(DueEvent::destination));
      for (Map.Entry<Destination, List<DueEvent>> entry : byDestination.entrySet()) {
        Destination destination = entry.getKey();
        if (reader.offsets(destination.topicId(), destination.partition()).isEmpty()) {
          fail("a partition has not been created yet");
          continue;
        }
        long eventBytes =
            entry.getValue().stream().mapToLong(each -> each.event().sizeBytes()).max().orElse(1);
        int batchSize = (int) Math.max(1, MAX_BYTES / eventBytes);
        for (List<DueEvent> batch :
            entry.getValue().stream().gather(Gatherers.windowFixed(batchSize)).toList()) {
          inFlight.add(commit(view, destination, batch));
          inFlightBytes += batch.size() * eventBytes;
          if (inFlightBytes >= MAX_BYTES) {
            awaitAndDeliver(inFlight);
            inFlightBytes = 0;
          }
        }
      }
    } catch (ServiceException e) {
      fail(e.error().detail());
    } finally {
      awaitAndDeliver(inFlight);
    }
  }

  private CompletableFuture<?> commit(
      ClusterView view, Destination destination, List<DueEvent> batch) {
    Topic topic = view.topic(destination.topicId()).orElseThrow();
    List<Event> events = batch.stream().map(DueEvent::event).toList();
    List<Occurrence> occurrences = batch.stream().map(DueEvent::occurrence).toList();
    var payload =
        new PartitionAppend.Events(
            topic.config().compression().orNone(), events, cluster.clock().wallMs());
    var append =
        new DataCommand.Append(
            topic.id(),
            destination.partition(),
            coordinator.accumulator().buildBatch(payload),
            Optional.empty());
    var report =
        new TransactionCommand.ReportScheduled(
            destination.owner(), topic.id(), destination.partition(), occurrences);
    var part =
        new TransactionPart(
            destination.owner(),
            destination.group(),
            view.identity().orElseThrow().dataGroupCount(),
            DataEntryCodec.encode(List.of(append, OfTransaction.of(report))));
    List<Advance> advances =
        batch.stream()
            .map(each ->
                new Advance(
                    each.occurrence().scheduleId(), each.watermarkMs(), each.occurrence().timeMs()))
            .toList();
    var commit = new TransactionCommand.CommitScheduled(epoch, advances, part);
    return coordinator
        .accumulator()
        .submit(List.of(OfTransaction.of(commit)))
        .thenAccept(result -> {
          if (!result.equals(COMMITTED)) {
            fail(result.toString());
            return;
          }
          long bytes = events.stream().mapToLong(Event::sizeBytes).sum();
          produce.metrics().traffic().add(topic.id(), events.size(), bytes);
        });
  }

  private void awaitAndDeliver(List<CompletableFuture<?>> inFlight) {
    inFlight.forEach(CompletableFuture::join);
    inFlight.clear();
    transactions.startDelivery(cluster, coordinator);
  }

  private void fail(String reason) {
    isComplete = false;
    LOG.debug("schedules not published yet: cluster={} reason={}", cluster.name(), reason);
  }
}
