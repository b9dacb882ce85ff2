package io.ottla.state.queue;

/**
 * What one partition contributes to the choice of the next {@link Turn}. Immutable.
 *
 * @param turn the latest that the partition knows of
 * @param heldTurn the number of the latest turn that it has begun, or 0
 * @param isTurnOver whether that has had its time, and a delivery
 * @param deliveries how many it has made in that turn
 * @param untilDeliveryNanos the time until the rate allows the next delivery; negative if late
 * @param inFlight the partition's jobs under unexpired leases
 * @param inFlightElsewhere what the holder assumes for the other partitions
 * @param untilDueMs the time until a job is due, whatever the limits; zero or negative if one is
 * @param canDeliver whether a take could get a job now
 * @param isWaitedFor whether a worker has just asked for one of its due jobs in vain
 * @param holdEndMs identifies the latest {@link ThrottleCommand.Hold}
 * @param heldForMs the remainder of that hold, or 0
 */
public record ThrottleStatus(
    DeliveryRules rules,
    Turn turn,
    long heldTurn,
    boolean isTurnOver,
    long deliveries,
    long untilDeliveryNanos,
    long inFlight,
    long inFlightElsewhere,
    long untilDueMs,
    boolean canDeliver,
    boolean isWaitedFor,
    long holdEndMs,
    long heldForMs) {
  /** Returns whether the partition has begun a turn, and not ended it. */
  public boolean isHolder() {
    return heldTurn > 0 && heldTurn == turn.number();
  }

  /** Returns whether the partition could use a turn now. */
  public boolean hasDueJob() {
    return untilDueMs <= 0 && heldForMs == 0;
  }

  /** Returns whether the deliveries of the partition's latest turn have used the rate up to now. */
  public boolean isAtRateLimit() {
    return rules.rateJobs() > 0 && untilDeliveryNanos > -rules.toleranceNanos();
  }
}
