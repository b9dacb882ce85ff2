package io.ottla.replication.journal;

import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * The contents of a journal entry: the payload, preceded by a header that the leader fills in.
 * Immutable.
 *
 * <h2>Format</h2>
 *
 * <pre>{@code
 *  0  version        u8    2
 *  1  proposalTerm   i64   equal to the term of the entry
 *  9  commitIndex    i64   the leader's commit index; evidence that all entries up to it
 *                          were committed (see JournalScan)
 * 17  appendTimeMs   i64   the leader's guarded time
 * 25  wallTimeMs     i64   the leader's wall-clock time, in epoch milliseconds
 * 33  stamp          i64   random value shared by all entries of a term; hidden from clients,
 *                          so that a crafted payload cannot be mistaken for an entry
 * 41  payload
 * }</pre>
 *
 * Numbers are big-endian. The journal entry's checksum covers the entire envelope.
 */
public record Envelope(
    long proposalTerm,
    long commitIndex,
    long appendTimeMs,
    long wallTimeMs,
    long stamp,
    ByteString payload) {
  static final int WALL_TIME_POSITION = 25;
  static final int STAMP_POSITION = 33;
  static final int HEADER_BYTES = 41;
  static final byte VERSION = 2;

  /** Serializes the envelope without copying the payload. */
  public ByteString toBytes() {
    ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
    header.put(VERSION);
    header
        .putLong(proposalTerm)
        .putLong(commitIndex)
        .putLong(appendTimeMs)
        .putLong(wallTimeMs)
        .putLong(stamp);
    return UnsafeByteOperations.unsafeWrap(header.flip()).concat(payload);
  }

  /** Parses an envelope. Returns empty if the input is too short or has a different version. */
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
            header.getLong(),
            bytes.substring(HEADER_BYTES)));
  }
}
