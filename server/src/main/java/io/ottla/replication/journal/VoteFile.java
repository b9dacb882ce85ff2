package io.ottla.replication.journal;

import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Properties;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and repairs the Ratis file {@code raft-meta}, which stores the current term and the
 * replica's vote in that term. The file has no checksum, so one is stored in the ack watermark.
 * Stateless.
 *
 * <p>A replica must never vote twice in a term (Raft paper, section 5.2). If the file cannot be
 * trusted, the replica advances to a term higher than any in which it may have voted.
 */
public final class VoteFile {
  private static final Logger LOG = LoggerFactory.getLogger(VoteFile.class);
  public static final String NAME = "raft-meta";

  /**
   * Maximum by which the file's term may exceed all known terms. A higher term indicates
   * corruption.
   */
  private static final long MAX_TERMS_AHEAD = 1_000;

  private VoteFile() {}

  /**
   * The checksum and term of a vote file.
   *
   * @param checksum the file length in the upper 32 bits and the CRC32C of its contents in the
   *     lower 32 bits
   * @param term the current term, or empty if Ratis would fail to parse the file
   */
  public record Summary(long checksum, OptionalLong term) {}

  /** Reads the file. Returns empty if it does not exist. */
  public static Optional<Summary> read(Disk disk, Path journal) throws IOException {
    byte[] bytes;
    try {
      bytes = disk.readAll(journal.resolve(NAME));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    long checksum = (long) bytes.length << Integer.SIZE | crc.getValue();
    return Optional.of(new Summary(checksum, term(bytes)));
  }

  /** Returns the current term, or empty if the file is missing or Ratis would fail to parse it. */
  public static OptionalLong term(Disk disk, Path journal) throws IOException {
    return read(disk, journal).map(Summary::term).orElse(OptionalLong.empty());
  }

  private static OptionalLong term(byte[] bytes) {
    Properties properties = new Properties();
    try {
      properties.load(new StringReader(new String(bytes, StandardCharsets.UTF_8)));
      long term = Long.parseLong(properties.getProperty("term", "none"));
      return properties.getProperty("votedFor") == null || term < 0
          ? OptionalLong.empty()
          : OptionalLong.of(term);
    } catch (IOException | IllegalArgumentException e) {
      return OptionalLong.empty();
    }
  }

  /**
   * Ensures that the replica cannot vote twice in a term. A missing or untrusted file is replaced
   * with one that has no vote and a term higher than all known terms.
   *
   * <p>A file with a plausibly higher term than the watermark is trusted, because the watermark is
   * written shortly after a vote and the process may crash in between.
   *
   * @param watermark the broker's ack watermark for the group
   * @param latestTerm the highest term known in this process, including the terms in the journal
   */
  public static void repair(Disk disk, Path journal, AckWatermark watermark, long latestTerm)
      throws IOException {
    Optional<Summary> vote = read(disk, journal);
    long term = vote.flatMap(summary -> summary.term().stream().boxed().findAny()).orElse(-1L);
    boolean newerThanWatermark =
        term > watermark.term() && term <= Math.max(latestTerm, watermark.term()) + MAX_TERMS_AHEAD;
    boolean matchesWatermark =
        vote.isPresent()
            && (watermark.voteChecksum().isEmpty()
                || watermark.voteChecksum().getAsLong() == vote.get().checksum());
    if (term >= 0 && (newerThanWatermark || matchesWatermark)) {
      return;
    }
    long plausibleTerm =
        term <= Math.max(latestTerm, watermark.term()) + MAX_TERMS_AHEAD ? term : -1;
    long safeTerm = Math.max(Math.max(latestTerm, watermark.term()), plausibleTerm) + 1;
    LOG.warn(
        "raft-meta is {}, repairing it: path={} term={} watermarkTerm={} newTerm={}",
        vote.isEmpty() ? "missing" : "damaged",
        journal.resolve(NAME),
        term,
        watermark.term(),
        safeTerm);
    disk.createDirectories(journal);
    writeUnvoted(disk, journal, safeTerm);
    disk.forceDirectory(journal.getParent());
  }

  /** Durably writes a vote file with the given term and no vote. */
  public static void writeUnvoted(Disk disk, Path journal, long term) throws IOException {
    disk.writeDurably(
        journal.resolve(NAME), ("term=" + term + "\nvotedFor=\n").getBytes(StandardCharsets.UTF_8));
  }
}
