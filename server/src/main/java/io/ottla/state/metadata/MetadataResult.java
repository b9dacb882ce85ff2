package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;

/** The result of a {@link MetadataCommand}. Immutable. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
public sealed interface MetadataResult {
  /**
   * The cluster has an identity.
   *
   * @param identity the identity from the first command; if it differs from the caller's, this
   *     group belongs to another cluster
   */
  @JsonTypeName("initialized")
  record Initialized(ClusterIdentity identity) implements MetadataResult {}

  /**
   * The topic exists as requested, created by this command or by an earlier one with the same id.
   */
  @JsonTypeName("topic_created")
  record TopicCreated(Topic topic) implements MetadataResult {}

  /** The topic was altered. The record holds its new state. */
  @JsonTypeName("topic_altered")
  record TopicAltered(Topic topic) implements MetadataResult {}

  /** The topic was deleted. The record holds its last state. */
  @JsonTypeName("topic_deleted")
  record TopicDeleted(Topic topic) implements MetadataResult {}

  /** Nothing was done: another topic has this name or, by a caller's bug, this id. */
  @JsonTypeName("topic_exists")
  record TopicExists(Topic topic) implements MetadataResult {}

  /** Nothing was done: there is no topic with this id. */
  @JsonTypeName("topic_unknown")
  record TopicUnknown() implements MetadataResult {}

  /** Nothing was done: the topic is internal. */
  @JsonTypeName("topic_internal")
  record TopicInternal(Topic topic) implements MetadataResult {}

  /** Nothing was done: the topic has {@code current} partitions, more than requested. */
  @JsonTypeName("partitions_shrink")
  record PartitionsShrink(int current) implements MetadataResult {}

  /** The consumer is registered. */
  @JsonTypeName("consumer_registered")
  record ConsumerRegistered(Consumer consumer) implements MetadataResult {}

  /** The consumer is not known any more, or never was. */
  @JsonTypeName("consumer_unregistered")
  record ConsumerForgotten() implements MetadataResult {}

  /** The producer is registered. */
  @JsonTypeName("producer_registered")
  record ProducerRegistered(Producer producer) implements MetadataResult {}

  /** The ids from this one on are reserved, as many as were asked for. */
  @JsonTypeName("producer_ids_allocated")
  record ProducerIdsAllocated(long firstId) implements MetadataResult {}

  /** Nothing was done: the cluster has given all its producer ids. */
  @JsonTypeName("producer_ids_exhausted")
  record ProducerIdsExhausted() implements MetadataResult {}

  /** The producers are not known any more. */
  @JsonTypeName("producers_expired")
  record ProducersExpired() implements MetadataResult {}

  /** The topics of a restore are announced. */
  @JsonTypeName("restore_begun")
  record RestoreBegun() implements MetadataResult {}

  /** The restore is not open, and this command has made no topic visible. */
  @JsonTypeName("restore_abandoned")
  record RestoreAbandoned() implements MetadataResult {}

  /** All topics of a restore or a recovery are visible. */
  @JsonTypeName("topics_restored")
  record TopicsRestored() implements MetadataResult {}

  /** The ids count as given. */
  @JsonTypeName("ids_skipped")
  record IdsSkipped() implements MetadataResult {}

  /** Nothing was done: the cluster has no identity yet. */
  @JsonTypeName("not_initialized")
  record NotInitialized() implements MetadataResult {}

  /** The queue is as the command wants it, unless another change came first. */
  @JsonTypeName("queue_replaced")
  record QueueReplaced(boolean isDone) implements MetadataResult {}
}
