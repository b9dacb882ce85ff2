package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.consumer.ConsumerRecord;
import io.ottla.client.wire.Fields;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An event as one queue sees it. Immutable.
 *
 * @param event the event
 * @param state one of the states of {@link Jobs#list}, or {@code cancelled} or {@code finished}
 * @param outcome how a finished or cancelled job has left the queue: {@code succeeded}, {@code
 *     cancelled}, {@code discarded}, {@code filtered} or {@code unknown}; otherwise null
 * @param deliveries the number of attempts so far; null if the queue has not recorded it for a
 *     finished job
 * @param dueAt the current due time of a waiting job; otherwise null
 * @param leaseExpiresAt when the lease of a job in flight ends; otherwise null
 * @param lastError the reason for the last failure; null if none is known
 * @param history what has happened to the job, oldest first; empty in a listing
 * @param json the JSON document that the server returned
 */
@Experimental
public record JobDescription(
    ConsumerRecord event,
    String state,
    @Nullable String outcome,
    @Nullable Long deliveries,
    @Nullable Instant dueAt,
    @Nullable Instant leaseExpiresAt,
    @Nullable String lastError,
    List<HistoryEntry> history,
    String json) {

  /**
   * A change of a job. Immutable.
   *
   * @param at when it happened
   * @param type {@code failed}, {@code dead_lettered}, {@code postponed}, {@code rescheduled},
   *     {@code cancelled}, {@code redriven} or {@code accepted}
   * @param delivery the attempt number at that time
   * @param reason the worker's reason, or null
   */
  public record HistoryEntry(Instant at, String type, int delivery, @Nullable String reason) {
    static HistoryEntry of(Fields fields) {
      return new HistoryEntry(
          fields.instant("at"),
          fields.text("type"),
          fields.integer("delivery"),
          fields.optionalText("reason"));
    }
  }

  static JobDescription of(ConsumerRecord event, Fields fields) {
    return new JobDescription(
        event,
        fields.text("state"),
        fields.optionalText("outcome"),
        fields.optionalNumber("delivery"),
        fields.optionalInstant("due_at"),
        fields.optionalInstant("lease_expires_at"),
        fields.optionalText("last_error"),
        fields.objects("history", HistoryEntry::of),
        new String(Objects.requireNonNull(event.json()), StandardCharsets.UTF_8));
  }
}
