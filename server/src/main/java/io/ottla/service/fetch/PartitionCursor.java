package io.ottla.service.fetch;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Optional;
import java.util.UUID;

/**
 * The position of a read of one partition. The topic id distinguishes it from the same offset in a
 * recreated topic, and the leader epoch from an offset that was reused after a rewind or an unclean
 * recovery. Immutable.
 *
 * <p>Clients get these bytes in URL-safe Base64:
 *
 * <pre>{@code
 * byte version | UUID topicId | int partition | long nextOffset | int leaderEpoch
 * }</pre>
 *
 * @param leaderEpoch the leader epoch of the record before {@code nextOffset} or of a later one; -1
 *     if unknown
 */
public record PartitionCursor(UUID topicId, int partition, long nextOffset, int leaderEpoch) {
  private static final byte VERSION = 2;
  private static final int SIZE_BYTES =
      1 + 2 * Long.BYTES + Integer.BYTES + Long.BYTES + Integer.BYTES;

  /** Returns the cursor of an earlier offset of the same log. */
  public PartitionCursor at(long offset) {
    return new PartitionCursor(topicId, partition, offset, leaderEpoch);
  }

  /** Returns the cursor as ASCII text that needs no escaping in JSON or a URL. */
  public byte[] encode() {
    ByteBuffer bytes = ByteBuffer.allocate(SIZE_BYTES).put(VERSION);
    bytes.putLong(topicId.getMostSignificantBits()).putLong(topicId.getLeastSignificantBits());
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encode(bytes.putInt(partition).putLong(nextOffset).putInt(leaderEpoch).array());
  }

  /** Decodes a cursor, or returns empty if the text is not one. */
  public static Optional<PartitionCursor> decode(String text) {
    ByteBuffer bytes;
    try {
      bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
    if (bytes.remaining() != SIZE_BYTES || bytes.get() != VERSION) {
      return Optional.empty();
    }
    var topicId = new UUID(bytes.getLong(), bytes.getLong());
    return Optional.of(
            new PartitionCursor(topicId, bytes.getInt(), bytes.getLong(), bytes.getInt()))
        .filter(cursor -> cursor.nextOffset() >= 0);
  }
}
