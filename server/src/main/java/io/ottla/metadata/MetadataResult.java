package io.ottla.metadata;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;

/** The result of a {@link MetadataCommand}. Immutable. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
@JsonSubTypes({
  @JsonSubTypes.Type(name = "initialized", value = MetadataResult.Initialized.class),
  @JsonSubTypes.Type(name = "topic_created", value = MetadataResult.TopicCreated.class),
  @JsonSubTypes.Type(name = "topic_altered", value = MetadataResult.TopicAltered.class),
  @JsonSubTypes.Type(name = "topic_deleted", value = MetadataResult.TopicDeleted.class),
  @JsonSubTypes.Type(name = "topic_exists", value = MetadataResult.TopicExists.class),
  @JsonSubTypes.Type(name = "topic_unknown", value = MetadataResult.TopicUnknown.class),
  @JsonSubTypes.Type(name = "topic_internal", value = MetadataResult.TopicInternal.class),
  @JsonSubTypes.Type(name = "partitions_shrink", value = MetadataResult.PartitionsShrink.class),
  @JsonSubTypes.Type(name = "consumer_registered", value = MetadataResult.ConsumerRegistered.class),
  @JsonSubTypes.Type(name = "consumer_forgotten", value = MetadataResult.ConsumerForgotten.class),
  @JsonSubTypes.Type(name = "producer_registered", value = MetadataResult.ProducerRegistered.class),
  @JsonSubTypes.Type(
      name = "producer_ids_allocated",
      value = MetadataResult.ProducerIdsAllocated.class),
  @JsonSubTypes.Type(
      name = "producer_ids_exhausted",
      value = MetadataResult.ProducerIdsExhausted.class),
  @JsonSubTypes.Type(name = "producers_expired", value = MetadataResult.ProducersExpired.class),
  @JsonSubTypes.Type(name = "restore_begun", value = MetadataResult.RestoreBegun.class),
  @JsonSubTypes.Type(name = "restore_abandoned", value = MetadataResult.RestoreAbandoned.class),
  @JsonSubTypes.Type(name = "topics_restored", value = MetadataResult.TopicsRestored.class),
  @JsonSubTypes.Type(name = "ids_skipped", value = MetadataResult.IdsSkipped.class),
  @JsonSubTypes.Type(name = "not_initialized", value = MetadataResult.NotInitialized.class)
})
public sealed interface MetadataResult {
  /**
   * The cluster has an identity.
   *
   * @param identity the identity from the first command; if it differs from the caller's, this
   *     group belongs to another cluster
   */
  record Initialized(ClusterIdentity identity) implements MetadataResult {}

  /**
   * The topic exists as requested, created by this command or by an earlier one with the same id.
   */
  record TopicCreated(Topic topic) implements MetadataResult {}

  /** The topic was altered. The record holds its new state. */
  record TopicAltered(Topic topic) implements MetadataResult {}

  /** The topic was deleted. The record holds its last state. */
  record TopicDeleted(Topic topic) implements MetadataResult {}

  /** Nothing was done: another topic has this name or, by a caller's bug, this id. */
  record TopicExists(Topic topic) implements MetadataResult {}

  /** Nothing was done: there is no topic with this id. */
  record TopicUnknown() implements MetadataResult {}

  /** Nothing was done: the topic is internal. */
  record TopicInternal(Topic topic) implements MetadataResult {}

  /** Nothing was done: the topic has {@code current} partitions, more than requested. */
  record PartitionsShrink(int current) implements MetadataResult {}

  /** The consumer is registered. */
  record ConsumerRegistered(Consumer consumer) implements MetadataResult {}

  /** The consumer is not known any more, or never was. */
  record ConsumerForgotten() implements MetadataResult {}

  /** The producer is registered. */
  record ProducerRegistered(Producer producer) implements MetadataResult {}

  /** The ids from this one on are reserved, as many as were asked for. */
  record ProducerIdsAllocated(long firstId) implements MetadataResult {}

  /** Nothing was done: the cluster has given all its producer ids. */
  record ProducerIdsExhausted() implements MetadataResult {}

  /** The producers are not known any more. */
  record ProducersExpired() implements MetadataResult {}

  /** The topics of a restore are announced. */
  record RestoreBegun() implements MetadataResult {}

  /** The restore is not open, and this command has made no topic visible. */
  record RestoreAbandoned() implements MetadataResult {}

  /** All topics of a restore or a recovery are visible. */
  record TopicsRestored() implements MetadataResult {}

  /** The ids count as given. */
  record IdsSkipped() implements MetadataResult {}

  /** Nothing was done: the cluster has no identity yet. */
  record NotInitialized() implements MetadataResult {}
}
