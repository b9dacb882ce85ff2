package io.ottla.kafka.handler.group;

import io.ottla.kafka.wire.RequestBudget;
import io.ottla.service.consumer.kafka.CoordinatedGroup;

/** Estimates the memory that describing a group takes. Stateless. */
final class GroupSizes {
  /** Estimated heap size of a topic or a partition in a member's subscription or assignment. */
  private static final int ENTRY_BYTES = 128;

  private GroupSizes() {}

  /** Reserves the memory for the members of a group, in either API that describes them. */
  static void reserveDescription(CoordinatedGroup group, RequestBudget budget) {
    if (group.classic().isPresent()) {
      for (var member : group.classic().get().members()) {
        budget.reserveElements(1);
        budget.reserve((long) member.metadata().sizeBytes() + member.assignment().remaining());
      }
      return;
    }
    for (var member : group.persisted().members().values()) {
      budget.reserveElements(2);
      long entries = (long) member.owned().size() + member.subscription().topics().size();
      budget.reserve(ENTRY_BYTES * entries);
    }
  }
}
