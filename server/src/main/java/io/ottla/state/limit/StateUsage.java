package io.ottla.state.limit;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;

/**
 * The usage of one kind of state in one Raft group, in the kind's unit. Immutable.
 *
 * @param used may exceed the limit after the limit was lowered
 * @param largestHolders at most {@value #MAX_HOLDERS}, the largest first
 */
public record StateUsage(
    @JsonProperty("kind") StateKind kind,
    @JsonProperty("used") long used,
    @JsonProperty("limit") long limit,
    @JsonProperty("largest_holders") List<Holder> largestHolders) {
  /** The maximum number of holders that are listed. */
  public static final int MAX_HOLDERS = 5;

  /** The usage of one holder; see {@link StateKind.HolderType}. */
  public record Holder(@JsonProperty("name") String name, @JsonProperty("used") long used) {}

  public StateUsage {
    largestHolders = List.copyOf(largestHolders);
  }

  /**
   * Returns whether more than half of the limit is used, so that idle state should expire early.
   */
  public boolean exceedsHalf() {
    return used > limit / 2;
  }

  /**
   * Returns the names of the largest holders that are at or near the end of their share.
   *
   * @param itemSize the amount by which a holder grows at a time
   */
  public List<String> holdersAtLimit(long itemSize) {
    return largestHolders.stream()
        .filter(
            holder -> FairShare.isNearlyExhausted(holder.used() + itemSize, used + itemSize, limit))
        .map(Holder::name)
        .toList();
  }

  /**
   * Sums the heap that each replica of a data group needs. Replicas in one process share the
   * outbox.
   */
  public static long bytesPerReplica(List<StateUsage> usages) {
    return usages.stream()
        .filter(usage -> usage.kind != StateKind.TRANSACTION_OUTBOX)
        .mapToLong(StateUsage::used)
        .sum();
  }
}
