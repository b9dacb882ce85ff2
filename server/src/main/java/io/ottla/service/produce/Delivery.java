package io.ottla.service.produce;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.append.Accumulator;
import io.ottla.cluster.append.Event;
import io.ottla.cluster.append.PartitionAppend;
import io.ottla.cluster.append.PendingAppend;
import io.ottla.service.produce.ProduceEvents.ProduceCounts;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.CommandResult.Appended;
import io.ottla.state.partition.CommandResult.Duplicate;
import io.ottla.state.partition.CommandResult.NotAppended;
import io.ottla.state.partition.CommandResult.Reason;
import io.ottla.state.partition.CommandResult.SequenceExists;
import io.ottla.state.partition.CommandResult.Unknown;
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
 * Delivers shares of one topic to their data groups until each share is settled or the time is
 * over. A share that was certainly not appended is sent again if its partition lacks a leader or
 * does not exist yet. A share that may have been appended is sent again only if it has a producer's
 * claim, which makes a retry safe. Used once, by the request's thread.
 */
final class Delivery {
  private static final long FIRST_PAUSE_NANOS = 2_000_000;
  private static final long LONGEST_PAUSE_NANOS = 50_000_000;

  private final ServingCluster cluster;
  private final Topic topic;
  private final List<PartitionAppend> shares;
  private final long deadlineNanos;
  private final ProduceCounts counts;

  /** The pending appends. Element k belongs to share k. */
  private final PendingAppend[] pending;

  /** The latest outcomes. Element k is null while share k is under way or was never sent. */
  private final @Nullable CommandResult[] outcomes;

  private final @Nullable NotAppended[] refusedBefore;

  /**
   * The latest uncertain outcomes. Element k stays set once an attempt may have appended share k,
   * whatever the outcomes of later attempts are.
   */
  private final @Nullable Unknown[] perhapsBefore;

  /**
   * @param shares at least one, each for a different partition
   */
  Delivery(
      ServingCluster cluster,
      Topic topic,
      List<PartitionAppend> shares,
      long deadlineNanos,
      ProduceCounts counts) {
    this.cluster = cluster;
    this.topic = topic;
    this.shares = shares;
    this.deadlineNanos = deadlineNanos;
    this.counts = counts;
    this.pending = new PendingAppend[shares.size()];
    this.outcomes = new CommandResult[shares.size()];
    this.refusedBefore = new NotAppended[shares.size()];
    this.perhapsBefore = new Unknown[shares.size()];
  }

  /**
   * Delivers the shares and returns their outcomes, in the order of the shares. If a share is too
   * large, or there is no room for it, nothing is sent. The element of that share then says so, and
   * the other elements are null.
   */
  List<@Nullable CommandResult> deliver() {
    long startNanos = System.nanoTime();
    int delayedRuns = 0;
    for (int k = 0; k < pending.length; k++) {
      Optional<String> shortage = dataGroup(k).diskFullReason();
      if (shortage.isPresent()) {
        outcomes[k] = new NotAppended(Reason.DISK_FULL, shortage.get());
        return Arrays.asList(outcomes);
      }
      int more = shares.get(k).delays().size();
      delayedRuns += more;
      if (more > 0 && !hasRoomForDelays(k, more, delayedRuns)) {
        outcomes[k] = new NotAppended(Reason.TOO_MANY_DELAYED, "too many events are delayed");
        return Arrays.asList(outcomes);
      }
    }
    for (int k = 0; k < pending.length; k++) {
      pending[k] = accumulator(k).prepare(shares.get(k));
      if (pending[k].isDone()) {
        outcomes[k] = pending[k].await();
        return Arrays.asList(outcomes);
      }
    }
    long pauseNanos = FIRST_PAUSE_NANOS;
    while (sendAndAwait()) {
      LockSupport.parkNanos(Math.min(pauseNanos, deadlineNanos - System.nanoTime()));
      if (System.nanoTime() - deadlineNanos >= 0) {
        break; // an attempt without time could only turn a certain refusal into an unknown outcome
      }
      pauseNanos = Math.min(2 * pauseNanos, LONGEST_PAUSE_NANOS);
    }
    counts.nanos().addSince(startNanos);
    countAppended();
    return Arrays.asList(outcomes);
  }

  /** Without a leader, only the memory is checked. It is the bound that protects the process. */
  private boolean hasRoomForDelays(int k, int ofShare, int ofRequest) {
    return cluster.hasMemoryForDelays(ofRequest)
        && dataGroup(k)
            .localLeader()
            .map(
                led ->
                    led.queues()
                        .hasCapacityForDelays(topic.id(), shares.get(k).partition(), ofShare))
            .orElse(true);
  }

  private void countAppended() {
    long events = 0;
    long bytes = 0;
    for (int k = 0; k < outcomes.length; k++) {
      CommandResult outcome =
          outcomes[k] instanceof CommandResult.IdsChecked ids ? ids.appended() : outcomes[k];
      if (outcome instanceof Appended
          && shares.get(k).payload()
              instanceof PartitionAppend.Events(var _, List<Event> appended, var _)) {
        events += appended.size();
        for (int i = 0; i < appended.size(); i++) {
          bytes += appended.get(i).sizeBytes();
        }
      }
    }
    if (events > 0) {
      counts.traffic().add(topic.id(), events, bytes);
    }
  }

  private DataGroup dataGroup(int k) {
    return cluster.dataGroup(topic, shares.get(k).partition());
  }

  private Accumulator accumulator(int k) {
    return dataGroup(k).accumulator();
  }

  /**
   * Sends the shares that are due, all at once, and waits for their outcomes. Returns whether some
   * are to be sent again, and there is time left.
   */
  private boolean sendAndAwait() {
    send();
    boolean again = false;
    for (int k = 0; k < pending.length; k++) {
      if (outcomes[k] == null) {
        outcomes[k] = combineWithEarlier(k, pending[k].await());
        again |= isToSend(k);
      }
    }
    return again && System.nanoTime() < deadlineNanos && !Thread.currentThread().isInterrupted();
  }

  /**
   * Queues the shares that are due. The shares of one data group are queued together, so that they
   * go in the same round.
   */
  private void send() {
    if (pending.length == 1) {
      aim(0).enqueue(List.of(pending[0]));
      return;
    }
    Map<Accumulator, List<PendingAppend>> byGroup = new HashMap<>();
    for (int k = 0; k < pending.length; k++) {
      if (outcomes[k] == null || isToSend(k)) {
        byGroup.computeIfAbsent(aim(k), _ -> new ArrayList<>()).add(pending[k]);
      }
    }
    byGroup.forEach(Accumulator::enqueue);
  }

  /**
   * Makes a share ready for the next attempt, and returns where it goes. A split may have given its
   * partition to another group.
   */
  private Accumulator aim(int k) {
    Accumulator now = accumulator(k);
    outcomes[k] = null;
    pending[k] = pending[k].forAccumulator(now);
    return now;
  }

  /**
   * Returns the outcome in view of earlier attempts. A share that an earlier attempt may have
   * appended is never reported as certainly not appended. Keeps an earlier refusal, since it
   * explains more than the final time-out in the queue.
   */
  private CommandResult combineWithEarlier(int k, CommandResult outcome) {
    return switch (outcome) {
      case Appended _,
          SequenceExists _,
          Duplicate _,
          CommandResult.IdsChecked _,
          CommandResult.QueueOutcome _,
          CommandResult.TransactionOutcome _,
          CommandResult.Done _ ->
          outcome;
      case Unknown unknown -> {
        perhapsBefore[k] = unknown;
        yield unknown;
      }
      case NotAppended said -> {
        NotAppended refused = said.reason() == Reason.NO_LEADER ? orDiskFull(k, said) : said;
        NotAppended before = refusedBefore[k];
        refusedBefore[k] =
            before != null && refused.reason() == Reason.TIMED_OUT ? before : refused;
        yield perhapsBefore[k] != null && !saysWhatWasBefore(refused.reason())
            ? perhapsBefore[k]
            : refusedBefore[k];
      }
    };
  }

  /**
   * Replaces the refusal by {@code DISK_FULL} if the brokers have no disk space. The leader may be
   * missing for that reason, and the share need not be sent again.
   */
  private NotAppended orDiskFull(int k, NotAppended refused) {
    return dataGroup(k)
        .diskFullReason()
        .map(shortage -> new NotAppended(Reason.DISK_FULL, shortage))
        .orElse(refused);
  }

  private static boolean saysWhatWasBefore(Reason reason) {
    return reason == Reason.SEQUENCE_TOO_OLD || reason == Reason.PRODUCER_EXPIRED;
  }

  private boolean isToSend(int k) {
    return switch (outcomes[k]) {
      case Appended _,
          SequenceExists _,
          Duplicate _,
          CommandResult.IdsChecked _,
          CommandResult.QueueOutcome _,
          CommandResult.TransactionOutcome _,
          CommandResult.Done _ ->
          false;
      case Unknown unknown -> shares.get(k).dedupToken().orElse(null) instanceof SequenceDedupToken;
      case NotAppended notAppended ->
          switch (notAppended.reason()) {
            case NO_LEADER, TERM_CHANGED -> true;
            case NO_SUCH_PARTITION -> cluster.view().topic(topic.id()).isPresent();
            case OVERLOADED,
                TOO_MANY_PRODUCERS,
                TOO_MANY_DELAYED,
                DISK_FULL,
                TOO_LARGE,
                INVALID_BATCH,
                DOES_NOT_APPLY,
                TIMED_OUT,
                FAILED,
                SEQUENCE_TOO_OLD,
                PRODUCER_EXPIRED,
                APPENDED_BEFORE,
                SEQUENCE_GAP,
                PRODUCER_FENCED,
                CLOSED ->
                false;
          };
    };
  }
}
