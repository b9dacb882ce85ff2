package io.ottla.replication.journal;

import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Properties;
import java.util.Set;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ratis' file {@code raft-meta}, which holds the newest term and the replica's vote in that term.
 * The file has no checksum of its own; the broker's note holds one. Stateless.
 *
 * <p>A replica must never vote twice in a term. A replica whose file is in doubt moves to a term
 * above all terms in which it can have voted. It has no vote there yet.
 */
public final class VoteFile {
  private static final Logger LOG = LoggerFactory.getLogger(VoteFile.class);
  public static final String NAME = "raft-meta";
  private static final String CONFIGURATION = "raft-meta.conf";

  /** The most terms that a file may be ahead of all known terms. A higher term means damage. */
  private static final long MOST_AHEAD = 1_000;

  private VoteFile() {}

  /**
   * The content of the file.
   *
   * @param sum a sum over all bytes of the file
   * @param term the newest term; empty if Ratis could not read the file
   */
  public record Read(long sum, OptionalLong term) {}

  /** Reads the file. Returns empty if it does not exist. */
  public static Optional<Read> read(Disk disk, Path journal) throws IOException {
    byte[] bytes;
    try {
      bytes = disk.readAll(journal.resolve(NAME));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
    CRC32C checksum = new CRC32C();
    checksum.update(bytes);
    long sum = (long) bytes.length << Integer.SIZE | checksum.getValue();
    return Optional.of(new Read(sum, term(bytes)));
  }

  /** Returns the newest term; empty if the file is missing or Ratis could not read it. */
  public static OptionalLong term(Disk disk, Path journal) throws IOException {
    return read(disk, journal).map(Read::term).orElse(OptionalLong.empty());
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
   * Makes sure that the replica will not vote twice in a term. A file that is in doubt is replaced
   * by one with a term above all others and no vote.
   *
   * <p>A file that is newer than its note is not in doubt. A note is written shortly after its
   * vote, and a process may end in between.
   *
   * @param note the broker's note of the group
   * @param newestTerm the newest term that anybody here knows of, the journal included
   */
  public static void mend(Disk disk, Path journal, AckWatermark note, long newestTerm)
      throws IOException {
    Optional<Read> found = read(disk, journal);
    long term = found.flatMap(read -> read.term().stream().boxed().findAny()).orElse(-1L);
    boolean newer = term > note.term() && term <= Math.max(newestTerm, note.term()) + MOST_AHEAD;
    boolean asNoted =
        found.isPresent()
            && (note.voteSum().isEmpty() || note.voteSum().getAsLong() == found.get().sum());
    if (term >= 0 && (newer || asNoted)) {
      return;
    }
    long plausible = term <= Math.max(newestTerm, note.term()) + MOST_AHEAD ? term : -1;
    long safe = Math.max(Math.max(newestTerm, note.term()), plausible) + 1;
    LOG.warn(
        "raft-meta is {}, mended: path={} term={} noted={} newTerm={}",
        found.isEmpty() ? "missing" : "damaged",
        journal.resolve(NAME),
        term,
        note.term(),
        safe);
    disk.createDirectories(journal);
    writeUnvoted(disk, journal, safe);
    disk.forceDirectory(journal.getParent());
  }

  /** Writes the file of a replica that has not voted in this term. */
  public static void writeUnvoted(Disk disk, Path journal, long term) throws IOException {
    disk.writeDurably(
        journal.resolve(NAME), ("term=" + term + "\nvotedFor=\n").getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Sets the configuration file aside if it does not name exactly these members, with equal
   * priorities. A group's configuration never changes.
   *
   * @param lastIndex the last index of the journal; the configuration's entry cannot lie above it
   */
  public static void mendConfiguration(Disk disk, Path journal, Set<String> members, long lastIndex)
      throws IOException {
    Path path = journal.resolve(CONFIGURATION);
    if (!disk.exists(path)) {
      return;
    }
    Set<String> named = new HashSet<>();
    try {
      LogEntryProto entry = LogEntryProto.parseFrom(disk.readAll(path));
      RaftConfigurationProto found = entry.getConfigurationEntry();
      boolean plain = found.getOldPeersCount() == 0 && found.getListenersCount() == 0;
      if (plain && entry.getIndex() <= lastIndex) {
        for (RaftPeerProto peer : found.getPeersList()) {
          named.add(peer.getPriority() == 0 ? peer.getId().toStringUtf8() : "");
        }
      }
    } catch (InvalidProtocolBufferException e) {
      named.clear();
    }
    if (!named.equals(members)) {
      Path aside = path.resolveSibling(CONFIGURATION + ".damaged");
      LOG.warn("raft-meta.conf is damaged, set aside: path={} to={}", path, aside);
      disk.rename(path, aside);
      disk.forceDirectory(journal);
    }
  }
}
