package io.ottla.cluster.node.reassignment;

import io.ottla.cluster.directory.space.Ballast;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.copy.TransferFile;
import io.ottla.replication.copy.TransferSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Exposes the directory of a broker that is being reassigned to the target node. Thread-safe. */
public final class ReassignmentSource implements TransferSource {
  /**
   * Id of the file list that is available only once the broker has stopped. Requesting any new id
   * lists the directory again.
   */
  public static final int FINAL_FILE_LIST_ID = 0;

  /** Name prefixes of files that are not transferred, because each node creates its own. */
  private static final List<String> NODE_LOCAL_PREFIXES =
      List.of("broker.", "catalog.db", Ballast.NAME);

  private final Disk disk;
  private final Path directory;
  private final Map<Integer, FileList> fileLists = new ConcurrentHashMap<>();
  private volatile boolean isStopped;

  ReassignmentSource(Disk disk, Path directory) {
    this.disk = disk;
    this.directory = directory;
  }

  /** Returns a source for a directory that no longer changes. */
  public static TransferSource ofStopped(Disk disk, Path directory) {
    ReassignmentSource source = new ReassignmentSource(disk, directory);
    source.markStopped();
    return source;
  }

  /** Records that the broker has stopped and will not restart during the reassignment. */
  void markStopped() {
    isStopped = true;
  }

  boolean isStopped() {
    return isStopped;
  }

  @Override
  public List<TransferFile> files(int fileListId) throws IOException {
    if (fileListId == FINAL_FILE_LIST_ID && !isStopped) {
      throw new IOException("the broker is still running");
    }
    FileList fileList = fileLists.get(fileListId);
    if (fileList == null) {
      fileList = new FileList(disk);
      // List the journals last, because many of their files are deleted during a long pass.
      Comparator<Path> order = Comparator.comparing(ReplicaFiles.raft(directory)::equals);
      for (Path child : disk.list(directory).stream().sorted(order).toList()) {
        if (NODE_LOCAL_PREFIXES.stream().noneMatch(child.getFileName().toString()::startsWith)) {
          fileList.addTree(child, child.getFileName());
        }
      }
      fileLists.clear();
      fileLists.put(fileListId, fileList);
    }
    return fileList.files();
  }

  @Override
  public int read(int fileListId, int fileIndex, ByteBuffer target, long positionBytes)
      throws IOException {
    FileList fileList = fileLists.get(fileListId);
    if (fileList == null) {
      throw new IOException("the file list has been superseded");
    }
    try {
      return fileList.read(fileIndex, target, positionBytes);
    } catch (NoSuchFileException e) {
      return 0; // Deleted by retention. The target detects the missing chunk.
    }
  }
}
