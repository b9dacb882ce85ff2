package io.ottla.storage.record;

import java.util.ArrayList;
import java.util.List;

/**
 * The {@linkplain DueTime due time} of the records at the offset deltas {@code [first, end)} of a
 * batch. Immutable.
 *
 * @param dueMs the earliest delivery time in epoch milliseconds, which may be in the past
 */
public record Delay(int first, int end, long dueMs) {
  /** Adds a record to a list that is in record order, extending the last range if possible. */
  public static void addTo(List<Delay> delays, int offsetDelta, long dueMs) {
    boolean extendsLast =
        !delays.isEmpty() && delays.getLast().end == offsetDelta && delays.getLast().dueMs == dueMs;
    int first = extendsLast ? delays.removeLast().first : offsetDelta;
    delays.add(new Delay(first, offsetDelta + 1, dueMs));
  }

  /**
   * Decodes a stored batch, and returns the ranges of its records that are due after {@code nowMs}.
   *
   * @throws CorruptBatchException if the records cannot be decoded
   */
  public static List<Delay> pendingIn(RecordBatch batch, long nowMs) throws CorruptBatchException {
    List<Delay> delays = new ArrayList<>();
    RecordScanner records = batch.scanner();
    while (records.next()) {
      long dueMs = DueTime.of(records.recordHeaders());
      if (dueMs > nowMs) {
        addTo(delays, (int) (records.offset() - batch.baseOffset()), dueMs);
      }
    }
    return delays;
  }
}
