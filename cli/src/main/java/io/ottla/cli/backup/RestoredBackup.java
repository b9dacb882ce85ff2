package io.ottla.cli.backup;

import io.ottla.client.admin.Plan;
import io.ottla.client.wire.Fields;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a restore. The lists and counts apply only to a restore of topics. Immutable.
 *
 * @param cluster the name of the target cluster
 * @param time the time of the restore point
 * @param undoAt the time to which another rewind undoes this one, or null
 * @param lost the events that any restore with {@code accept_loss} has left out, and those that
 *     restored topics are known to have had after the restore point
 * @param lostEvents an upper bound on the events that the topics lack, or null if it is unknown
 * @param lostJobs the same for the jobs of their queues
 * @param topics the names of the restored topics
 * @param groups the number of consumer groups whose committed offsets were restored
 * @param restoredQueues the queues and webhooks whose progress was restored
 * @param continuedQueues those for which the restore point has no progress. They skip the restored
 *     events, except those that are not due yet
 * @param replayedQueues the existing queues and webhooks that deliver all restored events
 * @param missingQueues the queues and webhooks that existed at the time of the backup, but do not
 *     exist in the cluster
 * @param scheduledEvents the number of restored events that are not due yet, or 0 if the progress
 *     of all queues was restored. Other queues deliver them at their original due times, even if
 *     they were cancelled or rescheduled
 * @param plan what a restore of topics leaves out, or null
 * @param json the JSON returned by the server
 */
record RestoredBackup(
    String cluster,
    Instant time,
    @Nullable String undoAt,
    List<EventRange> lost,
    @Nullable Long lostEvents,
    @Nullable Long lostJobs,
    List<String> topics,
    long groups,
    List<String> restoredQueues,
    List<String> continuedQueues,
    List<String> replayedQueues,
    List<String> missingQueues,
    long scheduledEvents,
    @Nullable Plan plan,
    String json) {

  static RestoredBackup of(Fields fields) {
    return new RestoredBackup(
        fields.text("cluster"),
        fields.instant("time"),
        fields.optionalText("undo_at"),
        fields.objects("lost", EventRange::of),
        fields.optionalNumber("lost_events"),
        fields.optionalNumber("lost_jobs"),
        fields.texts("topics"),
        fields.count("groups"),
        fields.texts("restored_queues"),
        fields.texts("continued_queues"),
        fields.texts("replayed_queues"),
        fields.texts("missing_queues"),
        fields.count("scheduled_events"),
        fields.has("plan") ? Plan.in(fields.members()) : null,
        fields.json());
  }
}
