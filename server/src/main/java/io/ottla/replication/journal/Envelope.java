package io.ottla.replication.journal;

import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * The content of a journal entry: a payload, and what its leader knew when it decided the entry.
 * Immutable.
 *
 * <h2>Bytes</h2>
 *
 * <pre>{@code
 *  0  version, 2        u8
 *  1  decidingTerm      i64   equals the term of the entry
 *  9  commitIndex       i64   the leader's last committed index: proves that everything up to it
 *                             was committed (see JournalScan)
 * 17  appendTimeMs      i64   the leader's clock, milliseconds since the epoch
 * 25  stamp             i64   random, the same for all entries of a leader's term: who sends
 *                             payloads does not know it, so they cannot pass for entries
 * 33  payload
 * }</pre>
 *
 * Numbers are big-endian. The journal's own checksum covers the whole envelope.
 */
public record Envelope(
    long decidingTerm, long commitIndex, long appendTimeMs, long stamp, ByteString payload) {
  static final int STAMP_POSITION = 25;
  static final int HEADER_BYTES = 33;
  static final byte VERSION = 2;

  /** Returns the envelope's bytes without copying the payload. */
  public ByteString toBytes() {
    ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
    header.put(VERSION);
    header.putLong(decidingTerm).putLong(commitIndex).putLong(appendTimeMs).putLong(stamp);
    return UnsafeByteOperations.unsafeWrap(header.flip()).concat(payload);
  }

  /** Parses an envelope. Returns empty if these are not the bytes of one. */
  public static Optional<Envelope> parse(ByteString bytes) {
    if (bytes.size() < HEADER_BYTES || bytes.byteAt(0) != VERSION) {
      return Optional.empty();
    }
    ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
    bytes.substring(0, HEADER_BYTES).copyTo(header);
    header.flip().position(1);
    return Optional.of(
        new Envelope(
            header.getLong(),
            header.getLong(),
            header.getLong(),
            header.getLong(),
            bytes.substring(HEADER_BYTES)));
  }
}
