package io.ottla.replication.journal;

import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Records a journal truncation until an entry written after it is durable. A new leader may make a
 * replica truncate entries that it acked but that were never committed. If the process crashes
 * before new entries arrive, the journal ends before its ack watermark. This marker distinguishes
 * that case from data loss. Immutable.
 *
 * <pre>{@code
 * <broker>/raft/<group>/truncation     fromIndex i64 | term i64 | crc32c of both i32
 * }</pre>
 *
 * <p>Invariant: the marker is durable before any entry is truncated, and durably removed before any
 * entry written after the truncation is considered durable (see {@link JournalSyncer}).
 *
 * @param fromIndex the first truncated index
 * @param term the term of the leader that caused the truncation. Entries acked afterwards have at
 *     least this term, so a stale marker cannot hide later data loss
 */
public record TruncationMarker(long fromIndex, long term) {
  private static final String NAME = "truncation";
  private static final int BODY_BYTES = 2 * Long.BYTES;
  private static final int SIZE_BYTES = BODY_BYTES + Integer.BYTES;

  private static Path path(Path journal) {
    return journal.resolveSibling(NAME);
  }

  /** Reads a journal's marker. Returns empty if it is missing or corrupt. */
  public static Optional<TruncationMarker> read(Disk disk, Path journal) throws IOException {
    Path path = path(journal);
    if (!disk.exists(path)) {
      return Optional.empty();
    }
    byte[] bytes = disk.readAll(path);
    if (bytes.length != SIZE_BYTES
        || ByteBuffer.wrap(bytes).getInt(BODY_BYTES) != checksum(bytes)) {
      return Optional.empty();
    }
    ByteBuffer in = ByteBuffer.wrap(bytes);
    return Optional.of(new TruncationMarker(in.getLong(), in.getLong()));
  }

  /** Durably writes the marker next to the journal directory. */
  void write(Disk disk, Path journal) throws IOException {
    byte[] bytes = new byte[SIZE_BYTES];
    ByteBuffer.wrap(bytes).putLong(fromIndex).putLong(term);
    ByteBuffer.wrap(bytes).putInt(BODY_BYTES, checksum(bytes));
    disk.writeDurably(path(journal), bytes);
  }

  /** Durably removes a journal's marker, if it exists. */
  public static void remove(Disk disk, Path journal) throws IOException {
    disk.delete(path(journal));
    disk.forceDirectory(journal.getParent());
  }

  private static int checksum(byte[] bytes) {
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, 0, BODY_BYTES);
    return (int) checksum.getValue();
  }

  /**
   * Returns whether this truncation accounts for a journal that ends before its last acked entry.
   *
   * @param lastEntry the last entry in the journal
   * @param acked the last entry that the replica acked
   */
  public boolean explainsMissingEntries(TermIndex lastEntry, TermIndex acked) {
    return acked.getTerm() < term
        && acked.getIndex() >= fromIndex
        && lastEntry.getIndex() >= fromIndex - 1;
  }
}
