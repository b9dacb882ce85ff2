package io.ottla.replication.recovery;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.Disk.OpenMode;
import io.ottla.platform.disk.DiskFile;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.replication.copy.CopyContext;
import io.ottla.replication.copy.DirectoryCopy;
import io.ottla.replication.copy.TransferFile;
import io.ottla.replication.journal.VoteFile;
import io.ottla.replication.rebuild.CheckpointTransfer;
import io.ottla.replication.rebuild.ReplicaRebuild;
import io.ottla.replication.transport.ReplicaSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Stages a copy of the chosen replica in a member's broker directory, to replace that member's
 * replica. The server must be stopped. Not thread-safe.
 *
 * <pre>{@code
 * <broker>/recovery/<group>/…    staged files, in the same layout as the broker directory
 * }</pre>
 */
final class RecoveryCopy {
  private final Disk disk;
  private final GroupSpec spec;
  private final Path brokerDirectory;
  private final ReplicaFiles staging;

  /**
   * Creates an instance for one member without writing any files.
   *
   * @param brokerDirectory the member's broker directory
   */
  RecoveryCopy(Disk disk, GroupSpec spec, Path brokerDirectory) {
    this.disk = disk;
    this.spec = spec;
    this.brokerDirectory = brokerDirectory;
    this.staging = new ReplicaFiles(stagingDirectory(brokerDirectory, spec), spec);
  }

  static Path stagingDirectory(Path brokerDirectory, GroupSpec spec) {
    return brokerDirectory.resolve("recovery").resolve(Integer.toString(spec.number()));
  }

  /**
   * Durably writes the copy to the staging directory.
   *
   * @param term a term higher than any in which a member has voted
   * @param sourceDirectory the broker directory to copy the checkpoint's files from, or empty if
   *     they are already in place
   * @return the paths to install, relative to the broker directory
   */
  List<Path> stage(StoppedReplica source, long term, Optional<Path> sourceDirectory)
      throws IOException {
    disk.deleteTree(staging.brokerDirectory());
    if (source.checkpoint().isPresent() && sourceDirectory.isPresent()) {
      // This must come first, because the copy deletes all other files in the directory.
      copyFiles(
          new DirectorySource(
              disk, source.brokerId(), sourceDirectory.get(), source.checkpoint().get()));
    }
    List<Path> pathsToInstall = new ArrayList<>();
    TreeSet<Path> directories = new TreeSet<>();
    disk.createDirectories(staging.journal());
    disk.createDirectories(staging.raftGroup().resolve("sm"));
    source.prefix().write(staging.journal());
    VoteFile.writeUnvoted(disk, staging.journal(), term);
    addWithAncestors(staging.journal(), directories);
    pathsToInstall.add(relative(staging.raftGroup()));
    if (source.checkpoint().isPresent()) {
      Checkpoint checkpoint = source.checkpoint().get();
      // Write it twice: the journal starts after this checkpoint, so an older one cannot serve as a
      // fallback.
      CheckpointStore store = new CheckpointStore(disk, staging.checkpoints(), spec.id());
      store.write(checkpoint);
      store.writeDuplicate(checkpoint);
      addWithAncestors(staging.checkpoints(), directories);
      pathsToInstall.add(relative(staging.checkpoints()));
      if (sourceDirectory.isPresent()) {
        pathsToInstall.addAll(ReplicaRebuild.topLevelDirectories(checkpoint));
      }
    }
    for (Path directory : directories.descendingSet()) {
      disk.forceDirectory(directory);
    }
    return pathsToInstall;
  }

  private void addWithAncestors(Path start, Set<Path> directories) {
    for (Path directory = start;
        directory.startsWith(brokerDirectory);
        directory = directory.getParent()) {
      directories.add(directory);
    }
  }

  private Path relative(Path path) {
    return staging.brokerDirectory().relativize(path);
  }

  /**
   * Returns the paths to quarantine when the copy is installed, relative to the broker directory.
   * Some may not exist.
   *
   * @param ownedDirectories the directories owned exclusively by the group
   */
  List<Path> pathsToQuarantine(List<Path> ownedDirectories) {
    List<Path> paths = new ArrayList<>(ownedDirectories);
    ReplicaFiles files = new ReplicaFiles(brokerDirectory, spec);
    for (Path path : List.of(files.raftGroup(), files.checkpoints(), files.rebuild())) {
      paths.add(brokerDirectory.relativize(path));
    }
    return paths;
  }

  private void copyFiles(DirectorySource source) throws IOException {
    List<TransferFile> fileList =
        source.checkpoint().files().stream()
            .map(file -> new TransferFile(file.path(), file.lengthBytes(), 0, 0))
            .toList();
    new DirectoryCopy(disk, staging.brokerDirectory(), CopyContext.withoutReserve())
        .runPass(
            new CheckpointTransfer(source, fileList),
            CheckpointTransfer.FILE_LIST_ID,
            true,
            (_, _, _) -> {});
  }

  /** The files of a stopped replica. A missing file is read as empty. */
  private record DirectorySource(Disk disk, int brokerId, Path directory, Checkpoint checkpoint)
      implements ReplicaSource {
    @Override
    public int read(PinnedFile file, ByteBuffer target, long positionBytes) throws IOException {
      Path path = directory.resolve(file.path());
      if (!disk.exists(path)) {
        return 0;
      }
      try (DiskFile input = disk.open(path, OpenMode.READ)) {
        return input.read(target, positionBytes);
      }
    }

    @Override
    public void close() {}
  }
}
