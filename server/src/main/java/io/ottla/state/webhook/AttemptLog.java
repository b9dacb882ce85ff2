package io.ottla.state.webhook;

import io.ottla.state.queue.QueueTable.QueueKey;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * The latest attempts of one webhook in one partition. They are kept in serialized form, which
 * takes about a third of the memory. Immutable.
 *
 * @param owner the fingerprint of the webhook's owner
 * @param bytes the serialized {@link LoggedAttempt}s, oldest first; must not be modified
 */
@SuppressWarnings("ArrayRecordComponent") // instances are ordered by comparators, not equals
record AttemptLog(QueueKey key, long owner, byte[] bytes) {
  /** The maximum size of {@link #bytes}, which are copied for each attempt. */
  static final int MAX_BYTES = 16 * 1024;

  /** The heap usage of an empty log, with its key and its entries in the table. */
  private static final int OVERHEAD_BYTES = 200;

  long heapBytes() {
    return (long) OVERHEAD_BYTES + bytes.length;
  }

  /** Returns a copy that contains the attempt once, and has dropped old ones if it had to. */
  AttemptLog plus(LoggedAttempt attempt) {
    byte[] added = attempt.toBytes();
    int retainedFrom = 0;
    int position = 0;
    while (position < bytes.length) {
      int end = LoggedAttempt.endOf(bytes, position);
      if (LoggedAttempt.endedAtNanos(bytes, position) == attempt.endedAtNanos()
          && Arrays.equals(bytes, position, end, added, 0, added.length)) {
        return this;
      }
      if (bytes.length - position + added.length > MAX_BYTES) {
        retainedFrom = end;
      }
      position = end;
    }
    byte[] updated = Arrays.copyOfRange(bytes, retainedFrom, bytes.length + added.length);
    System.arraycopy(added, 0, updated, updated.length - added.length, added.length);
    return new AttemptLog(key, owner, updated);
  }

  AttemptLog withoutOldest() {
    return new AttemptLog(
        key, owner, Arrays.copyOfRange(bytes, LoggedAttempt.endOf(bytes, 0), bytes.length));
  }

  /** Returns a copy without the attempts of the events at the matching offsets. */
  AttemptLog without(LongPredicate isRemoved) {
    var retained = new ByteArrayOutputStream();
    for (LoggedAttempt attempt : attempts()) {
      if (attempt.offset() == LoggedAttempt.TEST_OFFSET || !isRemoved.test(attempt.offset())) {
        retained.writeBytes(attempt.toBytes());
      }
    }
    return new AttemptLog(key, owner, retained.toByteArray());
  }

  List<LoggedAttempt> attempts() {
    List<LoggedAttempt> attempts = new ArrayList<>();
    ByteBuffer in = ByteBuffer.wrap(bytes);
    while (in.hasRemaining()) {
      attempts.add(LoggedAttempt.readFrom(in));
    }
    return attempts;
  }
}
