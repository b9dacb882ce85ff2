package io.ottla.cluster.directory.identity;

import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Searches data directories for clusters, whether or not {@code deployment.json} lists them.
 * Immutable, thread-safe.
 *
 * <p>A directory belongs to a cluster if it holds {@code cluster.json}, a copy of it, or the
 * directory of a broker with an identity. The search goes as deep as a log directory may lie. It
 * follows no symbolic links, and does not search within a cluster's directory. It also skips data
 * directories of other deployments, such as those that a demo or a benchmark leaves below a
 * server's data directory.
 */
final class ClusterSearch {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterSearch.class);

  /** The greatest number of path segments in a log directory. */
  static final int MAX_DEPTH = 4;

  /**
   * The most directories that one search reads. A data directory with more than this holds other
   * things than clusters.
   */
  private static final int MAX_DIRECTORIES = 20_000;

  private static final Pattern BROKER = Pattern.compile("broker-[1-9][0-9]?");

  /**
   * The pattern of a log directory's path segments. A directory with any other name does not belong
   * to Ottla.
   */
  private static final Pattern SEGMENT = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,99}");

  private final Disk disk;

  ClusterSearch(Disk disk) {
    this.disk = disk;
  }

  /**
   * Returns the log directories of all clusters below the data directories, sorted.
   *
   * @throws IOException if a directory cannot be read, or if there are too many. A cluster that was
   *     not found may then still exist.
   */
  List<String> find(List<Path> dataDirectories) throws IOException {
    Set<String> found = new TreeSet<>();
    int[] left = {MAX_DIRECTORIES};
    for (Path dataDirectory : dataDirectories) {
      find(dataDirectory, dataDirectory, MAX_DEPTH, left, found);
    }
    return List.copyOf(found);
  }

  private void find(Path root, Path directory, int depth, int[] left, Set<String> found)
      throws IOException {
    if (left[0]-- <= 0) {
      throw new IOException(
          "there are more than "
              + MAX_DIRECTORIES
              + " directories below "
              + root
              + ": a data directory should hold nothing but Ottla's files");
    }
    List<Path> children = children(directory);
    if (!directory.equals(root)) {
      if (isCluster(children)) {
        found.add(root.relativize(directory).toString().replace('\\', '/'));
        return;
      }
      if (children.stream().anyMatch(DeploymentFiles::isOne)) {
        LOG.info("another deployment's data directory is left alone: path={}", directory);
        return;
      }
    }
    if (depth > 0) {
      for (Path child : children) {
        if (SEGMENT.matcher(child.getFileName().toString()).matches()) {
          find(root, child, depth - 1, left, found);
        }
      }
    }
  }

  private boolean isCluster(List<Path> children) throws IOException {
    for (Path child : children) {
      String name = child.getFileName().toString();
      if (name.equals(ClusterFiles.NAME) || name.equals(ClusterFiles.COPY_NAME)) {
        return true;
      }
      if (BROKER.matcher(name).matches()
          && (disk.exists(child.resolve(BrokerFiles.NAME))
              || disk.exists(child.resolve(BrokerFiles.COPY_NAME)))) {
        return true;
      }
    }
    return false;
  }

  /** Returns the brokers' directories in a cluster's directory. */
  List<Path> brokers(Path clusterDirectory) throws IOException {
    return children(clusterDirectory).stream()
        .filter(path -> BROKER.matcher(path.getFileName().toString()).matches())
        .toList();
  }

  /**
   * Returns the entries of a directory. Returns none for a file or a symbolic link, since Ottla
   * keeps nothing behind links.
   */
  private List<Path> children(Path directory) throws IOException {
    if (Files.isSymbolicLink(directory)) {
      return List.of();
    }
    try {
      return disk.list(directory);
    } catch (NotDirectoryException e) {
      return List.of();
    }
  }
}
