package io.ottla.state.producer;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.OptBoolean;
import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.platform.codec.Kind;
import io.ottla.platform.json.JsonMappers;
import io.ottla.state.producer.IdWindow.JobLoss;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Deduplicates a batch by its event ids. The batch is appended only if the partition knows none of
 * them. Immutable.
 *
 * <pre>{@code
 * level 1   int count | count × event | int partitionCount                       big-endian
 * level 2   int ~count | count × (event | int hashExtension) | int partitionCount
 *           | long checkedCount
 * event     long idHash | long checksum | long timestampMs
 * }</pre>
 *
 * @param events one fingerprint per record in the batch, without duplicate ids
 * @param partitionCount the topic's partition count when the partition was selected
 * @param checkedCount the number of records that the partition's id log had when the leader found
 *     none of the ids in it; or {@link #UNCHECKED} or {@link #ON_HEAP}
 */
@Kind(5)
public record IdDedupToken(List<Fingerprint> events, int partitionCount, long checkedCount)
    implements DedupToken {
  /** The leader has yet to look up the ids. Requires feature level 2. */
  public static final long UNCHECKED = -1;

  /** Each replica looks up the ids in an {@link IdWindow}, as at feature level 1. */
  public static final long ON_HEAP = -2;

  /** Hand-written, because it has an element for each event. */
  public static final BinaryCodec<IdDedupToken> CODEC =
      BinaryCodec.of(
          IdDedupToken.class,
          (ids, out) -> out.fill(ids.sizeBytes(), ids::writeTo),
          IdDedupToken::readFrom);

  private static final int EVENT_BYTES = 3 * Long.BYTES;

  /** Creates a token of feature level 1. */
  public IdDedupToken(List<Fingerprint> events, int partitionCount) {
    this(events, partitionCount, ON_HEAP);
  }

  /**
   * Identifies an event for deduplication.
   *
   * @param idHash see {@link IdHash#high}; {@link #NO_ID} if the event has no id
   * @param checksum the checksum of the event's id, key and value
   * @param timestampMs the record timestamp, which tells a retry from an event that replaces a
   *     cancelled job. If negative, it has a {@linkplain #marked mark} for that
   * @param hashExtension see {@link IdHash#extension}
   */
  public record Fingerprint(
      long idHash,
      long checksum,
      long timestampMs,
      @JsonInclude(Include.NON_DEFAULT)
          @JacksonInject(value = JsonMappers.ZERO_IF_ABSENT, useInput = OptBoolean.TRUE)
          int hashExtension) {
    /** The hash of an event without an id. */
    public static final long NO_ID = 0;

    private static final int TIME_BITS = 43;
    private static final long TIME_MASK = (1L << TIME_BITS) - 1;

    /** Creates a fingerprint of feature level 1. */
    public Fingerprint(long idHash, long checksum, long timestampMs) {
      this(idHash, checksum, timestampMs, IdHash.NO_EXTENSION);
    }

    /**
     * Returns a timestamp with a mark, for an event whose retry is stored under another timestamp.
     * Requires feature level 2.
     *
     * <pre>{@code
     * 1 | the lowest 20 bits of the mark | 43 bits of the timestamp
     * }</pre>
     */
    public static long marked(long timestampMs, long mark) {
      return Long.MIN_VALUE | (mark << TIME_BITS) | (timestampMs & TIME_MASK);
    }

    /** Removes the mark from a timestamp, if it has one. */
    public static long unmarked(long timestampMs) {
      return timestampMs < 0 ? timestampMs & TIME_MASK : timestampMs;
    }

    /** Returns the timestamp of an {@link IdWindow.IdEntry}, given that of its stored record. */
    private long withMark(long storedMs) {
      return timestampMs < 0 ? marked(storedMs, timestampMs >> TIME_BITS) : storedMs;
    }

    /** Returns whether this event has the mark of an earlier one, or else its timestamp. */
    public boolean isRetryOf(IdWindow.IdEntry original) {
      return timestampMs < 0
          ? timestampMs >> TIME_BITS == original.timestampMs() >> TIME_BITS
          : timestampMs == original.timestampMs();
    }

    /** Returns the entry of this event, once it has been appended. */
    public IdWindow.IdEntry toEntry(long offset, long storedTimestampMs, long appendTimeMs) {
      return new IdWindow.IdEntry(
          idHash, checksum, withMark(storedTimestampMs), offset, appendTimeMs, JobLoss.NONE);
    }
  }

  /** Returns the number of bytes that {@link #writeTo} writes. */
  public int sizeBytes() {
    int extraBytes = checkedCount == ON_HEAP ? 0 : Long.BYTES + events.size() * Integer.BYTES;
    return 2 * Integer.BYTES + events.size() * EVENT_BYTES + extraBytes;
  }

  private void writeTo(ByteBuffer out) {
    boolean isExtended = checkedCount != ON_HEAP;
    out.putInt(isExtended ? ~events.size() : events.size());
    for (Fingerprint event : events) {
      out.putLong(event.idHash()).putLong(event.checksum()).putLong(event.timestampMs());
      if (isExtended) {
        out.putInt(event.hashExtension());
      }
    }
    out.putInt(partitionCount);
    if (isExtended) {
      out.putLong(checkedCount);
    }
  }

  private static IdDedupToken readFrom(ByteBuffer in) throws CorruptEntryException {
    int header = in.getInt();
    boolean isExtended = header < 0;
    int count = isExtended ? ~header : header;
    if (count > in.remaining() / EVENT_BYTES) {
      throw new CorruptEntryException("invalid event id count: count=" + count);
    }

    List<Fingerprint> events = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      events.add(
          new Fingerprint(
              in.getLong(),
              in.getLong(),
              in.getLong(),
              isExtended ? in.getInt() : IdHash.NO_EXTENSION));
    }
    return new IdDedupToken(events, in.getInt(), isExtended ? in.getLong() : ON_HEAP);
  }
}
