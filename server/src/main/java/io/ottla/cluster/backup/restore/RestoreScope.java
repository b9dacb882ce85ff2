package io.ottla.cluster.backup.restore;

import io.ottla.cluster.backup.archive.EventRange;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The segments that a restore takes from a backup. Immutable.
 *
 * @param topics the topics whose events are needed; empty for all
 * @param damagedKeys the objects of which only the intact batches are restored
 * @param lost the events that are therefore missing
 */
public record RestoreScope(
    Optional<Set<UUID>> topics, Set<String> damagedKeys, List<EventRange> lost) {
  /** Requires every object. */
  public static final RestoreScope ALL = new RestoreScope(Optional.empty(), Set.of(), List.of());

  /** Takes the state of a group, but none of its events. */
  static final RestoreScope NO_EVENTS =
      new RestoreScope(Optional.of(Set.of()), Set.of(), List.of());

  boolean includes(UUID topicId) {
    return topics.map(ids -> ids.contains(topicId)).orElse(true);
  }
}
