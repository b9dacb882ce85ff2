package io.ottla.kafka.handler.group;

import io.ottla.kafka.wire.RequestBudget;
import io.ottla.service.consumer.kafka.CoordinatedGroup;
import io.ottla.state.group.model.GroupSize;
import io.ottla.state.group.model.Member.Ownership;
import org.apache.kafka.common.protocol.Errors;

/**
 * Reserves the memory for describing a group, including its part of the serialized response. A
 * group that does not fit gets an error, and the others of the request are described. Stateless.
 */
public final class GroupSizes {
  /** The message for the errors that this class returns. */
  public static final String NO_MEMORY_MESSAGE =
      "not enough request memory to describe the group; see 'Kafka clients' in"
          + " docs/reference/limits.md";

  /** Estimated heap size of a member's description, and its serialized size, without its topics. */
  public static final int MEMBER_BYTES = 256;

  /** Estimated heap size of a partition in a member's assignment. */
  private static final int PARTITION_BYTES = 128;

  /** The serialized size of a topic with one partition in an assignment, without its name. */
  private static final int SERIALIZED_PARTITION_BYTES = 24;

  private static final int REFERENCE_BYTES = 4;

  private GroupSizes() {}

  /**
   * Reserves the memory for the members of a group, and returns {@code NONE} or the group's error.
   *
   * @param encodesSubscriptions whether each member's subscription is encoded before the response
   *     is serialized, as in DescribeGroups. Otherwise, the members share the names
   */
  static Errors reserveDescription(
      CoordinatedGroup group, boolean encodesSubscriptions, RequestBudget budget) {
    long heapBytes = 0;
    long responseBytes = 0;
    if (group.classic().isPresent()) {
      for (var member : group.classic().get().members()) {
        responseBytes +=
            (long) MEMBER_BYTES + member.metadata().sizeBytes() + member.assignment().remaining();
      }
    } else {
      responseBytes = GroupSize.subscriptionBytes(group.persisted());
      for (var member : group.persisted().members().values()) {
        heapBytes += 2 * MEMBER_BYTES + (long) PARTITION_BYTES * member.owned().size();
        heapBytes += (long) REFERENCE_BYTES * member.subscription().topics().size();
        responseBytes += MEMBER_BYTES;
        for (Ownership ownership : member.owned().values()) {
          // once in the assignment, and once in the target assignment
          responseBytes += 2L * (SERIALIZED_PARTITION_BYTES + ownership.topic().length());
        }
      }
    }
    return reserve(heapBytes + (encodesSubscriptions ? responseBytes : 0), responseBytes, budget);
  }

  /**
   * Reserves memory for one group's objects and serialized bytes. Returns {@code NONE}, or an error
   * that clients retry unless the group would not fit even on an idle server.
   */
  public static Errors reserve(long heapBytes, long responseBytes, RequestBudget budget) {
    if (heapBytes + responseBytes > budget.limitBytes()) {
      return Errors.GROUP_MAX_SIZE_REACHED;
    }
    return budget.reserveWithResponse(heapBytes, responseBytes)
        ? Errors.NONE
        : Errors.COORDINATOR_LOAD_IN_PROGRESS;
  }
}
