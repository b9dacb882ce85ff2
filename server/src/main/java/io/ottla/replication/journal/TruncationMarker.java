package io.ottla.replication.journal;

import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The note of a cut of a journal, for as long as nothing counts as forced behind the cut. A later
 * leader has a replica cut off entries that the replica has acked, but that were never committed.
 * If the process ends before the replica has other entries, the replica has less than it acked, and
 * yet has lost nothing. Immutable.
 *
 * <pre>{@code
 * <broker>/raft/<group>/cut     from i64 | term i64 | crc32c of both i32
 * }</pre>
 *
 * <p>Always true: the note is durable before an entry is cut off. It is durably gone before an
 * entry that was written behind the cut counts as forced ({@link JournalNames}).
 *
 * @param from the first index that was cut off
 * @param term the term of the leader that had it cut off. What the replica acked later has this
 *     term or a newer one, so an old copy of the note explains no later loss
 */
public record TruncationMarker(long from, long term) {
  private static final String NAME = "cut";
  private static final int SUMMED_BYTES = 2 * Long.BYTES;
  private static final int SIZE_BYTES = SUMMED_BYTES + Integer.BYTES;

  private static Path path(Path journal) {
    return journal.resolveSibling(NAME);
  }

  /** Returns the note beside a journal; empty if there is none, or if it is damaged. */
  public static Optional<TruncationMarker> read(Disk disk, Path journal) throws IOException {
    Path path = path(journal);
    if (!disk.exists(path)) {
      return Optional.empty();
    }
    byte[] bytes = disk.readAll(path);
    if (bytes.length != SIZE_BYTES || ByteBuffer.wrap(bytes).getInt(SUMMED_BYTES) != sum(bytes)) {
      return Optional.empty();
    }
    ByteBuffer in = ByteBuffer.wrap(bytes);
    return Optional.of(new TruncationMarker(in.getLong(), in.getLong()));
  }

  /** Writes the note beside a journal. It is durable when this returns. */
  void write(Disk disk, Path journal) throws IOException {
    byte[] bytes = new byte[SIZE_BYTES];
    ByteBuffer.wrap(bytes).putLong(from).putLong(term);
    ByteBuffer.wrap(bytes).putInt(SUMMED_BYTES, sum(bytes));
    disk.writeDurably(path(journal), bytes);
  }

  /** Removes the note beside a journal, if there is one. It is durably gone when this returns. */
  public static void remove(Disk disk, Path journal) throws IOException {
    disk.delete(path(journal));
    disk.forceDirectory(journal.getParent());
  }

  private static int sum(byte[] bytes) {
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, 0, SUMMED_BYTES);
    return (int) checksum.getValue();
  }

  /**
   * Returns whether the cut is the reason why a replica has less than it acked.
   *
   * @param end the last entry that the replica has
   * @param acked the last entry that the replica has acked
   */
  public boolean explains(TermIndex end, TermIndex acked) {
    return acked.getTerm() < term && acked.getIndex() >= from && end.getIndex() >= from - 1;
  }
}
