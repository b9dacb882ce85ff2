package io.ottla.state.group.model;

import java.util.Map;

/**
 * A group's commit in one partition. Immutable.
 *
 * @param topic the topic's name
 * @param offset the next offset to read. A negative one has a meaning only for the client of
 *     Kafka's that has committed it
 * @param leaderEpoch the leader epoch of the last record read, -1 if not known
 * @param isUnfit whether offset and epoch did not fit the log even when a client of Kafka's
 *     committed them. Such clients get them back as they came, and compare them with the log by
 *     themselves
 * @param metadata the caller's own text; empty if there is none
 * @param committedAtMs milliseconds since the epoch
 * @param other fields of a newer version, name to JSON text, kept as they are
 */
public record CommittedOffset(
    String topic,
    long offset,
    int leaderEpoch,
    boolean isUnfit,
    String metadata,
    long committedAtMs,
    Map<String, String> other) {
  public CommittedOffset {
    other = ImmutableSortedMaps.copyOf(other);
  }

  /** Returns the same commit at another offset. */
  public CommittedOffset at(long otherOffset) {
    return new CommittedOffset(
        topic, otherOffset, leaderEpoch, isUnfit, metadata, committedAtMs, other);
  }

  /** Returns the same commit, noted as one that did not fit the log. */
  public CommittedOffset asUnfit() {
    return new CommittedOffset(topic, offset, leaderEpoch, true, metadata, committedAtMs, other);
  }

  public static CommittedOffset of(
      String topic, long offset, int leaderEpoch, String metadata, long nowMs) {
    return new CommittedOffset(topic, offset, leaderEpoch, false, metadata, nowMs, Map.of());
  }
}
