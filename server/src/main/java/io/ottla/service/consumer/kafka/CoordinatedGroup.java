package io.ottla.service.consumer.kafka;

import io.ottla.state.group.classic.ClassicDescription;
import io.ottla.state.group.model.Group;
import java.util.Optional;

/**
 * A group as its coordinator knows it. Immutable.
 *
 * @param recorded the group's records, which may be empty while the first members join
 * @param classic what members of Kafka's classic protocol do; empty for other protocols
 */
public record CoordinatedGroup(Group recorded, Optional<ClassicDescription> classic) {
  /** Returns whether the group has neither members nor records. */
  boolean isAbsent() {
    return recorded.isEmpty() && classic.filter(one -> !one.members().isEmpty()).isEmpty();
  }
}
