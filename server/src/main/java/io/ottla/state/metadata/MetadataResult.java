package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.state.limit.LimitExceeded;
import java.util.List;

/** The result of a {@link MetadataCommand}. Immutable. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
public sealed interface MetadataResult {
  /**
   * The cluster is initialized.
   *
   * @param identity the stored identity; if it differs from the caller's, this metadata group
   *     belongs to another cluster
   */
  @JsonTypeName("initialized")
  record Initialized(ClusterIdentity identity) implements MetadataResult {}

  /**
   * The topic exists as requested, created by this command or by an earlier one with the same id.
   */
  @JsonTypeName("topic_created")
  record TopicCreated(Topic topic) implements MetadataResult {}

  /** The topic was altered; {@code topic} is its new state. */
  @JsonTypeName("topic_altered")
  record TopicAltered(Topic topic) implements MetadataResult {}

  /** The topic was deleted; {@code topic} is its last state. */
  @JsonTypeName("topic_deleted")
  record TopicDeleted(Topic topic) implements MetadataResult {}

  /** Rejected: another topic has the same name or, due to a bug in the caller, the same id. */
  @JsonTypeName("topic_exists")
  record TopicExists(Topic topic) implements MetadataResult {}

  /** Rejected: no topic has the given id. */
  @JsonTypeName("topic_unknown")
  record TopicUnknown() implements MetadataResult {}

  /** Rejected: internal topics cannot be altered or deleted. */
  @JsonTypeName("topic_internal")
  record TopicInternal(Topic topic) implements MetadataResult {}

  /** Rejected: the requested partition count is less than the {@code current} one. */
  @JsonTypeName("cannot_reduce_partitions")
  record CannotReducePartitions(int current) implements MetadataResult {}

  /** Rejected: the topic would be both compacted and consumed by the named queues. */
  @JsonTypeName("compaction_conflict")
  record CompactionConflict(String topic, List<String> queues) implements MetadataResult {}

  /** Rejected: the topic would begin to validate with a subject that has no suitable version. */
  @JsonTypeName("subject_unsuitable")
  record SubjectUnsuitable(String subject) implements MetadataResult {}

  /** The consumer is registered. */
  @JsonTypeName("consumer_registered")
  record ConsumerRegistered(Consumer consumer) implements MetadataResult {}

  /** The consumer was unregistered, or did not exist. */
  @JsonTypeName("consumer_unregistered")
  record ConsumerUnregistered() implements MetadataResult {}

  /** The producer is registered. */
  @JsonTypeName("producer_registered")
  record ProducerRegistered(Producer producer) implements MetadataResult {}

  /** The requested number of consecutive ids was allocated, starting at {@code firstId}. */
  @JsonTypeName("producer_ids_allocated")
  record ProducerIdsAllocated(long firstId) implements MetadataResult {}

  /** Rejected: the cluster has run out of producer ids. */
  @JsonTypeName("producer_ids_exhausted")
  record ProducerIdsExhausted() implements MetadataResult {}

  /** The producers are no longer registered. */
  @JsonTypeName("producers_expired")
  record ProducersExpired() implements MetadataResult {}

  /** The restore is in progress. Its topics are not yet visible to clients. */
  @JsonTypeName("restore_begun")
  record RestoreBegun() implements MetadataResult {}

  /** The restore is no longer in progress, and this command made no topic visible. */
  @JsonTypeName("restore_abandoned")
  record RestoreAbandoned() implements MetadataResult {}

  /** All topics of a restore or a recovery are visible. */
  @JsonTypeName("topics_restored")
  record TopicsRestored() implements MetadataResult {}

  /** The skipped ids will never be allocated. */
  @JsonTypeName("ids_skipped")
  record IdsSkipped() implements MetadataResult {}

  /** The view has superseded those from before a recovery. */
  @JsonTypeName("recovery_marked")
  record RecoveryMarked() implements MetadataResult {}

  /** Rejected: the cluster is not initialized yet. */
  @JsonTypeName("not_initialized")
  record NotInitialized() implements MetadataResult {}

  /**
   * The result of a compare-and-set on a queue.
   *
   * @param succeeded true if the queue now has the requested state, false if a conflicting change
   *     was applied first
   */
  @JsonTypeName("queue_replaced")
  record QueueReplaced(boolean succeeded) implements MetadataResult {}

  /** Like {@link QueueReplaced}, for an incoming webhook. */
  @JsonTypeName("incoming_webhook_replaced")
  record IncomingWebhookReplaced(boolean succeeded) implements MetadataResult {}

  /** Like {@link QueueReplaced}, for a schedule. */
  @JsonTypeName("schedule_replaced")
  record ScheduleReplaced(boolean succeeded) implements MetadataResult {}

  /** The result of a change to the schema registry; {@code succeeded} is false after a conflict. */
  @JsonTypeName("schemas_changed")
  record SchemasChanged(boolean succeeded) implements MetadataResult {}

  /** The limits were replaced. */
  @JsonTypeName("limits_set")
  record LimitsSet() implements MetadataResult {}

  /** Rejected: the command would have exceeded a limit. */
  @JsonTypeName("over_limit")
  record OverLimit(LimitExceeded exceeded) implements MetadataResult {}

  /** The rejected creation has been recorded. */
  @JsonTypeName("rejected_topic_recorded")
  record RejectedTopicRecorded() implements MetadataResult {}

  /** The known damage of the backup was replaced. */
  @JsonTypeName("backup_damage_set")
  record BackupDamageSet() implements MetadataResult {}

  /** The known writers of the backup were replaced. */
  @JsonTypeName("backup_writers_set")
  record BackupWritersSet() implements MetadataResult {}

  /** A command for erasures has taken effect, now or earlier. */
  @JsonTypeName("erasures_changed")
  record ErasuresChanged() implements MetadataResult {}
}
