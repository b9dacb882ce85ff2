package io.ottla.state.group;

import io.ottla.state.group.model.TopicPartition;
import java.util.Set;

/**
 * Looks up the committed offsets that an open Kafka transaction may still replace (KIP-447).
 * Implementations must serve all calls from memory.
 */
@FunctionalInterface
public interface UnstableOffsets {
  /** Reports every offset as stable. */
  UnstableOffsets NONE = _ -> Set.of();

  /**
   * Returns the partitions in which the group has pending offset commits. Call this before reading
   * the committed offsets, since a transaction may end in between.
   */
  Set<TopicPartition> partitionsOf(String group);
}
