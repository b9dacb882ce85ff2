package io.ottla.cluster.backup.restore;

import io.ottla.platform.memory.HeapLimit;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.limit.StateUsage;
import java.io.IOException;
import java.util.Collection;
import java.util.List;

/**
 * Limits the heap for the data groups of one {@link Replay}. The limits in a backup are those of
 * the original servers, or forged, and do not protect this process. Not thread-safe.
 *
 * <p>Invariant: the state at the last measurement and all charges since then fit into the limit.
 */
final class ReplayMemory {
  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  /** Writing the restored checkpoint briefly takes this many copies of a kind of state. */
  private static final int SERIALIZED_COPIES = 3;

  private final long maxStateBytes;
  private final long maxHeapBytes;
  private HeapLimit remaining;

  /**
   * Creates the limits.
   *
   * @param maxStateBytes for the state that clients create, in one replica of all groups
   * @param maxHeapBytes for everything, including partitions, segments and temporary copies
   */
  ReplayMemory(long maxStateBytes, long maxHeapBytes) {
    this.maxStateBytes = maxStateBytes;
    this.maxHeapBytes = maxHeapBytes;
    this.remaining = new HeapLimit(maxHeapBytes);
  }

  /**
   * Returns the limits for a process that will hold some replicas of each group.
   *
   * @param freeStateBytes the unused memory for the state of data groups. It is not meant for
   *     partitions and segments, so the replay gets another quarter of the heap
   */
  static ReplayMemory of(long freeStateBytes, int replicas) {
    return new ReplayMemory(
        freeStateBytes / replicas, Math.min(freeStateBytes, HEAP_BYTES / 2) + HEAP_BYTES / 4);
  }

  /** Runs an operation that decodes or applies state, and ends it at the limit. */
  void enforce(HeapLimit.Operation operation) throws IOException {
    try {
      remaining.enforce(operation);
    } catch (HeapLimit.ExceededException _) {
      throw exceeded(maxHeapBytes);
    }
  }

  /** Checks the size of the state, which then replaces the charges so far. */
  void measure(Collection<DataGroupStateMachine> groups) {
    long stateBytes = 0;
    long heapBytes = 0;
    long largestKindBytes = 0;
    for (DataGroupStateMachine group : groups) {
      List<StateUsage> usages = group.usage();
      stateBytes += StateUsage.bytesPerReplica(usages);
      heapBytes += group.overheadBytes();
      for (StateUsage usage : usages) {
        heapBytes += usage.used();
        largestKindBytes = Math.max(largestKindBytes, usage.used());
      }
    }
    if (stateBytes > maxStateBytes) {
      throw exceeded(maxStateBytes);
    }
    if (heapBytes + SERIALIZED_COPIES * largestKindBytes > maxHeapBytes) {
      throw exceeded(maxHeapBytes);
    }
    remaining = new HeapLimit(maxHeapBytes - heapBytes);
  }

  private static ServiceException exceeded(long limitBytes) {
    return new ServiceException(
        ErrorCode.RESTORE_FAILED,
        "the state in the backup needs more than the %s MiB of memory that are available:"
                .formatted(limitBytes >> 20)
            + " if it is intact, raise --memory (OTTLA_MEMORY for verify)");
  }
}
