package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.admin.ChangedJobs.Position;
import io.ottla.client.admin.ChangedJobs.UnreadableJobs;
import io.ottla.client.wire.Fields;
import java.util.List;

/**
 * The result of redriving or discarding dead letters. Immutable.
 *
 * @param count the number of jobs that were redriven or discarded
 * @param unfinished the selected jobs that a discard has left, because they are not dead letters
 * @param unreadable the jobs that a search for an id has skipped. Some of them may have the id too
 * @param json the JSON document that the server returned
 */
@Experimental
public record SettledJobs(
    long count, List<Position> unfinished, List<UnreadableJobs> unreadable, String json) {
  static SettledJobs of(Fields fields) {
    return new SettledJobs(
        fields.number("count"),
        fields.objects("unfinished", Position::of),
        fields.objects("unreadable", UnreadableJobs::of),
        fields.json());
  }
}
