package io.ottla.service.queue;

import com.fasterxml.jackson.annotation.JsonValue;
import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.QueueQuery;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.DeliverySettings;
import io.ottla.state.metadata.Holds;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.QueueOrder;
import io.ottla.state.metadata.Topic;
import io.ottla.state.queue.DeliveryRules;
import io.ottla.state.queue.QueueCounts;
import io.ottla.state.queue.ThrottleStatus;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.function.UnaryOperator;

/** The operations that are specific to a queue's {@link DeliverySettings}, and holds. Stateless. */
public final class ThrottledQueues {
  public static final long MAX_HOLD_MS = 86_400_000;

  /** The end of a hold is rounded up to this, so that many holds share a metadata write. */
  private static final long HOLD_STEP_MS = 100;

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
            throw notInEffect("the limits are");
          }
        });
  }

  /**
   * Suspends the deliveries of the view's topics, and blocks until its available partitions have
   * stopped. The others stop when they return. If the view has all topics, the hold also covers
   * those that are added while it lasts.
   *
   * @param delayMs from 1 to {@link #MAX_HOLD_MS}. A longer hold stays in effect
   */
  public static void hold(ServedQueue queue, long delayMs) {
    requireLevel(queue.cluster().featureLevel(), "hold_ms requires");
    long nowMs = queue.cluster().clock().millis();
    long endMs = Math.ceilDiv(nowMs + delayMs, HOLD_STEP_MS) * HOLD_STEP_MS;
    List<String> topics =
        queue.hasAllPartitions()
            ? List.of(Holds.ALL_TOPICS)
            : queue.topics().stream().map(Topic::name).toList();
    changeHolds(queue, holds -> holds.plus(topics, endMs, nowMs));
    awaitHolds(queue, appliedEndMs -> appliedEndMs >= endMs);
  }

  /** Ends all holds, and blocks until the available partitions deliver again. */
  public static void endHold(ServedQueue queue) {
    if (!queue.queue().holds().equals(Holds.NONE)) {
      changeHolds(queue, _ -> Holds.NONE);
      awaitHolds(queue, appliedEndMs -> appliedEndMs == 0);
    }
  }

  private static void changeHolds(ServedQueue queue, UnaryOperator<Holds> change) {
    Queue before;
    do {
      before = queue.latest().queue();
    } while (!Queues.compareAndSet(
        queue.cluster(),
        Optional.of(before),
        Optional.of(before.with(change.apply(before.holds())))));
  }

  /** Waits until each available partition has applied a change of the holds, or a later one. */
  private static void awaitHolds(ServedQueue queue, LongPredicate includesChange) {
    LeaderRetry.run(
        queue.cluster(),
        () -> {
          ServedQueue latest = queue.latest();
          var statuses = latest.batchedQuery(new QueueQuery.DescribeThrottle());
          for (QueuePartition partition : latest.partitions()) {
            long endMs = latest.queue().holds().endMs(partition.topic().name());
            long appliedEndMs =
                statuses.apply(partition).map(ThrottleStatus::holdEndMs).orElse(endMs);
            if (appliedEndMs != endMs && !includesChange.test(appliedEndMs)) {
              throw notInEffect("the change of the hold is");
            }
          }
        });
  }

  private static ServiceException notInEffect(String subject) {
    String detail = subject + " stored, but not yet in effect in all partitions";
    return ServiceError.of(ErrorCode.NO_LEADER, detail).retrySoon().exception();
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
