package io.ottla.storage.ids;

import java.nio.ByteBuffer;

/**
 * One record of an {@link IdLog}. The log interprets only its hash and its time. Immutable.
 *
 * <pre>{@code
 * 0           8                   12                 16              24                 32
 * | long hash | int hashExtension | uint timeSeconds | long checksum | long timestampMs | long offset |
 * }</pre>
 *
 * @param hash the key by which the record is found
 * @param timeMs the guarded time at which its window begins. It is stored rounded up to a second
 */
public record IdRecord(
    long hash, int hashExtension, long timeMs, long checksum, long timestampMs, long offset) {
  /** The size of a stored record. */
  public static final int BYTES = 40;

  private static final long SECOND_MS = 1000;

  /** Returns the record at a position of a buffer. */
  public static IdRecord readAt(ByteBuffer in, int position) {
    return new IdRecord(
        in.getLong(position),
        in.getInt(position + 8),
        Integer.toUnsignedLong(in.getInt(position + 12)) * SECOND_MS,
        in.getLong(position + 16),
        in.getLong(position + 24),
        in.getLong(position + 32));
  }

  /** Writes the record at the position of a buffer, and advances that. */
  public void writeTo(ByteBuffer out) {
    out.putLong(hash).putInt(hashExtension).putInt((int) Math.ceilDiv(timeMs, SECOND_MS));
    out.putLong(checksum).putLong(timestampMs).putLong(offset);
  }
}
