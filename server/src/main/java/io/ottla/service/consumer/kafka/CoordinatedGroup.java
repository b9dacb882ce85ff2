package io.ottla.service.consumer.kafka;

import io.ottla.state.group.ConsumerDescription;
import io.ottla.state.group.classic.ClassicDescription;
import io.ottla.state.group.model.Group;
import java.util.Optional;

/**
 * The coordinator's view of a consumer group. Immutable.
 *
 * @param persisted the persisted group state, which may be empty while the first members are
 *     joining
 * @param classic the membership state of the classic Kafka group protocol; empty for other
 *     protocols
 * @param consumer the phase of a KIP-848 group; empty for other protocols
 */
public record CoordinatedGroup(
    Group persisted,
    Optional<ClassicDescription> classic,
    Optional<ConsumerDescription.Phase> consumer) {
  /** Returns whether the group has neither members nor persisted state. */
  boolean isAbsent() {
    return persisted.isEmpty()
        && classic.filter(description -> !description.members().isEmpty()).isEmpty();
  }
}
