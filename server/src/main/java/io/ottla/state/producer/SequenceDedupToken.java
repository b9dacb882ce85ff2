package io.ottla.state.producer;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.platform.codec.Kind;
import io.ottla.security.authorization.Owner;

/**
 * Deduplicates a batch by the sequence number of an HTTP producer's request. Requests may arrive
 * out of order within a window, and a streaming request may append several batches under one
 * sequence number. Immutable.
 *
 * <p>On a mismatch, nothing is appended, and the result contains the partition's state. The server
 * compares that state with <em>after</em>:
 *
 * <ul>
 *   <li>If they are equal, the request is a retry and receives the original response.
 *   <li>If the partition has a longer prefix of an upload, the lines of that prefix are skipped,
 *       and only their checksum is compared.
 *   <li>Otherwise the request fails with {@code 409 sequence_reused}.
 * </ul>
 *
 * <p>Attempts may therefore split a body into different chunks, and may even run concurrently.
 *
 * <p>The token adds 63 bytes to the journal.
 *
 * @param sequence the request's sequence number, which increases per producer
 * @param before the progress that the request must have reached in the partition for this batch to
 *     be appended
 * @param after the request's progress after this batch
 * @param timestampMs the default timestamp for the batch's events that do not specify one
 * @param owner the owner to which new producer state is attributed
 * @param partitioning how the request has assigned its events to partitions
 */
@Kind(2)
public record SequenceDedupToken(
    @JsonProperty("producer") ProducerKey producer,
    @JsonProperty("sequence") long sequence,
    @JsonProperty("before") Mark before,
    @JsonProperty("after") Mark after,
    @JsonProperty("timestamp_ms") long timestampMs,
    @JsonProperty("owner") Owner owner,
    @JsonProperty("partitioning") Partitioning partitioning)
    implements DedupToken {
  /** Creates a token that passes every fence. */
  public SequenceDedupToken(
      ProducerKey producer, long sequence, Mark before, Mark after, long timestampMs, Owner owner) {
    this(producer, sequence, before, after, timestampMs, owner, Partitioning.NONE);
  }

  /** Returns a copy with the given default timestamp. */
  public SequenceDedupToken withTimestamp(long newTimestampMs) {
    return new SequenceDedupToken(
        producer, sequence, before, after, newTimestampMs, owner, partitioning);
  }

  /**
   * The partition count with which a request assigns its events. All attempts of one sequence must
   * use the same. Immutable.
   *
   * @param isRecorded whether a partition is known to have recorded the count for this sequence.
   *     Later attempts then find it there, so the batch passes every fence
   */
  public record Partitioning(
      @JsonProperty("count") int count, @JsonProperty("recorded") boolean isRecorded) {
    /** For a sequence that is not deduplicated per partition, such as that of a transaction. */
    public static final Partitioning NONE = new Partitioning(0, true);

    /** Returns whether a partition with this fence rejects the batch. */
    public boolean isFencedBy(int fence) {
      return !isRecorded && count < fence;
    }
  }

  /**
   * A producer id and epoch. Immutable.
   *
   * @param producerId the id allocated by the cluster, or a negative hash for an HTTP producer that
   *     is not registered
   * @param epoch the producer epoch; always 0 for HTTP producers
   */
  public record ProducerKey(
      @JsonProperty("producer_id") long producerId, @JsonProperty("epoch") short epoch)
      implements Comparable<ProducerKey> {
    /** Returns the key of an HTTP producer. */
    public static ProducerKey ofHttp(long producerId) {
      return new ProducerKey(producerId, (short) 0);
    }

    /** Returns whether the cluster has allocated the id. */
    @JsonIgnore
    public boolean isRegistered() {
      return producerId >= 0;
    }

    @Override
    public int compareTo(ProducerKey other) {
      int byId = Long.compare(producerId, other.producerId);
      return byId != 0 ? byId : Short.compare(epoch, other.epoch);
    }
  }

  /**
   * Marks how much of a request has been appended to one partition. Immutable.
   *
   * @param line the zero-based index of the last appended event within its request or stream, or -1
   *     before the first event
   * @param checksum the cumulative checksum of the request's events for this partition up to that
   *     event, including their line numbers
   */
  public record Mark(@JsonProperty("line") long line, @JsonProperty("checksum") long checksum) {
    /** The mark before the first event. */
    public static final Mark START = new Mark(-1, 0);
  }
}
