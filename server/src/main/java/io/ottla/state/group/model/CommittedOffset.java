package io.ottla.state.group.model;

/**
 * A group's committed offset for one partition. Immutable.
 *
 * @param topic the topic name
 * @param offset the next offset to read; a negative value is meaningful only to the Kafka client
 *     that committed it
 * @param leaderEpoch the leader epoch of the last record read, or -1 if unknown
 * @param isDivergent whether the offset and epoch already diverged from the log when a Kafka client
 *     committed them; if so, they are returned unchanged to Kafka clients, which validate them
 *     against the log themselves
 * @param metadata an opaque string from the client; empty if there is none
 * @param committedAtMs the commit time by the guarded clock, in milliseconds
 * @param rewoundAtMs when a commit last lowered the offset, by the guarded clock; 0 if none has
 */
public record CommittedOffset(
    String topic,
    long offset,
    int leaderEpoch,
    boolean isDivergent,
    String metadata,
    long committedAtMs,
    long rewoundAtMs) {
  /** Leader epochs start at 1, and a client's commit with epoch 0 is stored as unknown. */
  private static final int BEFORE_FIRST_EPOCH = 0;

  /** Returns a copy with a different offset. */
  public CommittedOffset withOffset(long newOffset) {
    return new CommittedOffset(
        topic, newOffset, leaderEpoch, isDivergent, metadata, committedAtMs, rewoundAtMs);
  }

  /** Returns the commit that replaces this one, with the time of the latest rewind. */
  CommittedOffset replacedBy(CommittedOffset next) {
    long timeMs = next.offset < offset ? next.committedAtMs : rewoundAtMs;
    return new CommittedOffset(
        next.topic,
        next.offset,
        next.leaderEpoch,
        next.isDivergent,
        next.metadata,
        next.committedAtMs,
        timeMs);
  }

  /** Returns a copy marked as having diverged from the log at commit time. */
  public CommittedOffset asDivergent() {
    return new CommittedOffset(
        topic, offset, leaderEpoch, true, metadata, committedAtMs, rewoundAtMs);
  }

  /**
   * Returns a commit that stands for the log start offset at the time when it is read, so that its
   * writer need not know the log. Kafka clients treat any lower offset as out of range.
   */
  public static CommittedOffset atLogStart(String topic, long nowMs) {
    return of(topic, 0, BEFORE_FIRST_EPOCH, "", nowMs);
  }

  /** Returns whether this commit is one of {@link #atLogStart}. */
  public boolean followsLogStart() {
    return offset == 0 && leaderEpoch == BEFORE_FIRST_EPOCH;
  }

  public static CommittedOffset of(
      String topic, long offset, int leaderEpoch, String metadata, long nowMs) {
    return new CommittedOffset(topic, offset, leaderEpoch, false, metadata, nowMs, 0);
  }
}
