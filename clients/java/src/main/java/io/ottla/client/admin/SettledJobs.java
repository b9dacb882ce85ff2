package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.admin.ChangedJobs.Position;
import io.ottla.client.admin.ChangedJobs.UnreadableJobs;
import java.util.List;

/**
 * The result of redriving or discarding dead letters. Immutable.
 *
 * @param count the number of jobs that were redriven or discarded
 * @param filtered how many of the redriven jobs the queue's filter removes without running them
 * @param unfinished the selected jobs that a discard has left, because they are not dead letters
 * @param unreadable the jobs whose events could not be read. Some of them may match too
 * @param json the JSON document that the server returned, or only the totals if there were several
 */
@Experimental
public record SettledJobs(
    long count,
    long filtered,
    List<Position> unfinished,
    List<UnreadableJobs> unreadable,
    String json) {
  static SettledJobs of(JobPages pages) {
    return new SettledJobs(
        pages.sum("count"),
        pages.sum("filtered"),
        pages.objects("unfinished", Position::of),
        pages.objects("unreadable", UnreadableJobs::of),
        pages.json());
  }
}
