package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Selects the events that a queue or webhook delivers again: one event, or a range of timestamps.
 * The other methods narrow a range, and the server rejects them for one event. Immutable.
 */
@Experimental
public final class ResendSelector {
  private static final int PAGE_SIZE = 1000;

  private final Settings fields;

  private ResendSelector(Settings fields) {
    this.fields = fields;
  }

  /**
   * {@return a selector of one event, even if its job was cancelled}
   *
   * @param topic the event's topic; may be null if the queue has only one
   * @param partition the event's partition
   * @param offset the event's offset
   */
  public static ResendSelector event(@Nullable String topic, int partition, long offset) {
    return new ResendSelector(
        Settings.NONE.with("topic", topic).with("partition", partition).with("offset", offset));
  }

  /**
   * {@return a selector of the events in a time range, except those of cancelled jobs}
   *
   * @param topic one of the queue's topics; null for all
   * @param since the lowest event timestamp, inclusive
   * @param until the end of the timestamps, exclusive; null for no limit
   */
  public static ResendSelector range(
      @Nullable String topic, Instant since, @Nullable Instant until) {
    return new ResendSelector(
        Settings.NONE
            .with("limit", PAGE_SIZE)
            .with("topic", topic)
            .with("since", since.toEpochMilli())
            .with("until", until == null ? null : until.toEpochMilli()));
  }

  /**
   * {@return a copy that selects only the matches of a filter}
   *
   * @param filter applies in addition to the queue's filter
   */
  public ResendSelector withFilter(String filter) {
    return new ResendSelector(fields.with("filter", Objects.requireNonNull(filter)));
  }

  /**
   * {@return a copy that selects only the events that an earlier filter of the queue has skipped}
   *
   * @param earlierFilter the filter that was replaced
   */
  public ResendSelector withExceptFilter(String earlierFilter) {
    return new ResendSelector(fields.with("except_filter", Objects.requireNonNull(earlierFilter)));
  }

  /** {@return a copy that also selects the events whose cancellation may have been forgotten} */
  public ResendSelector withForce() {
    return new ResendSelector(fields.with("force", true));
  }

  /**
   * Sends a request for each page. Only later pages wait for space, which the delivery of the
   * earlier ones frees.
   *
   * @param kind {@code queue} or {@code webhook}
   */
  ResentEvents send(ClusterClient client, String kind, String name, boolean isDryRun) {
    var total = new ResentEvents(0, 0, 0, 0);
    String cursor = null;
    do {
      Settings body = fields.with("dry_run", isDryRun ? true : null).with("cursor", cursor);
      Request request = body.addTo(Request.post(kind, name, "resend"));
      Fields page = cursor == null ? client.send(request) : client.sendUntilQueued(request);
      total = total.plus(page);
      cursor = page.optionalText("next_cursor");
    } while (cursor != null);
    return total;
  }
}
