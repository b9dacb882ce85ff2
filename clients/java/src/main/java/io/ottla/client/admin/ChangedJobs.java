package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The jobs that were cancelled or rescheduled. Immutable.
 *
 * @param count their number, or the number that a dry run would change
 * @param skipped the number of selected jobs whose state did not allow the change
 * @param jobs their positions; empty after a dry run
 * @param dueAt their new due time; null if they were cancelled
 * @param unreadable the jobs whose events could not be read. Some of them may match too
 * @param json the JSON document that the server returned, or only the totals if there were several
 */
@Experimental
public record ChangedJobs(
    long count,
    long skipped,
    List<Position> jobs,
    @Nullable Instant dueAt,
    List<UnreadableJobs> unreadable,
    String json) {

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

  static ChangedJobs of(JobPages pages) {
    return new ChangedJobs(
        pages.sum("count"),
        pages.sum("skipped"),
        pages.objects("jobs", Position::of),
        pages.pages().get(0).optionalInstant("due_at"),
        pages.objects("unreadable", UnreadableJobs::of),
        pages.json());
  }
}
