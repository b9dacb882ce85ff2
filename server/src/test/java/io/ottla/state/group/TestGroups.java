package io.ottla.state.group;

import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.group.decision.GroupOverlay;
import io.ottla.state.group.model.GroupView;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.UsageCounter;

/** Creates the parts of a group coordinator for tests. */
final class TestGroups {
  private TestGroups() {}

  /** Returns a limit that is never reached. */
  static GroupMemoryLimit unlimitedMemory() {
    return new GroupMemoryLimit(
        new UsageCounter(StateKind.CONSUMER_GROUPS), () -> StateLimits.UNLIMITED);
  }

  /** Returns a coordinator that shares its groups with no other protocol. */
  static HttpGroupCoordinator httpCoordinator(GroupView applied, GroupMemoryLimit memoryLimit) {
    return new HttpGroupCoordinator(
        applied, new GroupOverlay(applied, memoryLimit), _ -> false, UnstableOffsets.NONE);
  }
}
