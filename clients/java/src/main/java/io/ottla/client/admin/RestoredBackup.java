package io.ottla.client.admin;

import io.ottla.client.wire.Fields;
import java.util.List;
import java.util.Objects;

/**
 * The result of a restore. Immutable.
 *
 * @param cluster the name of the target cluster
 * @param topics the names of the restored topics
 * @param groups the number of consumer groups whose committed offsets were restored
 * @param skippedTopics the topics skipped because they were deleted during the backup
 * @param continuedQueues the existing queues and webhooks that skip the restored events, except
 *     those that are not due yet
 * @param replayedQueues the existing queues and webhooks that deliver all restored events
 * @param missingQueues the queues and webhooks that existed at the time of the backup, but do not
 *     exist in the cluster
 * @param scheduledEvents the number of restored events that are not due yet. Queues deliver them at
 *     their original due times, even if they were cancelled or rescheduled
 * @param json the JSON returned by the server
 */
public record RestoredBackup(
    String cluster,
    List<String> topics,
    long groups,
    List<String> skippedTopics,
    List<String> continuedQueues,
    List<String> replayedQueues,
    List<String> missingQueues,
    long scheduledEvents,
    String json) {

  static RestoredBackup of(Fields fields) {
    return new RestoredBackup(
        fields.text("cluster"),
        fields.texts("topics"),
        fields.number("groups"),
        fields.texts("left_out"),
        fields.texts("continued_queues"),
        fields.texts("replayed_queues"),
        fields.texts("missing_queues"),
        Objects.requireNonNullElse(fields.optionalNumber("scheduled_events"), 0L),
        fields.json());
  }
}
