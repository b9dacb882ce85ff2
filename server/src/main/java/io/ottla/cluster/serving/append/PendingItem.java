package io.ottla.cluster.serving.append;

import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CommandResult.Reason;
import java.util.List;

/**
 * An item in an accumulator's queue. Once enqueued, it is owned by the sender thread, which
 * completes it exactly once.
 */
abstract sealed class PendingItem permits PendingAppend, PendingControl {
  /** The index of the item's first command within its entry. Set when the proposal is built. */
  private int commandIndex;

  /** Returns an upper bound for the bytes that the item adds to an entry. */
  abstract int sizeBytes();

  /** Returns whether the item may be proposed in the given term. */
  abstract boolean acceptsTerm(long term);

  /**
   * Completes the item after its entry has been applied.
   *
   * @param results the results of all commands in the entry
   */
  abstract void completeApplied(List<CommandResult> results);

  /** Completes the item with the guarantee that no part of it was or will be appended. */
  abstract void completeNotAppended(Reason reason, String detail);

  /** Completes the item with an unknown outcome: it may or may not have been appended. */
  abstract void completeUnknown(String detail);

  /** Wakes the waiting thread if its deadline is at or before the given {@link System#nanoTime}. */
  abstract void wakeIfDue(long horizonNanos);

  final void setCommandIndex(int index) {
    commandIndex = index;
  }

  final int commandIndex() {
    return commandIndex;
  }
}
