package io.ottla.state.group.decision;

import java.util.Optional;
import java.util.UUID;

/** A snapshot of the topic metadata, used for one decision. Immutable. */
public interface ExistingTopics {
  /** Returns the topic with the given name, or empty if it is not in the snapshot. */
  Optional<TopicLayout> findByName(String name);

  /** Returns the topic with the given id, or empty if it was deleted or the snapshot is stale. */
  Optional<TopicLayout> findById(UUID id);

  /** Returns the metadata version, which changes whenever any topic changes. */
  long version();

  /**
   * Returns whether a topic missing from this snapshot is known to be deleted. Only then may its
   * committed offsets be removed.
   */
  boolean isAuthoritative();

  /** The id, name and partition count of a topic. */
  record TopicLayout(UUID id, String name, int partitions) {}
}
