package io.ottla.state.producer;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.platform.codec.Kind;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;

/**
 * Deduplicates a batch by its event ids. The batch is appended only if none of them is in the
 * partition's {@link IdWindow}. Immutable.
 *
 * <pre>{@code
 * int count | count × (long idHash | long checksum | long timestampMs)   big-endian
 * | int partitionCount
 * }</pre>
 *
 * @param events one fingerprint per record in the batch, without duplicate ids
 * @param partitionCount the topic's partition count when the partition was selected
 */
@Kind(5)
public record IdDedupToken(List<Fingerprint> events, int partitionCount) implements DedupToken {
  /** Hand-written, because it has an element for each event. */
  public static final BinaryCodec<IdDedupToken> CODEC =
      BinaryCodec.of(
          IdDedupToken.class,
          (ids, out) -> out.fill(ids.sizeBytes(), ids::writeTo),
          IdDedupToken::readFrom);

  private static final int EVENT_BYTES = 3 * Long.BYTES;

  /**
   * Identifies an event for deduplication.
   *
   * @param idHash 64 bits of the id's SHA-256 hash, or {@link #NO_ID}
   * @param checksum the checksum of the event's id, key and value
   * @param timestampMs the record timestamp, which tells a retry from an event that replaces a
   *     cancelled job. If negative, it has a {@linkplain #marked mark} for that
   */
  public record Fingerprint(long idHash, long checksum, long timestampMs) {
    /** The hash of an event without an id. */
    public static final long NO_ID = 0;

    /** More than the deadline of the libraries' retries. */
    private static final long MAX_RETRY_DELAY_MS = 300_000;

    private static final int TIME_BITS = 43;
    private static final long TIME_MASK = (1L << TIME_BITS) - 1;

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
    public long withMark(long storedMs) {
      return timestampMs < 0 ? marked(storedMs, timestampMs >> TIME_BITS) : storedMs;
    }

    /** Returns whether this event has the mark of an earlier one, or else its timestamp. */
    public boolean isRetryOf(IdWindow.IdEntry original) {
      return timestampMs < 0
          ? timestampMs >> TIME_BITS == original.timestampMs() >> TIME_BITS
          : timestampMs == original.timestampMs();
    }

    /**
     * Returns whether the client created this event shortly before another one. It may then be the
     * late retry of an event that the other one has replaced.
     */
    public boolean shortlyPrecedes(IdWindow.IdEntry original) {
      long leadMs = clientTimeMs(original.timestampMs()) - unmarked(timestampMs);
      return leadMs > 0 && leadMs <= MAX_RETRY_DELAY_MS;
    }

    /**
     * Returns the time that a mark stands for, which is near the stored one. Mark 0 stands for
     * none.
     */
    private static long clientTimeMs(long timestampMs) {
      if (timestampMs >= 0) {
        return timestampMs;
      }
      int unusedBits = TIME_BITS + 1;
      long mark = timestampMs >> TIME_BITS;
      long storedMs = unmarked(timestampMs);
      long skewMs = ((mark - storedMs) << unusedBits) >> unusedBits;
      return timestampMs == marked(storedMs, /* mark= */ 0) ? 0 : storedMs + skewMs;
    }

    /** Returns the hash of an id, which is never {@link #NO_ID}. */
    public static long hashOf(byte[] id) {
      try {
        long hash = ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(id)).getLong();
        return hash == NO_ID ? ~hash : hash;
      } catch (NoSuchAlgorithmException e) {
        throw new IllegalStateException("every Java platform provides SHA-256", e);
      }
    }
  }

  /** Returns the number of bytes that {@link #writeTo} writes. */
  public int sizeBytes() {
    return 2 * Integer.BYTES + events.size() * EVENT_BYTES;
  }

  private void writeTo(ByteBuffer out) {
    out.putInt(events.size());
    for (Fingerprint event : events) {
      out.putLong(event.idHash()).putLong(event.checksum()).putLong(event.timestampMs());
    }
    out.putInt(partitionCount);
  }

  private static IdDedupToken readFrom(ByteBuffer in) throws CorruptEntryException {

    int count = in.getInt();
    if (count < 0 || count > in.remaining() / EVENT_BYTES) {
      throw new CorruptEntryException("invalid event id count: count=" + count);
    }
    List<Fingerprint> events = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      events.add(new Fingerprint(in.getLong(), in.getLong(), in.getLong()));
    }
    return new IdDedupToken(events, in.getInt());
  }
}
