package io.ottla.replication.rebuild;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.FileCheck;
import io.ottla.replication.api.FileCopy;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.replication.journal.JournalNames;
import io.ottla.replication.journal.TruncationMarker;
import io.ottla.replication.journal.VoteFile;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.replication.transport.ReplicaSource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces one replica's files by a copy of another replica. The work may be interrupted and
 * resumed. One owner at a time. The replica is closed while the copy takes its place.
 *
 * <h2>On disk</h2>
 *
 * <pre>{@code
 * rebuild/<group>/files/…       what the checkpoint names, forced
 * rebuild/<group>/checkpoint    the source's, with the places of the files here
 * rebuild/<group>/raft-meta     only if the replica's own is lost
 * rebuild/<group>/ready         written last: from here on the copy wins, also after a crash;
 *                               holds the directories to remove, one per line, and in the last
 *                               line '#' and the crc32c of those before it, in hex
 * }</pre>
 *
 * Each later step may be done twice. The replica keeps its {@code raft-meta}, so that it remembers
 * its vote. If that file is lost or damaged, too, the copy brings one with a vote for the replica
 * itself in the newest term.
 *
 * <p>At each moment, the disk holds the journal with its checkpoint, or the copy's checkpoint. The
 * files of the copy's checkpoint are in their places or still in the copy. A replica that has
 * neither would look like a fresh one, and would vote. All names that lead to a complete copy are
 * forced before anything is removed.
 */
public final class ReplicaRebuild {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaRebuild.class);

  private final Disk disk;
  private final ReplicaFiles files;
  private final Path side;
  private final Noted noted;

  /** The place for each directory of the last copy, by its path at the source. */
  private final Map<Path, Path> places = new HashMap<>();

  private FileCheck copiedWith = FileCheck.NONE;

  /** Durably notes that a replica has acked exactly what a checkpoint holds. */
  @FunctionalInterface
  public interface Noted {
    void rebuiltAt(TermIndex checkpoint) throws IOException;
  }

  public ReplicaRebuild(Disk disk, ReplicaFiles files, Noted noted) {
    this.disk = disk;
    this.noted = noted;
    this.files = files;
    this.side = files.rebuild();
  }

  /**
   * Puts the complete copies in place that a broker's last run has left. Must be done before any of
   * its replicas runs, because one could take the name of an arriving directory.
   */
  public static void finishAll(RaftBrokerConfig config, AckWatermarks notes) throws IOException {
    for (GroupSpec spec : config.network().groupsOf(config.brokerId())) {
      ReplicaFiles files = new ReplicaFiles(config.directory(), spec);
      new ReplicaRebuild(config.disk(), files, at -> notes.rebuilt(spec.id(), at)).finish();
    }
  }

  private Path ready() {
    return side.resolve("ready");
  }

  private Path copies() {
    return side.resolve("files");
  }

  /**
   * Copies everything aside. The copy does not count before it is {@link #complete}.
   *
   * @param check judges each copied file, and decides where it goes
   * @param abandoned returns whether to give up; asked between chunks
   */
  void copy(ReplicaSource source, FileCheck check, BooleanSupplier abandoned) throws IOException {
    if (disk.exists(ready())) {
      throw new IllegalStateException("a complete copy waits to take its place: " + side);
    }
    disk.deleteTree(side);
    disk.createDirectories(copies());
    TreeSet<Path> directories = new TreeSet<>();
    places.clear();
    copiedWith = check;
    List<PinnedFile> placed = new ArrayList<>();
    for (PinnedFile file : source.checkpoint().files()) {
      Path directory = placeFor(file.path().getParent());
      Path place = directory.resolve(file.path().getFileName());
      placed.add(new PinnedFile(place, file.lengthBytes()));
      Path target = copies().resolve(place);
      disk.createDirectories(target.getParent());
      FileCopy.copy(
          disk,
          (chunk, position) -> source.read(file, chunk, position),
          file.lengthBytes(),
          target,
          abandoned);
      check.copied(file, target);
      for (Path parent = target.getParent(); parent.startsWith(side); parent = parent.getParent()) {
        directories.add(parent);
      }
    }
    for (Path directory : directories.descendingSet()) {
      disk.forceDirectory(directory);
    }
    disk.writeDurably(side.resolve("checkpoint"), source.checkpoint().withFiles(placed).toBytes());
  }

  /** Asks once for each directory, as another answer would split its files over two places. */
  private Path placeFor(Path directory) throws IOException {
    Path place = places.get(directory);
    if (place == null) {
      place = copiedWith.place(directory);
      places.put(directory, place);
    }
    return place;
  }

  /**
   * Returns whether the copy may still go to its chosen places. A replica that was not closed
   * during the copy may have given up a name since.
   */
  boolean keepsItsPlaces() throws IOException {
    for (Map.Entry<Path, Path> each : places.entrySet()) {
      if (!copiedWith.place(each.getKey()).equals(each.getValue())) {
        return false;
      }
    }
    return true;
  }

  /**
   * Makes the copy win from now on, even after a crash. The replica's own files stay untouched
   * until {@link #finish}.
   *
   * @param owned the replica's directories that are removed when the copy takes its place
   * @param term a term in which the replica has voted for nobody else; used if its vote is lost
   * @param self the replica's own name; after a vote for itself, it votes for nobody else in that
   *     term
   */
  void complete(List<Path> owned, long term, String self) throws IOException {
    if (VoteFile.term(disk, files.journal()).isEmpty()) {
      String meta = "term=" + term + "\nvotedFor=" + self + "\n";
      disk.writeDurably(side.resolve(VoteFile.NAME), meta.getBytes(StandardCharsets.UTF_8));
    }
    // Forces all names that lead to the copy, before any of the replica's files may go.
    disk.forceDirectory(side);
    disk.forceDirectory(side.getParent());
    disk.forceDirectory(files.broker());
    String lines = String.join("\n", owned.stream().map(Path::toString).toList());
    disk.writeDurably(ready(), (lines + "\n" + sumLine(lines)).getBytes(StandardCharsets.UTF_8));
  }

  /** Returns whether the replica still has the file with its vote. */
  boolean hasVote() throws IOException {
    return VoteFile.term(disk, files.journal()).isPresent();
  }

  private static String sumLine(String lines) {
    CRC32C checksum = new CRC32C();
    checksum.update(lines.getBytes(StandardCharsets.UTF_8));
    return "#" + Long.toHexString(checksum.getValue());
  }

  /** Gives up a copy that is not complete. */
  void discard() throws IOException {
    if (disk.exists(ready())) {
      throw new IllegalStateException("a complete copy waits to take its place: " + side);
    }
    disk.deleteTree(side);
  }

  /**
   * Puts a complete copy in the replica's place. Without a complete copy, only removes leftovers. A
   * copy that has been damaged since is discarded; the replica's own remaining files must then be
   * judged.
   *
   * @return whether a copy has taken the place
   */
  public boolean finish() throws IOException {
    if (!disk.exists(ready())) {
      disk.deleteTree(side);
      return false;
    }
    Optional<Checkpoint> copied =
        Checkpoint.parse(files.spec().id(), readIfThere(side.resolve("checkpoint")));
    Optional<List<Path>> owned = readOwned();
    if (copied.isEmpty() || owned.isEmpty() || !isWhole(copied.get())) {
      LOG.error(
          "copy of a replica is damaged, what was there before it stays: group={} path={}",
          files.spec().number(),
          side);
      forgetCopy();
      return false;
    }
    takePlace(copied.get(), owned.get());
    LOG.info("replica rebuilt: group={} at={}", files.spec().number(), copied.get().place());
    return true;
  }

  private byte[] readIfThere(Path path) throws IOException {
    return disk.exists(path) ? disk.readAll(path) : new byte[0];
  }

  /** Returns the directories to remove; empty if the list is damaged. */
  private Optional<List<Path>> readOwned() throws IOException {
    String text = new String(disk.readAll(ready()), StandardCharsets.UTF_8);
    int sumAt = text.lastIndexOf('#');
    String lines = sumAt < 1 ? text : text.substring(0, sumAt - 1);
    if (sumAt < 1 || !text.endsWith(sumLine(lines))) {
      return Optional.empty();
    }
    List<Path> owned = new ArrayList<>();
    for (String line : lines.lines().toList()) {
      if (!line.isEmpty()) {
        owned.add(Path.of(line));
      }
    }
    return Optional.of(owned);
  }

  /** Returns whether each file has its full length, either in the copy or already in its place. */
  private boolean isWhole(Checkpoint checkpoint) throws IOException {
    for (PinnedFile file : checkpoint.files()) {
      Path copy = copies().resolve(file.path());
      Path found = disk.exists(copy) ? copy : files.broker().resolve(file.path());
      if (!disk.exists(found) || disk.sizeBytes(found) < file.lengthBytes()) {
        return false;
      }
    }
    return true;
  }

  /**
   * Moves the copy into place. Each step may be done twice, because power may fail between any two.
   */
  private void takePlace(Checkpoint checkpoint, List<Path> owned) throws IOException {
    // This comes first: from here on, a start that misses a file of this checkpoint finds the
    // replica lost.
    CheckpointStore store = new CheckpointStore(disk, files.checkpoints(), files.spec().id());
    store.write(checkpoint);
    removeJournal();
    store.keep(checkpoint.index(), checkpoint.index());
    List<Path> arriving = topDirectories(checkpoint);
    for (Path directory : owned) {
      if (!arriving.contains(directory)) {
        disk.deleteTree(files.broker().resolve(directory));
      }
    }
    for (Path directory : arriving) {
      Path copy = copies().resolve(directory);
      Path place = files.broker().resolve(directory);
      if (disk.exists(copy)) {
        disk.deleteTree(place);
        disk.createDirectories(place.getParent());
        disk.rename(copy, place);
      }
      disk.forceDirectory(place.getParent());
    }
    noted.rebuiltAt(checkpoint.place());
    forgetCopy();
  }

  private void forgetCopy() throws IOException {
    disk.delete(ready());
    disk.forceDirectory(side);
    disk.deleteTree(side);
  }

  /** Removes the journal's entries, but keeps the replica's vote. */
  private void removeJournal() throws IOException {
    Path journal = files.journal();
    disk.createDirectories(journal);
    disk.createDirectories(files.raftGroup().resolve("sm"));
    for (Path path : disk.list(journal)) {
      if (path.getFileName().toString().startsWith("log_")) {
        disk.delete(path);
      }
    }
    Path meta = side.resolve(VoteFile.NAME);
    if (disk.exists(meta)) {
      disk.writeDurably(journal.resolve(VoteFile.NAME), disk.readAll(meta));
    }
    TruncationMarker.remove(disk, journal);
    JournalNames.forcePlace(disk, journal);
  }

  /** Returns the directories of a checkpoint's files, without directories inside another one. */
  public static List<Path> topDirectories(Checkpoint checkpoint) {
    List<Path> tops = new ArrayList<>();
    TreeSet<Path> all = new TreeSet<>();
    checkpoint.files().forEach(file -> all.add(file.path().getParent()));
    for (Path directory : all) {
      Optional<Path> above = tops.stream().filter(directory::startsWith).findAny();
      if (above.isEmpty()) {
        tops.add(directory);
      }
    }
    return tops;
  }
}
