package io.ottla.service.queue;

import com.fasterxml.jackson.annotation.JsonValue;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.QueueQuery;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.metadata.DeliverySettings;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.QueueOrder;
import io.ottla.state.queue.DeliveryRules;
import io.ottla.state.queue.QueueCounts;
import io.ottla.state.queue.ThrottleCommand;
import io.ottla.state.queue.ThrottleStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;

/** The operations that are specific to a queue's {@link DeliverySettings}, and holds. Stateless. */
public final class ThrottledQueues {
  public static final long MAX_HOLD_MS = 86_400_000;

  /** The stored end of a hold is rounded up to this, so that many holds share a metadata write. */
  private static final long STORED_HOLD_STEP_MS = 1000;

  private ThrottledQueues() {}

  /** What keeps due jobs waiting. */
  public enum Cause {
    HOLD,
    MAX_IN_FLIGHT,
    RATE_LIMIT;

    /** Returns the name used in the HTTP API. */
    @JsonValue
    public String publicName() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * Why a queue is throttled.
   *
   * @param until the end of a hold
   */
  public record Throttling(Cause cause, Optional<Instant> until) {}

  /**
   * Checks the settings in the new definition of a queue, and returns the definition to store. The
   * priority of a topic that was removed goes with it.
   */
  public static Queue validate(Optional<Queue> before, Queue after, int featureLevel) {
    DeliverySettings settings = after.settings().delivery();
    if (!settings.equals(DeliverySettings.NONE)) {
      requireLevel(featureLevel, "rate_limit, max_in_flight, priorities and fair require");
    }
    if (settings.fair() && after.settings().order() != QueueOrder.NONE) {
      throw ServiceException.invalid(
          "fair", "fair needs a queue without order. With order by key, keys already take turns");
    }
    if (settings.maxPerKey() > 0 && !settings.fair()) {
      throw ServiceException.invalid("max_per_key", "max_per_key needs \"fair\":true");
    }
    for (String topic : settings.priorities().keySet()) {
      if (!after.consumes(topic) && before.filter(old -> old.consumes(topic)).isEmpty()) {
        throw ServiceException.invalid(
            "priorities",
            "priorities names "
                + ServiceError.abbreviate(topic)
                + ", which is not among the topics");
      }
    }
    return after.with(after.settings().withDelivery(settings.forTopics(after.topics())));
  }

  private static void requireLevel(int featureLevel, String subject) {
    if (featureLevel < FeatureLevel.V2_0) {
      throw new ServiceException(
          ErrorCode.INVALID_FEATURE_LEVEL, subject + " feature level 2: run ottla feature upgrade");
    }
  }

  /** Blocks for a few seconds at most, until every partition applies the queue's latest limits. */
  static void awaitRules(ServedQueue queue) {
    LeaderRetry.run(
        queue.cluster(),
        () -> {
          ServedQueue latest = queue.refresh().orElse(queue);
          DeliveryRules rules = latest.queue().settings().delivery().rules();
          if (!latest.queryAll(new QueueQuery.DescribeThrottle()).stream()
              .allMatch(status -> status.rules().equals(rules))) {
            String detail = "the limits are stored, but not yet in effect in all partitions";
            throw ServiceError.of(ErrorCode.NO_LEADER, detail).retrySoon().exception();
          }
        });
  }

  /**
   * Suspends the deliveries of the view's topics, and blocks until that is committed. If the view
   * has all topics, the hold also covers the partitions and topics that are added while it lasts.
   *
   * @param delayMs from 1 to {@link #MAX_HOLD_MS}. A longer hold stays in effect
   */
  public static void hold(ServedQueue queue, long delayMs) {
    requireLevel(queue.cluster().featureLevel(), "hold_ms requires");
    long endMs = queue.cluster().clock().wallMs() + delayMs;
    long storedEndMs = Math.ceilDiv(endMs, STORED_HOLD_STEP_MS) * STORED_HOLD_STEP_MS;
    ServedQueue latest =
        queue.hasAllPartitions()
            ? storeHold(queue, heldUntilMs -> Math.max(heldUntilMs, storedEndMs))
            : queue;
    submitToAll(latest, latest.awaitReady().partitions(), new ThrottleCommand.Hold(delayMs));
  }

  /**
   * Changes {@link Queue#heldUntilMs}, and returns a view with every partition that may have been
   * opened with an earlier value.
   */
  private static ServedQueue storeHold(ServedQueue queue, LongUnaryOperator change) {
    while (true) {
      Queue before = queue.latest().queue();
      Queue after = before.withHeldUntilMs(change.applyAsLong(before.heldUntilMs()));
      if (Queues.compareAndSet(queue.cluster(), Optional.of(before), Optional.of(after))) {
        return queue.latest();
      }
    }
  }

  /** Ends any hold, and blocks until that is committed. */
  public static void endHold(ServedQueue served) {
    if (served.cluster().featureLevel() >= FeatureLevel.V2_0) {
      ServedQueue queue =
          served.queue().heldUntilMs() == 0 ? served : storeHold(served, _ -> 0).awaitReady();
      var statuses = queue.batchedQuery(new QueueQuery.DescribeThrottle());
      List<QueuePartition> held =
          queue.partitions().stream()
              .filter(
                  each -> statuses.apply(each).filter(status -> status.heldForMs() > 0).isPresent())
              .toList();
      submitToAll(queue, held, new ThrottleCommand.Hold(0));
    }
  }

  private static void submitToAll(
      ServedQueue queue, List<QueuePartition> partitions, ThrottleCommand command) {
    Map<Integer, List<DataCommand>> byGroup = new TreeMap<>();
    for (QueuePartition partition : partitions) {
      byGroup
          .computeIfAbsent(partition.group().number(), _ -> new ArrayList<>())
          .add(new DataCommand.OfQueue(partition.key(), command));
    }
    byGroup.forEach((group, commands) ->
        LeaderRetry.run(
            queue.cluster(),
            () -> {
              CommandResult result =
                  queue.cluster().dataGroup(group).accumulator().submitAndAwait(commands);
              if (!result.equals(CommandResult.DONE)) {
                throw DataGroup.commandFailed(
                        ErrorCode.NO_LEADER, "a partition of the queue is unavailable", result)
                    .exception();
              }
            }));
  }

  /**
   * Gives the turn to a partition with due jobs, if it is free. A take that does not wait thus
   * finds a job that the limits allow, as it does in other queues. Blocks.
   */
  static void passTurn(ServedQueue queue) {
    if (queue.queue().settings().delivery().takesTurns() && !queue.queue().settings().paused()) {
      var _ = new TurnPasser().settle(ServedQueue.of(queue.cluster(), queue.queue(), _ -> true));
    }
  }

  /** Like {@link #passTurn}, if a job that was just published may outrank those of the holder. */
  static void passTurnToHighest(ServedQueue queue) {
    if (!queue.queue().settings().delivery().priorities().isEmpty()) {
      passTurn(queue);
    }
  }

  /**
   * Returns why a queue's due jobs wait, if it is for a limit. Fails if a partition has no leader.
   */
  public static Optional<Throttling> describe(ServedQueue queue, QueueCounts counts) {
    if (counts.available() == 0 || queue.cluster().featureLevel() < FeatureLevel.V2_0) {
      return Optional.empty();
    }
    List<ThrottleStatus> statuses = queue.queryAll(new QueueQuery.DescribeThrottle());
    long heldForMs = statuses.stream().mapToLong(ThrottleStatus::heldForMs).max().orElse(0);
    if (heldForMs > 0) {
      return Optional.of(
          new Throttling(
              Cause.HOLD,
              Optional.of(Instant.ofEpochMilli(queue.cluster().clock().wallMs() + heldForMs))));
    }
    int maxInFlight = queue.queue().settings().delivery().maxInFlight();
    if (maxInFlight > 0
        && statuses.stream().mapToLong(ThrottleStatus::inFlight).sum() >= maxInFlight) {
      return Optional.of(new Throttling(Cause.MAX_IN_FLIGHT, Optional.empty()));
    }
    return statuses.stream()
        .max(Comparator.comparingLong(ThrottleStatus::heldTurn))
        .filter(ThrottleStatus::isAtRateLimit)
        .map(_ -> new Throttling(Cause.RATE_LIMIT, Optional.empty()));
  }
}
