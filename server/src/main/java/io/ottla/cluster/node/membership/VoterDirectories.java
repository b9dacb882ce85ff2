package io.ottla.cluster.node.membership;

import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.LongPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The directories of the voters that are or were assigned to this node. Each is named after the
 * index of its assignment, which is omitted if it is 0. Immutable; calls for the same assignment
 * must not overlap, except for {@link #release} and {@link #reclaim}, of which only one can rename
 * the directory.
 *
 * <pre>{@code
 * .nodes-<index>/            the voter's journal, vote and checkpoints
 * .nodes-<index>.partial/    an incomplete copy from the voter's previous node
 * .nodes-<index>.released/   a directory whose copy on the next node may be in use
 * }</pre>
 *
 * <p>Invariant: a voter starts either with all its votes and acknowledged entries, or with no files
 * at all, in which case it is rebuilt. The copy is therefore durable before the original is
 * released, and the original is durably released before the copy is used. Otherwise, a target that
 * has lost its disk could copy the outdated original again. Once a move has ended, nothing is
 * copied, so its target may use a complete copy without a release.
 */
final class VoterDirectories {
  private static final String PARTIAL_SUFFIX = ".partial";
  private static final String RELEASED_SUFFIX = ".released";
  private static final Pattern NAME =
      Pattern.compile(
          Pattern.quote(NodeFiles.QUORUM_DIRECTORY)
              + "(?:-(\\d{1,18}))?(?:\\.partial|\\.released)?");

  private final Disk disk;
  private final Path dataDirectory;

  /** The previous node of a voter, which has stopped it permanently. */
  interface Source {
    /**
     * Durably copies the voter's files into a new directory. There are none if the source has lost
     * or released them.
     */
    void copyTo(Path directory) throws IOException;

    /** Calls {@link VoterDirectories#release} on the source. */
    void release() throws IOException;
  }

  VoterDirectories(Disk disk, Path dataDirectory) {
    this.disk = disk;
    this.dataDirectory = dataDirectory;
  }

  Path path(long sinceIndex) {
    return path(sinceIndex, "");
  }

  private Path path(long sinceIndex, String suffix) {
    return dataDirectory.resolve(
        NodeFiles.QUORUM_DIRECTORY + (sinceIndex == 0 ? "" : "-" + sinceIndex) + suffix);
  }

  boolean hasFiles(long sinceIndex) throws IOException {
    return !disk.list(path(sinceIndex)).isEmpty();
  }

  /**
   * Takes over a voter's directory from its previous node. The voter may be started once this
   * method has returned. After a failure or a restart, it must be called again.
   */
  void takeOver(long sinceIndex, Source source) throws IOException {
    if (!disk.exists(path(sinceIndex))) {
      Path partial = path(sinceIndex, PARTIAL_SUFFIX);
      disk.deleteTree(partial);
      try {
        source.copyTo(partial);
      } catch (IOException e) {
        disk.deleteTree(partial); // The copy may have filled the disk.
        throw e;
      }
      disk.rename(partial, path(sinceIndex));
    }
    disk.forceDirectory(dataDirectory);
    source.release();
  }

  /** Durably prevents further copies of a stopped voter's directory. Idempotent. */
  void release(long sinceIndex) throws IOException {
    if (disk.exists(path(sinceIndex))) {
      disk.rename(path(sinceIndex), path(sinceIndex, RELEASED_SUFFIX));
    }
    disk.forceDirectory(dataDirectory);
  }

  /**
   * Reuses the source's directory after an aborted move. Does nothing if it was released, because
   * the target may then have voted. The caller must no longer confirm a release to the target.
   */
  void reclaim(long previousIndex, long sinceIndex) throws IOException {
    if (disk.exists(path(previousIndex)) && !disk.exists(path(sinceIndex))) {
      disk.rename(path(previousIndex), path(sinceIndex));
      disk.forceDirectory(dataDirectory);
    }
  }

  /** Deletes all directories of the assignments whose index matches the predicate. */
  void deleteIf(LongPredicate isObsolete) throws IOException {
    for (Path path : disk.list(dataDirectory)) {
      Matcher name = NAME.matcher(path.getFileName().toString());
      if (name.matches()
          && isObsolete.test(name.group(1) == null ? 0 : Long.parseLong(name.group(1)))) {
        disk.deleteTree(path);
      }
    }
  }
}
