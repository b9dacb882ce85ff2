package io.ottla.client.admin;

import io.ottla.client.wire.Fields;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The jobs that were cancelled or rescheduled. Immutable.
 *
 * @param jobs their positions
 * @param dueAt their new due time; null if they were cancelled
 * @param json the JSON document that the server returned
 */
public record ChangedJobs(List<Position> jobs, @Nullable Instant dueAt, String json) {

  /**
   * The position of a job. Immutable.
   *
   * @param topic the topic name
   * @param partition the partition number
   * @param offset the event's offset
   */
  public record Position(String topic, int partition, long offset) {
    static Position of(Fields fields) {
      return new Position(
          fields.text("topic"), fields.integer("partition"), fields.number("offset"));
    }
  }

  static ChangedJobs of(Fields fields) {
    return new ChangedJobs(
        fields.objects("jobs", Position::of), fields.optionalInstant("due_at"), fields.json());
  }
}
