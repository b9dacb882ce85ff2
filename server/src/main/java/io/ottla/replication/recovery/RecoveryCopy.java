package io.ottla.replication.recovery;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.Disk.OpenMode;
import io.ottla.platform.disk.DiskFile;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.FileCopy;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.replication.journal.VoteFile;
import io.ottla.replication.rebuild.ReplicaRebuild;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * A copy of a replica that waits beside a member's own replica to take its place. One owner, while
 * no server runs.
 *
 * <pre>{@code
 * <broker>/salvage/<group>/…    the files, where they will be below the broker's directory
 * }</pre>
 */
final class RecoveryCopy {
  private final Disk disk;
  private final GroupSpec spec;
  private final Path broker;
  private final ReplicaFiles side;

  /**
   * Creates an instance for one member, without writing anything.
   *
   * @param broker the member's directory
   */
  RecoveryCopy(Disk disk, GroupSpec spec, Path broker) {
    this.disk = disk;
    this.spec = spec;
    this.broker = broker;
    this.side = new ReplicaFiles(side(broker, spec), spec);
  }

  static Path side(Path broker, GroupSpec spec) {
    return broker.resolve("salvage").resolve(Integer.toString(spec.number()));
  }

  /**
   * Writes the copy durably.
   *
   * @param term a term above all terms in which any member has voted
   * @param files the broker directory from which the checkpoint's files are copied; empty if they
   *     stay in place
   * @return the paths that are to be put in place, relative to the broker's directory
   */
  List<Path> make(StoppedReplica chosen, long term, Optional<Path> files) throws IOException {
    disk.deleteTree(side.broker());
    List<Path> arriving = new ArrayList<>();
    TreeSet<Path> directories = new TreeSet<>();
    disk.createDirectories(side.journal());
    disk.createDirectories(side.raftGroup().resolve("sm"));
    chosen.prefix().write(side.journal());
    VoteFile.writeUnvoted(disk, side.journal(), term);
    addAbove(side.journal(), directories);
    arriving.add(relative(side.raftGroup()));
    if (chosen.checkpoint().isPresent()) {
      Checkpoint checkpoint = chosen.checkpoint().get();
      // Written twice: the journal begins behind this checkpoint, so an older one is of no use.
      CheckpointStore store = new CheckpointStore(disk, side.checkpoints(), spec.id());
      store.write(checkpoint);
      store.writeAgain(checkpoint);
      addAbove(side.checkpoints(), directories);
      arriving.add(relative(side.checkpoints()));
      if (files.isPresent()) {
        for (PinnedFile file : checkpoint.files()) {
          Path target = side.broker().resolve(file.path());
          disk.createDirectories(target.getParent());
          copy(files.get().resolve(file.path()), file.lengthBytes(), target);
          addAbove(target.getParent(), directories);
        }
        arriving.addAll(ReplicaRebuild.topDirectories(checkpoint));
      }
    }
    for (Path directory : directories.descendingSet()) {
      disk.forceDirectory(directory);
    }
    return arriving;
  }

  private void addAbove(Path from, Set<Path> directories) {
    for (Path each = from; each.startsWith(broker); each = each.getParent()) {
      directories.add(each);
    }
  }

  private Path relative(Path path) {
    return side.broker().relativize(path);
  }

  /**
   * Returns the paths to set aside when the copy arrives, relative to the broker's directory. Some
   * of them may not exist.
   *
   * @param owned the directories that belong to the group alone
   */
  List<Path> leaving(List<Path> owned) {
    List<Path> leaving = new ArrayList<>(owned);
    ReplicaFiles files = new ReplicaFiles(broker, spec);
    for (Path path : List.of(files.raftGroup(), files.checkpoints(), files.rebuild())) {
      leaving.add(broker.relativize(path));
    }
    return leaving;
  }

  private void copy(Path from, long lengthBytes, Path to) throws IOException {
    if (disk.exists(from)) {
      try (DiskFile in = disk.open(from, OpenMode.READ)) {
        FileCopy.copy(disk, in::read, lengthBytes, to, () -> false);
      }
    } else {
      FileCopy.copy(disk, (_, _) -> 0, lengthBytes, to, () -> false);
    }
  }
}
