package io.ottla.state.queue;

/**
 * The offsets {@code [first, end)}, in which a queue's filter failed on every event. Immutable.
 *
 * @param count the number of events, which omits transaction markers and aborted records
 * @param lastOffset the offset of the last event, or -1 in {@link #NONE}
 * @param cause the filter's code for the error at that offset
 */
public record ErrorRun(long first, long end, long count, long lastOffset, int cause) {
  static final ErrorRun NONE = new ErrorRun(0, 0, 0, -1, 0);

  /** Returns a run with one event, which no other event precedes from {@code first} on. */
  public static ErrorRun of(long first, long offset, int cause) {
    return new ErrorRun(first, offset + 1, 1, offset, cause);
  }

  /** Returns whether another run begins where this one ends. */
  public boolean precedes(ErrorRun next) {
    return count > 0 && end == next.first;
  }

  /** Joins this run with one that it {@link #precedes}. */
  public ErrorRun plus(ErrorRun next) {
    return new ErrorRun(first, next.end, count + next.count, next.lastOffset, next.cause);
  }

  /** Returns this run with other bounds. Its count is at most its length, and may be 0. */
  public ErrorRun withBounds(long newFirst, long newEnd) {
    long newCount = lastOffset < newFirst ? 0 : Math.clamp(newEnd - newFirst, 0, count);
    return new ErrorRun(newFirst, newEnd, newCount, lastOffset, cause);
  }
}
