package io.ottla.state.producer;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The ids of a batch's events. The batch is appended only if its partition remembers none of them.
 * Immutable.
 *
 * <pre>{@code
 * int mostIds | int count | count × (long idHash | long checksum | long timestampMs)   big-endian
 * }</pre>
 *
 * @param mostIds the number of ids that the data group's partitions may remember together. The
 *     leader's memory decides it for all replicas
 * @param events one element for each record of the batch; no id occurs twice
 */
public record IdDedupToken(int mostIds, List<Fingerprint> events) implements DedupToken {
  private static final int EVENT_BYTES = 3 * Long.BYTES;

  /**
   * The numbers by which a partition recognizes an event.
   *
   * @param idHash 64 bits of the id's SHA-256, or {@link #NO_ID}
   * @param checksum the checksum of the event's id, key and value
   * @param timestampMs the time of the event's record
   */
  public record Fingerprint(long idHash, long checksum, long timestampMs) {
    /** The hash of an event without an id. */
    public static final long NO_ID = 0;
  }

  /** Returns the number of bytes that {@link #writeTo} writes. */
  public int sizeBytes() {
    return 2 * Integer.BYTES + events.size() * EVENT_BYTES;
  }

  public void writeTo(ByteBuffer out) {
    out.putInt(mostIds).putInt(events.size());
    for (Fingerprint event : events) {
      out.putLong(event.idHash()).putLong(event.checksum()).putLong(event.timestampMs());
    }
  }

  public static IdDedupToken readFrom(ByteBuffer in) throws CorruptEntryException {
    int mostIds = in.getInt();
    int count = in.getInt();
    if (count < 0 || count > in.remaining() / EVENT_BYTES) {
      throw new CorruptEntryException("ids with an impossible count: count=" + count);
    }
    List<Fingerprint> events = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      events.add(new Fingerprint(in.getLong(), in.getLong(), in.getLong()));
    }
    return new IdDedupToken(mostIds, events);
  }
}
