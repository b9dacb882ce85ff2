package io.ottla.service.admin;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * How far one replica of a partition follows its leader. Immutable.
 *
 * @param lag the number of offsets that another replica has and this one lacks; empty if it is
 *     offline, or the partition has no leader
 */
public record ReplicaState(int broker, State state, OptionalLong lag) {
  /** The states of a replica. */
  public enum State {
    LEADER,
    /** It has every event, or has caught up and lacks only those that are being replicated. */
    IN_SYNC,
    BEHIND,
    /** It is running, but the partition has no leader with which to compare it. */
    NO_LEADER,
    OFFLINE;

    /** Returns the name used in the HTTP API. */
    @JsonValue
    public String publicName() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  static ReplicaState offline(int broker) {
    return new ReplicaState(broker, State.OFFLINE, OptionalLong.empty());
  }

  /**
   * Returns the state of a running replica.
   *
   * @param hasCaughtUp whether Kafka's clients see it among the in-sync replicas
   */
  static ReplicaState running(int broker, OptionalInt leader, long lag, boolean hasCaughtUp) {
    if (leader.isEmpty()) {
      return new ReplicaState(broker, State.NO_LEADER, OptionalLong.empty());
    }
    if (leader.getAsInt() == broker) {
      return new ReplicaState(broker, State.LEADER, OptionalLong.of(0));
    }
    State state = lag == 0 || hasCaughtUp ? State.IN_SYNC : State.BEHIND;
    return new ReplicaState(broker, state, OptionalLong.of(lag));
  }
}
