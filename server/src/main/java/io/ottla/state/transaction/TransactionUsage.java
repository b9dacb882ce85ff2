package io.ottla.state.transaction;

import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.UsageCounter;
import io.ottla.state.limit.UsageReport;

/**
 * The usage of the transaction state that a data group cannot evict, by owner. Thread-safe.
 *
 * @param open the open transactions that the group coordinates, and those that have written to it
 * @param outbox the outbox entries, and the space that open transactions reserve for their outcome
 */
public record TransactionUsage(
    UsageCounter open, UsageCounter pendingOffsets, UsageCounter outbox) {
  /** Creates counters without any usage. */
  public TransactionUsage() {
    this(
        new UsageCounter(StateKind.OPEN_TRANSACTIONS),
        new UsageCounter(StateKind.PENDING_OFFSETS),
        new UsageCounter(StateKind.TRANSACTION_OUTBOX));
  }

  public void reportTo(UsageReport report) {
    open.reportTo(report);
    pendingOffsets.reportTo(report);
    outbox.reportTo(report);
  }
}
