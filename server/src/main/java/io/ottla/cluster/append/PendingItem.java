package io.ottla.cluster.append;

import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.CommandResult.Reason;
import java.util.List;

/**
 * An item that waits in an accumulator for its round. Its caller queues it; from then on the thread
 * of the rounds owns it and settles it exactly once.
 */
abstract sealed class PendingItem permits PendingAppend, PendingControl {
  /** The index of the item's first command within its entry; set when the item is packed. */
  private int commandIndex;

  /** Returns an upper bound for the bytes that the item adds to an entry. */
  abstract int sizeBytes();

  /** Returns whether the item may be decided under this term. */
  abstract boolean accepts(long term);

  /** Settles the item after the entry that holds its commands is applied. */
  abstract void applied(List<CommandResult> results);

  /** Settles the item as not appended: no part of it was or will be appended. */
  abstract void notAppended(Reason reason, String detail);

  /** Settles the item with an unknown outcome: it may have been appended. */
  abstract void unknown(String detail);

  /**
   * Wakes the thread that waits for the item if its deadline is not later than this {@link
   * System#nanoTime}.
   */
  abstract void wakeIfDue(long nanoTime);

  final void packedAt(int index) {
    commandIndex = index;
  }

  final int commandIndex() {
    return commandIndex;
  }
}
