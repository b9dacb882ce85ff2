package io.ottla.state.group.decision;

import io.ottla.state.group.model.GroupSize;

/** The heap that all groups of a process may take together. Thread-safe. */
public interface GroupMemoryLimit {
  /** The size of one partition in a group that reads it: its ownership and a commit. */
  int PARTITION_BYTES = GroupSize.OWNERSHIP_BYTES + GroupSize.COMMIT_BYTES;

  /** A room without a bound. */
  GroupMemoryLimit ENDLESS =
      new GroupMemoryLimit() {
        @Override
        public boolean hasRoomFor(long bytes) {
          return true;
        }

        @Override
        public void decided(long bytes) {}

        @Override
        public boolean isCrowded() {
          return false;
        }
      };

  /** Returns whether each replica of a group may hold this many additional bytes. */
  boolean hasRoomFor(long bytes);

  /**
   * Adds to the bytes that unapplied decisions will take on each replica. The number is negative if
   * a decision frees memory, or when its bytes no longer count as unapplied.
   */
  void decided(long bytes);

  /** Returns whether so much memory is taken that unused consumers should be forgotten early. */
  boolean isCrowded();
}
