package io.ottla.client.admin;

import io.ottla.client.Experimental;

/**
 * The result of resending events through a webhook. Immutable.
 *
 * @param count the number of events that were queued again
 * @param pending the number of selected events that had not finished, and are sent anyway
 */
@Experimental
public record ResentEvents(long count, long pending) {
  /** {@return this result as a JSON document} */
  public String json() {
    return "{\"count\":" + count + ",\"pending\":" + pending + "}";
  }
}
