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
 * Scans data directories for clusters, whether or not {@code deployment.json} lists them. Immutable
 * and thread-safe.
 *
 * <p>A cluster directory is one that contains {@code cluster.json}, its copy, or a broker directory
 * with an identity file. The scan stops at the maximum depth of a log directory, does not follow
 * symbolic links and does not descend into cluster directories. It also skips nested data
 * directories of other deployments, such as those left by a demo or benchmark.
 */
final class ClusterSearch {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterSearch.class);

  /** The maximum number of path segments in a log directory. */
  static final int MAX_DEPTH = 4;

  /**
   * The maximum number of directories per scan. Exceeding it means that a data directory contains
   * unrelated files.
   */
  private static final int MAX_DIRECTORIES = 20_000;

  private static final Pattern BROKER_DIRECTORY = Pattern.compile("broker-[1-9][0-9]?");

  /**
   * The pattern of a log directory's path segments. A directory with any other name does not belong
   * to Ottla.
   */
  private static final Pattern PATH_SEGMENT = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,99}");

  private final Disk disk;

  ClusterSearch(Disk disk) {
    this.disk = disk;
  }

  /**
   * Returns the sorted log directories of all clusters in the data directories.
   *
   * @throws IOException if a directory is unreadable or there are too many, so that the result
   *     could be incomplete
   */
  List<String> find(List<Path> dataDirectories) throws IOException {
    Set<String> logDirectories = new TreeSet<>();
    int[] budget = {MAX_DIRECTORIES};
    for (Path dataDirectory : dataDirectories) {
      find(dataDirectory, dataDirectory, MAX_DEPTH, budget, logDirectories);
    }
    return List.copyOf(logDirectories);
  }

  private void find(
      Path root, Path directory, int remainingDepth, int[] budget, Set<String> logDirectories)
      throws IOException {
    if (budget[0]-- <= 0) {
      throw new IOException(
          "there are more than "
              + MAX_DIRECTORIES
              + " directories under "
              + root
              + ": use a data directory that contains only Ottla files");
    }
    List<Path> children = children(directory);
    if (!directory.equals(root)) {
      if (isCluster(children)) {
        logDirectories.add(root.relativize(directory).toString().replace('\\', '/'));
        return;
      }
      if (children.stream().anyMatch(DeploymentFiles::isDeploymentFile)) {
        LOG.info("skipping data directory of another deployment: path={}", directory);
        return;
      }
    }
    if (remainingDepth > 0) {
      for (Path child : children) {
        if (PATH_SEGMENT.matcher(child.getFileName().toString()).matches()) {
          find(root, child, remainingDepth - 1, budget, logDirectories);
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
      if (BROKER_DIRECTORY.matcher(name).matches()
          && (disk.exists(child.resolve(BrokerFiles.NAME))
              || disk.exists(child.resolve(BrokerFiles.COPY_NAME)))) {
        return true;
      }
    }
    return false;
  }

  /** Returns the brokers' directories in a cluster's directory. */
  List<Path> brokerDirectories(Path clusterDirectory) throws IOException {
    return children(clusterDirectory).stream()
        .filter(path -> BROKER_DIRECTORY.matcher(path.getFileName().toString()).matches())
        .toList();
  }

  /**
   * Lists a directory. Returns an empty list for a regular file or a symbolic link, because Ottla
   * never stores data through links.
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
