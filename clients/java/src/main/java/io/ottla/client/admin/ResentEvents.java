package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;

/**
 * The result of resending events through a queue or webhook. Immutable.
 *
 * @param count the number of events that were queued again, or would be in a dry run
 * @param pending the number of selected events that had not finished, and are delivered anyway
 * @param cancelled the number of events that were left out, because their jobs were cancelled
 * @param maybeCancelled the number of events that were left out, because the queue no longer knows
 *     whether they were cancelled; see {@link ResendSelector#withForce}
 */
@Experimental
public record ResentEvents(long count, long pending, long cancelled, long maybeCancelled) {
  ResentEvents plus(Fields page) {
    return new ResentEvents(
        count + page.number("count"),
        pending + page.number("pending"),
        cancelled + page.count("cancelled"),
        maybeCancelled + page.count("maybe_cancelled"));
  }

  /** {@return this result as a JSON document} */
  public String json() {
    return "{\"count\":%s,\"pending\":%s,\"cancelled\":%s,\"maybe_cancelled\":%s}"
        .formatted(count, pending, cancelled, maybeCancelled);
  }
}
