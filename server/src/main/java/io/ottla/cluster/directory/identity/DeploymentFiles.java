package io.ottla.cluster.directory.identity;

import io.ottla.cluster.directory.identity.ClusterFiles.ClusterCopies;
import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The copies of {@code deployment.json}, which lists the clusters and holds the next cluster's
 * number. They have one owner at a time.
 *
 * <pre>{@code
 * <each data-dir>/deployment.json    the same everywhere
 * <first data-dir>/deployment.copy   so that there are always two
 * }</pre>
 *
 * The copy with the highest revision is always the valid one. If no copy is whole, the list is
 * rebuilt from the clusters in the data directories, provided that each of them is whole. A number
 * is never reused while its cluster exists. A newer format is refused before anything is changed.
 */
public final class DeploymentFiles {
  private static final Logger LOG = LoggerFactory.getLogger(DeploymentFiles.class);

  private static final String NAME = "deployment.json";
  private static final String COPY_NAME = "deployment.copy";

  private final List<Path> paths;
  private final ChecksummedJson<DeploymentFile> json;
  private DeploymentFile current;

  private DeploymentFiles(Disk disk, List<Path> dataDirectories) {
    this.paths = new ArrayList<>();
    for (Path dataDirectory : dataDirectories) {
      paths.add(dataDirectory.resolve(NAME));
    }
    paths.add(dataDirectories.getFirst().resolve(COPY_NAME));
    this.json = new ChecksummedJson<>(disk, DeploymentFile.class);
    this.current = DeploymentFile.fresh();
  }

  /** Returns whether this file marks its directory as a deployment's data directory. */
  static boolean isOne(Path file) {
    String name = file.getFileName().toString();
    return name.equals(NAME) || name.equals(COPY_NAME);
  }

  /**
   * Reads the deployment's file, rebuilds the list of clusters if the file is lost, and writes all
   * copies.
   *
   * @throws IOException if the deployment must not be opened, in which case nothing was changed, or
   *     if no copy can be written
   */
  public static DeploymentFiles open(Disk disk, List<Path> dataDirectories, ClusterFiles clusters)
      throws IOException {
    DeploymentFiles files = new DeploymentFiles(disk, dataDirectories);
    RedundantFile<DeploymentFile> copies = RedundantFile.read(files.json, files.paths);
    files.choose(copies, clusters);
    copies.mend(files.paths, files.current, true);
    return files;
  }

  private void choose(RedundantFile<DeploymentFile> copies, ClusterFiles clusters)
      throws IOException {
    Map<Path, DeploymentFile> whole = copies.whole();
    for (var read : whole.entrySet()) {
      int format = read.getValue().format();
      if (format > DeploymentFile.FORMAT) {
        throw new NewerFormatException(read.getKey(), "format", format, DeploymentFile.FORMAT);
      }
    }
    if (whole.isEmpty()) {
      current = listedAnew(copies, clusters.search(), clusters);
      return;
    }
    DeploymentFile newest = copies.newest(DeploymentFile::revision).orElseThrow();
    refuseStrangers(whole, newest);
    int next = newest.nextClusterNumber();
    for (String logDirectory : clusters.searchIfPossible()) {
      if (clusters.read(logDirectory) instanceof ClusterCopies.Whole(ClusterFile file)) {
        next = Math.max(next, file.identity().number() + 1);
      }
    }
    current =
        next == newest.nextClusterNumber() ? newest : newest.next(next, newest.logDirectories());
  }

  private static void refuseStrangers(Map<Path, DeploymentFile> whole, DeploymentFile newest)
      throws IOException {
    for (var read : whole.entrySet()) {
      if (!read.getValue().deploymentId().equals(newest.deploymentId())) {
        throw new IOException(
            read.getKey()
                + " belongs to another deployment than the other data directories: give each"
                + " deployment directories of its own");
      }
    }
  }

  private DeploymentFile listedAnew(
      RedundantFile<DeploymentFile> copies, List<String> found, ClusterFiles clusters)
      throws IOException {
    List<String> damaged = copies.damage();
    if (found.isEmpty() && damaged.isEmpty()) {
      LOG.info("new deployment: path={}", paths.getFirst());
      return DeploymentFile.fresh().next(0, List.of());
    }
    String lost = damaged.isEmpty() ? paths.getFirst() + " is missing" : String.join("; ", damaged);
    if (found.isEmpty()) {
      throw new IOException(
          lost
              + "; and no cluster is found in the data directories to list anew: put the file back"
              + " from a backup, or remove it to begin an empty deployment");
    }
    int next = 0;
    for (String logDirectory : found) {
      ClusterCopies read = clusters.read(logDirectory);
      if (read instanceof ClusterCopies.Damaged(String reason)) {
        throw new IOException(
            lost
                + "; and the cluster in log_directory "
                + logDirectory
                + " cannot be listed anew, as "
                + reason
                + ": put one of these files back from a backup, or move that directory away");
      }
      if (read instanceof ClusterCopies.Whole(ClusterFile file)) {
        next = Math.max(next, file.identity().number() + 1);
      }
    }
    LOG.warn(
        "deployment.json is lost and made anew from the clusters found: reason={} logDirectories={}"
            + " nextClusterNumber={}",
        lost,
        found,
        next);
    return DeploymentFile.fresh().next(next, found);
  }

  /** Returns the number of the next cluster. */
  public int nextClusterNumber() {
    return current.nextClusterNumber();
  }

  /** Returns the log directories of the clusters, each once. */
  public List<String> logDirectories() {
    return current.logDirectories();
  }

  /**
   * Uses up a cluster's number for ever, and all lower ones.
   *
   * @param number at least {@link #nextClusterNumber}
   */
  public void takeNumber(int number) throws IOException {
    write(current.next(number + 1, current.logDirectories()));
  }

  /** Adds a cluster to the list. */
  public void add(String logDirectory) throws IOException {
    Set<String> more = new LinkedHashSet<>(current.logDirectories());
    more.add(logDirectory);
    write(current.next(current.nextClusterNumber(), List.copyOf(more)));
  }

  /** Removes a cluster from the list. */
  public void remove(String logDirectory) throws IOException {
    List<String> less =
        current.logDirectories().stream().filter(each -> !each.equals(logDirectory)).toList();
    write(current.next(current.nextClusterNumber(), less));
  }

  /**
   * Writes all copies. If this throws, some copies may have been written, and the next start uses
   * the newest.
   */
  private void write(DeploymentFile next) throws IOException {
    DeploymentFile before = current;
    current = next;
    try {
      json.write(paths, next);
    } catch (IOException e) {
      // Numbers stay used. The list is the previous one again, and the next write gives it a higher
      // revision.
      current =
          new DeploymentFile(
              next.version(),
              next.format(),
              next.deploymentId(),
              next.revision(),
              next.nextClusterNumber(),
              before.logDirectories());
      throw e;
    }
  }
}
