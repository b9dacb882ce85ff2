package io.ottla.state.group.decision;

import io.ottla.state.group.model.GroupSize;

/** Limits the total heap usage of all consumer groups in a process. Thread-safe. */
public interface GroupMemoryLimit {
  /**
   * The estimated heap usage per partition that a group consumes: one ownership and one committed
   * offset.
   */
  int PARTITION_BYTES = GroupSize.OWNERSHIP_BYTES + GroupSize.COMMIT_BYTES;

  /** A limit that is never reached. */
  GroupMemoryLimit UNLIMITED =
      new GroupMemoryLimit() {
        @Override
        public boolean hasCapacityFor(long bytes) {
          return true;
        }

        @Override
        public void addPendingBytes(long bytes) {}

        @Override
        public boolean isUnderPressure() {
          return false;
        }
      };

  /** Returns whether every replica of a group can grow by the given number of bytes. */
  boolean hasCapacityFor(long bytes);

  /**
   * Adjusts the heap reserved on each replica for decisions that are not yet applied.
   *
   * @param bytes the change; negative if a decision frees memory or is no longer pending
   */
  void addPendingBytes(long bytes);

  /** Returns whether memory usage is high enough that unused consumers should be removed early. */
  boolean isUnderPressure();
}
