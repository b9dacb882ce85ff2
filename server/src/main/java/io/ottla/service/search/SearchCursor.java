package io.ottla.service.search;

import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.Varint;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * Where a search goes on.
 *
 * <pre>{@code
 * byte version = 1 | 16 bytes topic id | int filterCode
 * varints: the first offset, then the distance of each offset from the one before | int crc32c
 * }</pre>
 *
 * in base64url without padding. The checksum finds garbled cursors, but it is no signature. So the
 * content is checked like any other input. Immutable.
 *
 * @param filterCode tells whether the search still has the same filters
 * @param offsets those of a {@link SearchPlan}, none negative
 */
record SearchCursor(UUID topicId, int filterCode, List<Long> offsets) {
  private static final byte VERSION = 1;
  private static final int HEAD_BYTES = 1 + 16 + Integer.BYTES;
  private static final int LONGEST_VARINT_BYTES = 10;

  SearchCursor {
    offsets = List.copyOf(offsets);
  }

  /** Returns the cursor as text: letters, digits, {@code -} and {@code _}. */
  String encode() {
    int mostBytes = HEAD_BYTES + LONGEST_VARINT_BYTES * offsets.size() + Integer.BYTES;
    ByteBuffer out = ByteBuffer.allocate(mostBytes).put(VERSION);
    out.putLong(topicId.getMostSignificantBits()).putLong(topicId.getLeastSignificantBits());
    out.putInt(filterCode);
    long previous = 0;
    for (long offset : offsets) {
      out.position(Varint.put(out.array(), out.position(), offset - previous));
      previous = offset;
    }
    out.putInt(checksum(out.array(), out.position()));
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(Arrays.copyOf(out.array(), out.position()));
  }

  /** Reads a cursor from text; empty if the text is not a valid cursor. */
  static Optional<SearchCursor> decode(String text) {
    try {
      byte[] bytes = Base64.getUrlDecoder().decode(text);
      int contentBytes = bytes.length - Integer.BYTES;
      if (contentBytes < HEAD_BYTES
          || ByteBuffer.wrap(bytes).getInt(contentBytes) != checksum(bytes, contentBytes)) {
        return Optional.empty();
      }
      ByteBuffer in = ByteBuffer.wrap(bytes, 0, contentBytes);
      if (in.get() != VERSION) {
        return Optional.empty();
      }
      UUID topicId = new UUID(in.getLong(), in.getLong());
      int filterCode = in.getInt();
      List<Long> offsets = new ArrayList<>();
      long offset = 0;
      while (in.hasRemaining()) {
        offset += Varint.read(in);
        if (offset < 0) {
          return Optional.empty();
        }
        offsets.add(offset);
      }
      return Optional.of(new SearchCursor(topicId, filterCode, offsets));
    } catch (IllegalArgumentException | BufferUnderflowException | CorruptBatchException e) {
      return Optional.empty();
    }
  }

  private static int checksum(byte[] bytes, int lengthBytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, lengthBytes);
    return (int) crc.getValue();
  }
}
