package io.ottla.state.datagroup;

import io.ottla.state.partition.SegmentSource;
import java.util.List;

/** Provides access to the other replicas of a data group. Thread-safe. */
@FunctionalInterface
public interface OtherReplicas {
  /** The instance for a group with a single replica. */
  OtherReplicas NONE = _ -> List.of();

  /** Returns the currently reachable replicas, excluding the given one. */
  List<SegmentSource> peersOf(DataGroupStateMachine replica);
}
