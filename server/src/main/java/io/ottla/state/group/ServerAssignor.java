package io.ottla.state.group;

import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** The assignors from which members of a KIP-848 group can choose. */
public enum ServerAssignor {
  /** Balances the members' partition counts, and moves few partitions. HTTP groups use it too. */
  UNIFORM,

  /** Gives each member the same partition numbers in all topics that have equally many. */
  RANGE;

  /** Returns the value of {@code group.remote.assignor} that selects this assignor. */
  public String kafkaName() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Returns the assignor with this {@link #kafkaName}, or empty if there is none. */
  public static Optional<ServerAssignor> named(String name) {
    return Arrays.stream(values()).filter(value -> value.kafkaName().equals(name)).findFirst();
  }

  /**
   * Returns the assignor that most members have chosen, or {@link #UNIFORM} if none has chosen. A
   * tie goes to {@link #RANGE}, because an application that joins topics is incorrect without it.
   */
  public static ServerAssignor of(Group group) {
    List<ServerAssignor> choices =
        group.members().values().stream()
            .filter(member -> member.protocol().equals(GroupHeader.CONSUMER))
            .flatMap(member -> ConsumerMetadata.of(member).assignor().stream())
            .toList();
    long rangeCount = choices.stream().filter(RANGE::equals).count();
    return rangeCount > 0 && 2 * rangeCount >= choices.size() ? RANGE : UNIFORM;
  }
}
