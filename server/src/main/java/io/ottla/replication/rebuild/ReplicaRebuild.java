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
import io.ottla.replication.journal.JournalSyncer;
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
 * Replaces a replica's files with a copy of another replica. The copy is staged, committed and then
 * installed, and installation resumes after a crash. The replica must be closed during
 * installation. Not thread-safe.
 *
 * <h2>On disk</h2>
 *
 * <pre>{@code
 * rebuild/<group>/files/…      fsynced copies of the files that the checkpoint references
 * rebuild/<group>/checkpoint   the source's checkpoint, with file paths mapped to this broker
 * rebuild/<group>/raft-meta    present only if the replica has lost its own
 * rebuild/<group>/ready        commit marker, written last. Lists the directories to delete,
 *                              one per line, followed by a line with '#' and the crc32c of
 *                              the preceding lines in hex
 * }</pre>
 *
 * Every step after the commit is idempotent. The replica retains its {@code raft-meta} and thus its
 * vote. If that file is also missing or corrupt, it is replaced with one in which the replica has
 * voted for itself in the latest term.
 *
 * <p>Invariant: the disk always holds either the old journal and checkpoint, or the copied
 * checkpoint with each of its files staged or installed. A replica with neither would be mistaken
 * for a new one and would vote. All directories leading to a committed copy are fsynced before
 * anything is deleted.
 */
public final class ReplicaRebuild {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaRebuild.class);

  private final Disk disk;
  private final ReplicaFiles files;
  private final Path stagingDirectory;
  private final WatermarkRecorder watermarkRecorder;

  /** Maps each source directory of the most recent copy to its destination on this broker. */
  private final Map<Path, Path> targetDirectories = new HashMap<>();

  private FileCheck fileCheck = FileCheck.NONE;

  /** Durably resets a replica's ack watermark to a checkpoint. */
  @FunctionalInterface
  public interface WatermarkRecorder {
    void recordRebuild(TermIndex checkpoint) throws IOException;
  }

  public ReplicaRebuild(Disk disk, ReplicaFiles files, WatermarkRecorder watermarkRecorder) {
    this.disk = disk;
    this.watermarkRecorder = watermarkRecorder;
    this.files = files;
    this.stagingDirectory = files.rebuild();
  }

  /**
   * Installs the committed copies left by the broker's previous run. Must be called before any
   * replica starts, because a running replica could take the name of a destination directory.
   */
  public static void finishAll(RaftBrokerConfig config, AckWatermarks watermarks)
      throws IOException {
    for (GroupSpec spec : config.network().groupsOf(config.brokerId())) {
      ReplicaFiles files = new ReplicaFiles(config.directory(), spec);
      new ReplicaRebuild(
              config.disk(), files, checkpoint -> watermarks.recordRebuild(spec.id(), checkpoint))
          .finish();
    }
  }

  private Path readyMarker() {
    return stagingDirectory.resolve("ready");
  }

  private Path stagedFiles() {
    return stagingDirectory.resolve("files");
  }

  /**
   * Copies the source into the staging directory. The copy has no effect until {@link #commit}.
   *
   * @param check verifies each copied file and chooses its destination
   * @param isCancelled polled between chunks; true cancels the copy
   */
  void copy(ReplicaSource source, FileCheck check, BooleanSupplier isCancelled) throws IOException {
    if (disk.exists(readyMarker())) {
      throw new IllegalStateException(
          "a committed copy is waiting to be installed: " + stagingDirectory);
    }
    disk.deleteTree(stagingDirectory);
    disk.createDirectories(stagedFiles());
    TreeSet<Path> directories = new TreeSet<>();
    targetDirectories.clear();
    fileCheck = check;
    List<PinnedFile> relocatedFiles = new ArrayList<>();
    for (PinnedFile file : source.checkpoint().files()) {
      Path directory = targetDirectory(file.path().getParent());
      Path relativePath = directory.resolve(file.path().getFileName());
      relocatedFiles.add(new PinnedFile(relativePath, file.lengthBytes()));
      Path target = stagedFiles().resolve(relativePath);
      disk.createDirectories(target.getParent());
      FileCopy.copy(
          disk,
          (chunk, position) -> source.read(file, chunk, position),
          file.lengthBytes(),
          target,
          isCancelled);
      check.verifyCopy(file, target);
      for (Path parent = target.getParent();
          parent.startsWith(stagingDirectory);
          parent = parent.getParent()) {
        directories.add(parent);
      }
    }
    for (Path directory : directories.descendingSet()) {
      disk.forceDirectory(directory);
    }
    disk.writeDurably(
        stagingDirectory.resolve("checkpoint"),
        source.checkpoint().withFiles(relocatedFiles).toBytes());
  }

  /**
   * Resolves each destination only once, since a different result would split a directory's files
   * across two locations.
   */
  private Path targetDirectory(Path directory) throws IOException {
    Path target = targetDirectories.get(directory);
    if (target == null) {
      target = fileCheck.targetDirectory(directory);
      targetDirectories.put(directory, target);
    }
    return target;
  }

  /**
   * Returns whether the chosen destinations are still valid. A replica that kept running during the
   * copy may have released a directory name in the meantime.
   */
  boolean areTargetsUnchanged() throws IOException {
    for (Map.Entry<Path, Path> entry : targetDirectories.entrySet()) {
      if (!fileCheck.targetDirectory(entry.getKey()).equals(entry.getValue())) {
        return false;
      }
    }
    return true;
  }

  /**
   * Commits the staged copy, so that it will be installed even after a crash. The replica's files
   * are not modified until {@link #finish}.
   *
   * @param ownedDirectories the replica's directories, which are deleted on installation
   * @param term a term in which the replica has not voted for another member; used if its vote file
   *     is lost
   * @param localPeerId the replica's peer id; a vote for itself prevents it from voting for another
   *     member in that term
   */
  void commit(List<Path> ownedDirectories, long term, String localPeerId) throws IOException {
    if (VoteFile.term(disk, files.journal()).isEmpty()) {
      String meta = "term=" + term + "\nvotedFor=" + localPeerId + "\n";
      disk.writeDurably(
          stagingDirectory.resolve(VoteFile.NAME), meta.getBytes(StandardCharsets.UTF_8));
    }
    // Fsync all directories leading to the copy before any of the replica's files can be deleted.
    disk.forceDirectory(stagingDirectory);
    disk.forceDirectory(stagingDirectory.getParent());
    disk.forceDirectory(files.brokerDirectory());
    String lines = String.join("\n", ownedDirectories.stream().map(Path::toString).toList());
    disk.writeDurably(
        readyMarker(), (lines + "\n" + checksumLine(lines)).getBytes(StandardCharsets.UTF_8));
  }

  /** Returns whether the replica still has a readable vote file. */
  boolean hasVote() throws IOException {
    return VoteFile.term(disk, files.journal()).isPresent();
  }

  private static String checksumLine(String lines) {
    CRC32C checksum = new CRC32C();
    checksum.update(lines.getBytes(StandardCharsets.UTF_8));
    return "#" + Long.toHexString(checksum.getValue());
  }

  /** Deletes an uncommitted copy. */
  void discard() throws IOException {
    if (disk.exists(readyMarker())) {
      throw new IllegalStateException(
          "a committed copy is waiting to be installed: " + stagingDirectory);
    }
    disk.deleteTree(stagingDirectory);
  }

  /**
   * Installs the committed copy, or just cleans up the staging directory if there is none. A copy
   * that was damaged after its commit is discarded, and the replica's remaining files must then be
   * validated.
   *
   * @return whether a copy was installed
   */
  public boolean finish() throws IOException {
    if (!disk.exists(readyMarker())) {
      disk.deleteTree(stagingDirectory);
      return false;
    }
    Optional<Checkpoint> checkpoint =
        Checkpoint.parse(files.spec().id(), readIfExists(stagingDirectory.resolve("checkpoint")));
    Optional<List<Path>> ownedDirectories = readOwnedDirectories();
    if (checkpoint.isEmpty() || ownedDirectories.isEmpty() || !hasAllFiles(checkpoint.get())) {
      LOG.error(
          "staged replica copy is damaged, retaining the existing files: group={} path={}",
          files.spec().number(),
          stagingDirectory);
      deleteStaging();
      return false;
    }
    install(checkpoint.get(), ownedDirectories.get());
    LOG.info(
        "replica rebuilt: group={} at={}", files.spec().number(), checkpoint.get().termIndex());
    return true;
  }

  private byte[] readIfExists(Path path) throws IOException {
    return disk.exists(path) ? disk.readAll(path) : new byte[0];
  }

  /**
   * Reads the directories to delete from the commit marker. Returns empty if the marker is corrupt.
   */
  private Optional<List<Path>> readOwnedDirectories() throws IOException {
    String text = new String(disk.readAll(readyMarker()), StandardCharsets.UTF_8);
    int checksumPosition = text.lastIndexOf('#');
    String lines = checksumPosition < 1 ? text : text.substring(0, checksumPosition - 1);
    if (checksumPosition < 1 || !text.endsWith(checksumLine(lines))) {
      return Optional.empty();
    }
    List<Path> ownedDirectories = new ArrayList<>();
    for (String line : lines.lines().toList()) {
      if (!line.isEmpty()) {
        ownedDirectories.add(Path.of(line));
      }
    }
    return Optional.of(ownedDirectories);
  }

  /**
   * Returns whether every file of the checkpoint exists at full length, either staged or already
   * installed.
   */
  private boolean hasAllFiles(Checkpoint checkpoint) throws IOException {
    for (PinnedFile file : checkpoint.files()) {
      Path copy = stagedFiles().resolve(file.path());
      Path path = disk.exists(copy) ? copy : files.brokerDirectory().resolve(file.path());
      if (!disk.exists(path) || disk.sizeBytes(path) < file.lengthBytes()) {
        return false;
      }
    }
    return true;
  }

  /**
   * Moves the copy into place. Every step is idempotent, because power may fail between any two.
   */
  private void install(Checkpoint checkpoint, List<Path> ownedDirectories) throws IOException {
    // Write the checkpoint first. From here on, a restart reports data loss if any of its files is
    // missing.
    CheckpointStore store = new CheckpointStore(disk, files.checkpoints(), files.spec().id());
    store.write(checkpoint);
    removeJournal();
    store.retainOnly(checkpoint.index(), checkpoint.index());
    List<Path> incoming = topLevelDirectories(checkpoint);
    for (Path directory : ownedDirectories) {
      if (!incoming.contains(directory)) {
        disk.deleteTree(files.brokerDirectory().resolve(directory));
      }
    }
    for (Path directory : incoming) {
      Path copy = stagedFiles().resolve(directory);
      Path target = files.brokerDirectory().resolve(directory);
      if (disk.exists(copy)) {
        disk.deleteTree(target);
        disk.createDirectories(target.getParent());
        disk.rename(copy, target);
      }
      disk.forceDirectory(target.getParent());
    }
    watermarkRecorder.recordRebuild(checkpoint.termIndex());
    deleteStaging();
  }

  private void deleteStaging() throws IOException {
    disk.delete(readyMarker());
    disk.forceDirectory(stagingDirectory);
    disk.deleteTree(stagingDirectory);
  }

  /** Deletes the journal segments but retains the replica's vote. */
  private void removeJournal() throws IOException {
    Path journal = files.journal();
    disk.createDirectories(journal);
    disk.createDirectories(files.raftGroup().resolve("sm"));
    for (Path path : disk.list(journal)) {
      if (path.getFileName().toString().startsWith("log_")) {
        disk.delete(path);
      }
    }
    Path meta = stagingDirectory.resolve(VoteFile.NAME);
    if (disk.exists(meta)) {
      disk.writeDurably(journal.resolve(VoteFile.NAME), disk.readAll(meta));
    }
    TruncationMarker.remove(disk, journal);
    JournalSyncer.syncDirectories(disk, journal);
  }

  /**
   * Returns the directories that contain a checkpoint's files, omitting those nested in another
   * returned directory.
   */
  public static List<Path> topLevelDirectories(Checkpoint checkpoint) {
    List<Path> topLevel = new ArrayList<>();
    TreeSet<Path> directories = new TreeSet<>();
    checkpoint.files().forEach(file -> directories.add(file.path().getParent()));
    for (Path directory : directories) {
      Optional<Path> ancestor = topLevel.stream().filter(directory::startsWith).findAny();
      if (ancestor.isEmpty()) {
        topLevel.add(directory);
      }
    }
    return topLevel;
  }
}
