package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The jobs that were cancelled or rescheduled. Immutable.
 *
 * @param jobs their positions
 * @param dueAt their new due time; null if they were cancelled
 * @param unreadable the jobs that a search for an id has skipped. Some of them may have the id too
 * @param json the JSON document that the server returned
 */
@Experimental
public record ChangedJobs(
    List<Position> jobs, @Nullable Instant dueAt, List<UnreadableJobs> unreadable, String json) {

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

  /**
   * The jobs of one partition whose events could not be read. Immutable.
   *
   * @param topic the topic name
   * @param partition the partition number
   * @param firstOffset the offset of the first job
   * @param lastOffset the offset of the last job
   * @param count the number of jobs
   */
  public record UnreadableJobs(
      String topic, int partition, long firstOffset, long lastOffset, long count) {
    static UnreadableJobs of(Fields fields) {
      return new UnreadableJobs(
          fields.text("topic"),
          fields.integer("partition"),
          fields.number("first_offset"),
          fields.number("last_offset"),
          fields.number("count"));
    }
  }

  static ChangedJobs of(Fields fields) {
    return new ChangedJobs(
        fields.require("jobs").objects("jobs", Position::of),
        fields.optionalInstant("due_at"),
        fields.objects("unreadable", UnreadableJobs::of),
        fields.json());
  }
}
