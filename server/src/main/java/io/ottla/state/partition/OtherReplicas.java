package io.ottla.state.partition;

import java.util.List;

/** Finds the other replicas of a store's data group. Thread-safe. */
@FunctionalInterface
public interface OtherReplicas {
  /** The instance for a group with a single replica, which finds no others. */
  OtherReplicas NONE = _ -> List.of();

  /** Returns the replicas that may be reached now, except the asking one. */
  List<SegmentSource> besides(DataGroupStateMachine asking);
}
