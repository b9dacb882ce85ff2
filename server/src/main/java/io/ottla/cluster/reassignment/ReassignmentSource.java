package io.ottla.cluster.reassignment;

import io.ottla.cluster.directory.space.Ballast;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.ReplicaFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The directory of a broker that moves away, as its next home reads it. Thread-safe. */
final class ReassignmentSource implements TransferSource {
  /**
   * The number of the list that exists only while the broker stands still. Each other number takes
   * a new look.
   */
  static final int FINAL = 0;

  /** The beginnings of the files that each node makes for itself. */
  private static final List<String> OF_NODE = List.of("broker.", "catalog.db", Ballast.NAME);

  private final Disk disk;
  private final Path directory;
  private final Map<Integer, TransferManifest> lists = new ConcurrentHashMap<>();
  private volatile boolean standsStill;

  ReassignmentSource(Disk disk, Path directory) {
    this.disk = disk;
    this.directory = directory;
  }

  /** Says that the broker has stopped, and will not start while the move lasts. */
  void stopped() {
    standsStill = true;
  }

  boolean standsStill() {
    return standsStill;
  }

  @Override
  public List<TransferFile> files(int list) throws IOException {
    if (list == FINAL && !standsStill) {
      throw new IOException("the broker still runs");
    }
    TransferManifest all = lists.get(list);
    if (all == null) {
      all = new TransferManifest(disk);
      // The journals come last, as most of their files are gone by the end of a long pass.
      Comparator<Path> order = Comparator.comparing(ReplicaFiles.raft(directory)::equals);
      for (Path child : disk.list(directory).stream().sorted(order).toList()) {
        if (OF_NODE.stream().noneMatch(child.getFileName().toString()::startsWith)) {
          all.addTree(child, child.getFileName());
        }
      }
      lists.clear();
      lists.put(list, all);
    }
    return all.files();
  }

  @Override
  public int read(int list, int file, ByteBuffer target, long positionBytes) throws IOException {
    TransferManifest all = lists.get(list);
    if (all == null) {
      throw new IOException("there is a newer list");
    }
    try {
      return all.read(file, target, positionBytes);
    } catch (NoSuchFileException e) {
      return 0; // retention has removed it, and the reader sees that its piece is missing
    }
  }
}
