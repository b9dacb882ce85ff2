package io.ottla.replication.rebuild;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.FileLinker;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.FileCheck;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.replication.copy.CopyContext;
import io.ottla.replication.copy.DirectoryCopy;
import io.ottla.replication.copy.DirectoryCopy.Reuse;
import io.ottla.replication.copy.DiskReserveException;
import io.ottla.replication.copy.TransferFile;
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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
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
 * rebuild/<group>/files/…      the files that the checkpoint references; hard links to the
 *                              replica's own files where possible
 * rebuild/<group>/files.failed marks the files whose fsync failed, which are not linked again
 * rebuild/<group>/required     empty marker: files of the replica were deleted to free space,
 *                              so it must not start before a copy is installed
 * rebuild/<group>/checkpoint   the source's checkpoint, with file paths mapped to this broker
 * rebuild/<group>/raft-meta    present only if the replica has lost its own
 * rebuild/<group>/ready        commit marker, written last. Lists the directories to delete,
 *                              one per line, followed by a line with '#' and the crc32c of
 *                              the preceding lines in hex
 * }</pre>
 *
 * An uncommitted copy is kept across failures and restarts, and the next attempt resumes it. Every
 * step after the commit is idempotent. The replica retains its {@code raft-meta} and thus its vote.
 * If that file is also missing or corrupt, it is replaced with one in which the replica has voted
 * for itself in the latest term.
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
  private final DirectoryCopy directoryCopy;
  private final FileLinker linker;

  /** How each complete file in the staging directory was obtained, by its path there. */
  private final Map<Path, Reuse> reuseByCopy = new HashMap<>();

  /** The replica's files that differ from the source, and for which a verified copy is staged. */
  private final Set<Path> replacedFiles = new HashSet<>();

  /** Maps each source directory of the most recent copy to its destination on this broker. */
  private final Map<Path, Path> targetDirectories = new HashMap<>();

  private FileCheck fileCheck = FileCheck.NONE;

  /** Durably resets a replica's ack watermark to a checkpoint. */
  @FunctionalInterface
  public interface WatermarkRecorder {
    void recordRebuild(TermIndex checkpoint) throws IOException;
  }

  public ReplicaRebuild(
      Disk disk, ReplicaFiles files, CopyContext context, WatermarkRecorder watermarkRecorder) {
    this.disk = disk;
    this.watermarkRecorder = watermarkRecorder;
    this.files = files;
    this.stagingDirectory = files.rebuild();
    this.directoryCopy = new DirectoryCopy(disk, stagedFiles(), context);
    this.linker = context.linker(disk);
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
              config.disk(),
              files,
              config.copies(),
              checkpoint -> watermarks.recordRebuild(spec.id(), checkpoint))
          .finish();
    }
  }

  private Path readyMarker() {
    return stagingDirectory.resolve("ready");
  }

  private static Path requiredMarker(ReplicaFiles files) {
    return files.rebuild().resolve("required");
  }

  /** Returns whether an unfinished rebuild has deleted files that the replica needs to start. */
  public static boolean isRequired(Disk disk, ReplicaFiles files) throws IOException {
    return disk.exists(requiredMarker(files));
  }

  private Path stagedFiles() {
    return stagingDirectory.resolve("files");
  }

  /**
   * Copies the source into the staging directory. The copy has no effect until {@link #commit}.
   *
   * @param check verifies each copied file and chooses its destination
   * @param isReplicaIntact whether the replica only lags, so that its files need not be read in
   *     full
   * @throws DiskReserveException if the copy does not fit
   */
  void copy(
      ReplicaSource source,
      FileCheck check,
      boolean isReplicaIntact,
      DirectoryCopy.ProgressListener progress)
      throws IOException {
    requireUncommitted();
    targetDirectories.clear();
    fileCheck = check;
    List<PinnedFile> sourceFiles = source.checkpoint().files();
    List<TransferFile> fileList = new ArrayList<>();
    for (PinnedFile file : sourceFiles) {
      Path path = targetDirectory(file.path().getParent()).resolve(file.path().getFileName());
      // A pinned prefix is immutable, so the content id also serves as its version.
      long contentId = check.contentId(file);
      fileList.add(new TransferFile(path, file.lengthBytes(), contentId, contentId));
    }
    directoryCopy.runPass(
        new CheckpointTransfer(source, fileList),
        CheckpointTransfer.FILE_LIST_ID,
        new ReplicaBasis(sourceFiles, isReplicaIntact),
        progress);
    List<PinnedFile> relocatedFiles = new ArrayList<>();
    for (int fileIndex = 0; fileIndex < fileList.size(); fileIndex++) {
      TransferFile file = fileList.get(fileIndex);
      relocatedFiles.add(new PinnedFile(file.path(), file.sizeBytes()));
      Path copy = stagedFiles().resolve(file.path());
      if (reuseByCopy.get(copy) == Reuse.UNCHANGED) {
        check.linkDerivedFiles(sourceFiles.get(fileIndex), copy, linker);
      }
    }
    disk.writeDurably(
        stagingDirectory.resolve("checkpoint"),
        source.checkpoint().withFiles(relocatedFiles).toBytes());
  }

  /** Offers the replica's files for reuse, and verifies the files that have fetched bytes. */
  private final class ReplicaBasis implements DirectoryCopy.Basis {
    private final List<PinnedFile> sourceFiles;
    private final boolean isIntact;

    ReplicaBasis(List<PinnedFile> sourceFiles, boolean isIntact) {
      this.sourceFiles = sourceFiles;
      this.isIntact = isIntact;
    }

    @Override
    public Optional<Path> find(int fileIndex) throws IOException {
      return fileCheck.localVersion(sourceFiles.get(fileIndex));
    }

    @Override
    public boolean isIntact() {
      return isIntact;
    }

    @Override
    public void onCopied(int fileIndex, Path copy, Reuse reuse) throws IOException {
      if (reuse != Reuse.UNCHANGED) {
        fileCheck.verifyCopy(sourceFiles.get(fileIndex), copy);
      }
      if (reuse == Reuse.NONE) {
        find(fileIndex).ifPresent(replacedFiles::add);
      }
      reuseByCopy.put(copy, reuse);
    }
  }

  /** Returns the replica's files that the most recent copy does not need. */
  List<Path> unneededFiles() throws IOException {
    List<Path> unneeded = new ArrayList<>(replacedFiles);
    unneeded.addAll(fileCheck.obsoleteFiles());
    return unneeded;
  }

  /**
   * Deletes the {@link #unneededFiles} to free space. The replica must be closed, and cannot start
   * again until a copy is installed. Its journal, vote and checkpoint remain.
   */
  void deleteUnneededFiles() throws IOException {
    disk.writeDurably(requiredMarker(files), new byte[0]);
    forceStagingPath();
    for (Path path : unneededFiles()) {
      disk.delete(path);
    }
    replacedFiles.clear();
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
    disk.delete(stagingDirectory.resolve(VoteFile.NAME)); // Left by an interrupted commit.
    if (VoteFile.term(disk, files.journal()).isEmpty()) {
      String meta = "term=" + term + "\nvotedFor=" + localPeerId + "\n";
      disk.writeDurably(
          stagingDirectory.resolve(VoteFile.NAME), meta.getBytes(StandardCharsets.UTF_8));
    }
    // Fsync all directories leading to the copy before any of the replica's files can be deleted.
    forceStagingPath();
    String lines = String.join("\n", ownedDirectories.stream().map(Path::toString).toList());
    disk.writeDurably(
        readyMarker(), (lines + "\n" + checksumLine(lines)).getBytes(StandardCharsets.UTF_8));
  }

  private void forceStagingPath() throws IOException {
    disk.forceDirectory(stagingDirectory);
    disk.forceDirectory(stagingDirectory.getParent());
    disk.forceDirectory(files.brokerDirectory());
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
    requireUncommitted();
    disk.deleteTree(isRequired(disk, files) ? stagedFiles() : stagingDirectory);
    replacedFiles.clear();
  }

  private void requireUncommitted() throws IOException {
    if (disk.exists(readyMarker())) {
      throw new IllegalStateException(
          "a committed copy is waiting to be installed: " + stagingDirectory);
    }
  }

  /**
   * Installs the committed copy, if there is one. A copy that was damaged after its commit is
   * discarded, and the replica's remaining files must then be validated.
   *
   * @return whether a copy was installed
   */
  public boolean finish() throws IOException {
    if (!disk.exists(readyMarker())) {
      return false;
    }
    Optional<Checkpoint> checkpoint =
        Checkpoint.parse(files.spec().id(), readIfExists(stagingDirectory.resolve("checkpoint")));
    Optional<List<Path>> ownedDirectories = readOwnedDirectories();
    if (checkpoint.isEmpty() || ownedDirectories.isEmpty() || !hasAllFiles(checkpoint.get())) {
      LOG.error(
          "staged replica copy is damaged, retaining the existing files: group={} path={}",
          files.spec().logName(),
          stagingDirectory);
      deleteStaging();
      return false;
    }
    install(checkpoint.get(), ownedDirectories.get());
    LOG.info(
        "replica rebuilt: group={} at={}", files.spec().logName(), checkpoint.get().termIndex());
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
    disk.delete(requiredMarker(files));
    deleteStaging();
  }

  private void deleteStaging() throws IOException {
    disk.delete(readyMarker());
    disk.forceDirectory(stagingDirectory);
    discard();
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
