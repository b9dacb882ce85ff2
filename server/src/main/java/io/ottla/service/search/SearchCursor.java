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
 * The position at which a search resumes. Immutable.
 *
 * <pre>{@code
 * byte version = 1 | 16 bytes topic id | int filterHash
 * varints: the first offset, then each offset as a delta from the previous one | int crc32c
 * }</pre>
 *
 * <p>The bytes are encoded as base64url without padding. The checksum detects accidental corruption
 * but is not a signature, so the content is validated as untrusted input.
 *
 * @param filterHash a hash of the filters, used to detect that they changed between requests
 * @param offsets the non-negative offsets returned by {@link SearchPlan#offsets}
 */
record SearchCursor(UUID topicId, int filterHash, List<Long> offsets) {
  private static final byte VERSION = 1;
  private static final int HEADER_BYTES = 1 + 16 + Integer.BYTES;
  private static final int MAX_VARINT_BYTES = 10;

  SearchCursor {
    offsets = List.copyOf(offsets);
  }

  /** Encodes the cursor as a URL-safe string of letters, digits, {@code -} and {@code _}. */
  String encode() {
    int maxBytes = HEADER_BYTES + MAX_VARINT_BYTES * offsets.size() + Integer.BYTES;
    ByteBuffer out = ByteBuffer.allocate(maxBytes).put(VERSION);
    out.putLong(topicId.getMostSignificantBits()).putLong(topicId.getLeastSignificantBits());
    out.putInt(filterHash);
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

  /** Decodes a cursor, or returns empty if the text is not a valid cursor. */
  static Optional<SearchCursor> decode(String text) {
    try {
      byte[] bytes = Base64.getUrlDecoder().decode(text);
      int contentBytes = bytes.length - Integer.BYTES;
      if (contentBytes < HEADER_BYTES
          || ByteBuffer.wrap(bytes).getInt(contentBytes) != checksum(bytes, contentBytes)) {
        return Optional.empty();
      }
      ByteBuffer in = ByteBuffer.wrap(bytes, 0, contentBytes);
      if (in.get() != VERSION) {
        return Optional.empty();
      }
      UUID topicId = new UUID(in.getLong(), in.getLong());
      int filterHash = in.getInt();
      List<Long> offsets = new ArrayList<>();
      long offset = 0;
      while (in.hasRemaining()) {
        offset += Varint.read(in);
        if (offset < 0) {
          return Optional.empty();
        }
        offsets.add(offset);
      }
      return Optional.of(new SearchCursor(topicId, filterHash, offsets));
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
