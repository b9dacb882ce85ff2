package io.ottla.state.group.decision;

import java.util.Optional;
import java.util.UUID;

/** A snapshot of the existing topics, for one decision. Immutable. */
public interface ExistingTopics {
  /** Returns the topic with this name. */
  Optional<TopicLayout> named(String name);

  /** Returns the topic with this id; empty when it was deleted, or when the snapshot lags. */
  Optional<TopicLayout> withId(UUID id);

  /** The version of the topics, which changes with every change of a topic. */
  long version();

  /** Returns whether an absent topic is certainly deleted. Only then are its commits dropped. */
  boolean certain();

  /** The id, the name and the number of partitions of one topic. */
  record TopicLayout(UUID id, String name, int partitions) {}
}
