package io.ottla.state.producer;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * The statement of an HTTP producer about a batch. Its requests may arrive in any order within a
 * window. Immutable.
 *
 * @param sequence the sequence of the request, which grows per producer
 * @param before the progress that the sequence must have in the partition for the batch to be
 *     appended
 * @param after the progress of the sequence once the batch is appended
 * @param timestampMs the timestamp of the batch's events that have none of their own
 */
public record SequenceDedupToken(
    @JsonProperty("producer") ProducerKey producer,
    @JsonProperty("sequence") long sequence,
    @JsonProperty("before") Mark before,
    @JsonProperty("after") Mark after,
    @JsonProperty("timestampMs") long timestampMs)
    implements DedupToken {
  /** Returns this claim for events that got another time. */
  public SequenceDedupToken at(long otherTimestampMs) {
    return new SequenceDedupToken(producer, sequence, before, after, otherTimestampMs);
  }

  /**
   * The identity of a producer. Immutable.
   *
   * @param producerId the id from the registration
   * @param epoch the producer's epoch, which is 0
   */
  public record ProducerKey(
      @JsonProperty("producerId") long producerId, @JsonProperty("epoch") short epoch)
      implements Comparable<ProducerKey> {
    /** Returns the key of a producer of the HTTP interface. */
    public static ProducerKey ofHttp(long producerId) {
      return new ProducerKey(producerId, (short) 0);
    }

    @Override
    public int compareTo(ProducerKey other) {
      int byId = Long.compare(producerId, other.producerId);
      return byId != 0 ? byId : Short.compare(epoch, other.epoch);
    }
  }

  /**
   * The progress of a sequence in one partition. Immutable.
   *
   * @param line the number of the last event in its request or stream, from 0; -1 before the first
   *     event
   * @param checksum the checksum of all events of the partition up to that one, including their
   *     line numbers
   */
  public record Mark(@JsonProperty("line") long line, @JsonProperty("checksum") long checksum) {
    /** The mark before the first event. */
    public static final Mark START = new Mark(-1, 0);
  }
}
