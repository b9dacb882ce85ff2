package io.ottla.state.metadata;

/** The result of a {@link MetadataCommand}. Immutable. */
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

  /** The queue is as the command wants it, unless another change came first. */
  record QueueReplaced(boolean isDone) implements MetadataResult {}
}
