package io.ottla.torture.history;

import java.util.Locale;

/** A kind of guarantee violation, or other failure, that a run can detect. */
public enum Anomaly {
  /** Two values were observed at one offset, or a value is not at its acknowledged offset. */
  INCONSISTENT_OFFSET,
  /** A read returned a value whose publish definitely failed. */
  ABORTED_READ,
  /**
   * A value that was acknowledged or read earlier is missing below the end offset of the final
   * read.
   */
  LOST_WRITE,
  /** An acknowledged value lies past the end of the final read. */
  UNSEEN,
  /** The same value is stored at two offsets, or a queue redelivers an accepted event. */
  DUPLICATE,
  /** An offset between the start and end offsets is not returned by any read. */
  GAP,
  /** A response does not continue at the expected offset. */
  POLL_SKIP_OR_REWIND,
  /** A read that started after an acknowledgement did not return the event. */
  STALE_READ,
  /** A read returned a value that no producer sent. */
  PHANTOM,
  /** An event's checksum, key, headers or timestamp differ from what was sent. */
  CORRUPT,
  /** Two replicas hold different bytes. */
  DIVERGENCE,
  /** An acknowledged offset commit is missing, or the committed offset moved backward. */
  COMMIT_LOST_OR_REWOUND,
  /** A commit was accepted from a consumer that no longer owned the partition. */
  ZOMBIE_COMMIT,
  /** Two members own the same partition in the same generation. */
  OVERLAP,
  /** An event was deleted before its retention expired, or a start offset moved backward. */
  EARLY_RETENTION,
  /** Only some events of a transaction are stored. */
  PARTIAL_TRANSACTION,

  /** A restored cluster has a write, but lacks its input or a write that preceded it. */
  CAUSAL_GAP,
  /** An input event was committed by several transactions, or by none. */
  NOT_EXACTLY_ONCE,
  /** An event has two uids or webhook ids, or two events have the same. */
  INCONSISTENT_UID,
  /** A queue delivered an event before its due time. */
  EARLY_DELIVERY,
  LATE_DELIVERY,
  /** An ordered queue delivered an event after it had moved on to a higher offset. */
  OUT_OF_ORDER,
  /** A delivery count is repeated or too high, or an event was dead-lettered too soon. */
  WRONG_DELIVERY_COUNT,
  /** A queue's counters or dead letters contradict what its workers did. */
  WRONG_QUEUE_STATE,
  /** Events are not delivered or finished in time, although the server accepts writes. */
  STALL,
  /** A response violates the API contract. */
  UNEXPECTED_RESPONSE,
  /** The server did not recover correctly or in time, or exited unexpectedly. */
  NOT_RECOVERED,
  /**
   * The run ended before all requested faults were injected or all features were used, so it
   * verified less than intended.
   */
  INCOMPLETE_RUN;

  /** Returns the name used in reports, such as {@code lost write}. */
  public String title() {
    return name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
