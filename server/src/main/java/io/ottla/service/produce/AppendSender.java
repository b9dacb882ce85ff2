package io.ottla.service.produce;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.serving.append.Accumulator;
import io.ottla.cluster.serving.append.Event;
import io.ottla.cluster.serving.append.PartitionAppend;
import io.ottla.cluster.serving.append.PendingAppend;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CommandResult.Appended;
import io.ottla.state.datagroup.CommandResult.Duplicate;
import io.ottla.state.datagroup.CommandResult.NotAppended;
import io.ottla.state.datagroup.CommandResult.Reason;
import io.ottla.state.datagroup.CommandResult.SequenceExists;
import io.ottla.state.datagroup.CommandResult.Unknown;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.SequenceDedupToken;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Sends the partition appends of one topic to their data groups, and retries until each has a final
 * outcome or the deadline expires.
 *
 * <p>A rejected append is retried if its partition has no leader or has not been created yet. An
 * append with an unknown outcome is retried only if it carries a producer sequence, which makes the
 * retry idempotent.
 *
 * <p>Single-use, and confined to the request thread.
 */
final class AppendSender {
  private static final long INITIAL_BACKOFF_NANOS = 2_000_000;
  private static final long MAX_BACKOFF_NANOS = 50_000_000;

  private final ServingCluster cluster;
  private final Topic topic;
  private final List<PartitionAppend> appends;
  private final long deadlineNanos;
  private final ProduceMetrics metrics;

  /**
   * The current attempt of each append. This array and those below are parallel to {@link
   * #appends}.
   */
  private final PendingAppend[] pending;

  /** The latest outcome of each append; null while it is in flight or if it was never sent. */
  private final @Nullable CommandResult[] outcomes;

  private final @Nullable NotAppended[] previousRejections;

  /**
   * The latest unknown outcome of each append. Once an attempt may have succeeded, the element
   * stays set regardless of later outcomes.
   */
  private final @Nullable Unknown[] unknownOutcomes;

  /**
   * Creates a sender.
   *
   * @param appends at least one append, each for a different partition
   * @param deadlineNanos the deadline, on the {@link System#nanoTime} scale
   */
  AppendSender(
      ServingCluster cluster,
      Topic topic,
      List<PartitionAppend> appends,
      long deadlineNanos,
      ProduceMetrics metrics) {
    this.cluster = cluster;
    this.topic = topic;
    this.appends = new ArrayList<>(appends);
    this.appends.replaceAll(append -> append.resolveDelays(cluster.clock()));
    this.deadlineNanos = deadlineNanos;
    this.metrics = metrics;
    this.pending = new PendingAppend[appends.size()];
    this.outcomes = new CommandResult[appends.size()];
    this.previousRejections = new NotAppended[appends.size()];
    this.unknownOutcomes = new Unknown[appends.size()];
  }

  /**
   * Sends the appends, and blocks for their outcomes, which are returned in the same order. If any
   * append is too large, nothing is sent: its element holds the rejection, and all others are null.
   * If the disk or an accumulator is full, an append that repeats a stored sequence or id still
   * gets the result of a duplicate.
   */
  List<@Nullable CommandResult> send() {
    List<@Nullable CommandResult> results = sendAll();
    for (CommandResult result : results) {
      if (isCapacityRejection(result)) {
        return withDuplicates(results, result);
      }
    }
    return results;
  }

  /** Returns whether an append was rejected for lack of space, before it could be deduplicated. */
  private static boolean isCapacityRejection(@Nullable CommandResult outcome) {
    return outcome instanceof NotAppended rejection
        && (rejection.reason() == Reason.DISK_FULL || rejection.reason() == Reason.OVERLOADED);
  }

  /**
   * Looks up the appends that a rejection kept from their partitions. The others keep their
   * outcome.
   */
  private List<@Nullable CommandResult> withDuplicates(
      List<@Nullable CommandResult> results, @Nullable CommandResult rejection) {
    for (int index = 0; index < results.size(); index++) {
      if (results.get(index) == null || isCapacityRejection(results.get(index))) {
        boolean hasTime = System.nanoTime() - deadlineNanos < 0;
        results.set(index, hasTime ? findDuplicate(index).orElse(rejection) : rejection);
      }
    }
    return results;
  }

  private Optional<CommandResult> findDuplicate(int index) {
    PartitionId id = new PartitionId(topic.id(), appends.get(index).partition());
    DataGroup group = dataGroup(index);
    try {
      return switch (appends.get(index).dedupToken().orElse(null)) {
        case IdDedupToken token ->
            group
                .queryLeader(
                    new LeaderQuery.FindEventIds(id, token.events(), 0, cluster.clock().millis()))
                .filter(ids -> !ids.duplicates().isEmpty())
                .map(CommandResult.class::cast);
        case SequenceDedupToken token ->
            group
                .queryLeader(new LeaderQuery.FindSequence(id, token.producer(), token.sequence()))
                .progress()
                .filter(progress -> !progress.mark().equals(token.before()))
                .map(SequenceExists::new);
        case null, default -> Optional.empty();
      };
    } catch (ServiceException leaderUnavailable) {
      return Optional.empty();
    }
  }

  private List<@Nullable CommandResult> sendAll() {
    long startNanos = System.nanoTime();
    for (int index = 0; index < pending.length; index++) {
      Optional<String> diskFullReason = dataGroup(index).diskFullReason();
      if (diskFullReason.isPresent()) {
        outcomes[index] = new NotAppended(Reason.DISK_FULL, diskFullReason.get());
        return Arrays.asList(outcomes);
      }
    }
    for (int index = 0; index < pending.length; index++) {
      pending[index] = accumulator(index).prepare(appends.get(index));
      if (pending[index].isDone()) {
        outcomes[index] = pending[index].await();
        return Arrays.asList(outcomes);
      }
    }
    long backoffNanos = INITIAL_BACKOFF_NANOS;
    while (sendAndAwait()) {
      LockSupport.parkNanos(Math.min(backoffNanos, deadlineNanos - System.nanoTime()));
      if (System.nanoTime() - deadlineNanos >= 0) {
        // An attempt after the deadline could only turn a definite rejection into an unknown
        // outcome.
        break;
      }
      backoffNanos = Math.min(2 * backoffNanos, MAX_BACKOFF_NANOS);
    }
    metrics.latencyNanos().addSince(startNanos);
    recordTraffic();
    return Arrays.asList(outcomes);
  }

  private void recordTraffic() {
    long events = 0;
    long bytes = 0;
    for (int index = 0; index < outcomes.length; index++) {
      CommandResult outcome =
          outcomes[index] instanceof CommandResult.IdsChecked ids
              ? ids.appended()
              : outcomes[index];
      if (outcome instanceof Appended
          && appends.get(index).payload()
              instanceof PartitionAppend.Events(var _, List<Event> appended, var _)) {
        events += appended.size();
        for (int i = 0; i < appended.size(); i++) {
          bytes += appended.get(i).sizeBytes();
        }
      }
    }
    if (events > 0) {
      metrics.traffic().add(topic.id(), events, bytes);
    }
  }

  private DataGroup dataGroup(int index) {
    return cluster.dataGroup(topic, appends.get(index).partition());
  }

  private Accumulator accumulator(int index) {
    return dataGroup(index).accumulator();
  }

  /**
   * Sends all outstanding appends concurrently and waits for their outcomes. Returns whether a
   * retry is needed and there is time for it.
   */
  private boolean sendAndAwait() {
    enqueuePending();
    boolean needsRetry = false;
    for (int index = 0; index < pending.length; index++) {
      if (outcomes[index] == null) {
        outcomes[index] = combineWithEarlier(index, pending[index].await());
        needsRetry |= shouldRetry(index);
      }
    }
    return needsRetry
        && System.nanoTime() - deadlineNanos < 0
        && !Thread.currentThread().isInterrupted();
  }

  /**
   * Enqueues the outstanding appends. Those for the same data group are enqueued together, so that
   * they go into the same proposal.
   */
  private void enqueuePending() {
    if (pending.length == 1) {
      prepareAttempt(0).enqueue(List.of(pending[0]));
      return;
    }
    Map<Accumulator, List<PendingAppend>> byGroup = new HashMap<>();
    for (int index = 0; index < pending.length; index++) {
      if (outcomes[index] == null || shouldRetry(index)) {
        byGroup.computeIfAbsent(prepareAttempt(index), _ -> new ArrayList<>()).add(pending[index]);
      }
    }
    byGroup.forEach(Accumulator::enqueue);
  }

  /**
   * Resets an append for the next attempt, and returns its accumulator. The accumulator is looked
   * up again because a split may have moved the partition to another data group.
   */
  private Accumulator prepareAttempt(int index) {
    Accumulator accumulator = accumulator(index);
    outcomes[index] = null;
    pending[index] = pending[index].forAccumulator(accumulator);
    return accumulator;
  }

  /**
   * Combines an outcome with those of earlier attempts. If an earlier attempt may have succeeded,
   * the append is never reported as definitely failed. An earlier rejection is preferred to a final
   * timeout in the queue, because it is more informative.
   */
  private CommandResult combineWithEarlier(int index, CommandResult outcome) {
    return switch (outcome) {
      case Appended _,
          SequenceExists _,
          Duplicate _,
          CommandResult.IdsChecked _,
          CommandResult.QueueOutcome _,
          CommandResult.TransactionOutcome _,
          CommandResult.Done _ ->
          outcome;
      case CommandResult.OverLimit _ ->
          unknownOutcomes[index] == null ? outcome : unknownOutcomes[index];
      case Unknown unknown -> {
        unknownOutcomes[index] = unknown;
        yield unknown;
      }
      case NotAppended reported -> {
        NotAppended rejection =
            reported.reason() == Reason.NO_LEADER ? orDiskFull(index, reported) : reported;
        NotAppended previous = previousRejections[index];
        previousRejections[index] =
            previous != null && rejection.reason() == Reason.TIMED_OUT ? previous : rejection;
        yield unknownOutcomes[index] != null && !coversEarlierAttempts(rejection.reason())
            ? unknownOutcomes[index]
            : previousRejections[index];
      }
    };
  }

  /**
   * Replaces a {@code NO_LEADER} rejection with {@code DISK_FULL} if the brokers are out of disk
   * space. That may be why there is no leader, and a retry would not help.
   */
  private NotAppended orDiskFull(int index, NotAppended rejection) {
    return dataGroup(index)
        .diskFullReason()
        .map(diskFullReason -> new NotAppended(Reason.DISK_FULL, diskFullReason))
        .orElse(rejection);
  }

  /**
   * Returns whether the error for this reason already reports that an earlier attempt may have
   * succeeded.
   */
  private static boolean coversEarlierAttempts(Reason reason) {
    return reason == Reason.SEQUENCE_TOO_OLD || reason == Reason.PRODUCER_EXPIRED;
  }

  private boolean shouldRetry(int index) {
    return switch (outcomes[index]) {
      case Appended _,
          SequenceExists _,
          Duplicate _,
          CommandResult.IdsChecked _,
          CommandResult.QueueOutcome _,
          CommandResult.TransactionOutcome _,
          CommandResult.OverLimit _,
          CommandResult.Done _ ->
          false;
      case Unknown unknown ->
          appends.get(index).dedupToken().orElse(null) instanceof SequenceDedupToken;
      case NotAppended notAppended ->
          switch (notAppended.reason()) {
            case NO_LEADER, TERM_CHANGED, IDS_NOT_CHECKED -> true;
            case NO_SUCH_PARTITION -> cluster.view().topic(topic.id()).isPresent();
            case OVERLOADED,
                DISK_FULL,
                TOO_LARGE,
                INVALID_BATCH,
                DOES_NOT_APPLY,
                TIMED_OUT,
                FAILED,
                SEQUENCE_TOO_OLD,
                PRODUCER_EXPIRED,
                STALE_PARTITION_COUNT,
                APPENDED_BEFORE,
                SEQUENCE_GAP,
                PRODUCER_FENCED,
                CLOSED ->
                false;
          };
    };
  }
}
