package io.ottla.cluster.directory.identity;

import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the redundant copies of {@code cluster.json}. Not thread-safe.
 *
 * <pre>{@code
 * <each data-dir>/<log_directory>/cluster.json     identical in all data directories
 * <first data-dir>/<log_directory>/cluster.copy    guarantees a second copy
 * <data-dir>/<log_directory>/broker-k/broker.json  embeds a copy from broker k's last start
 * }</pre>
 *
 * <p>Each write increments the revision, so the copy with the highest revision is authoritative.
 * Corrupt, missing and stale copies are rewritten from it. A cluster with no intact copy is not
 * opened, and its files are left unmodified.
 */
public final class ClusterFiles {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterFiles.class);

  static final String NAME = "cluster.json";
  static final String COPY_NAME = "cluster.copy";

  private final List<Path> dataDirectories;
  private final ClusterSearch search;
  private final BrokerFiles brokerFiles;
  private final ChecksummedJson<ClusterFile> json;

  /** Creates an instance for the data directories of a deployment. */
  public ClusterFiles(Disk disk, List<Path> dataDirectories) {

    this.dataDirectories = List.copyOf(dataDirectories);
    this.search = new ClusterSearch(disk);
    this.brokerFiles = new BrokerFiles(disk);
    this.json = new ChecksummedJson<>(disk, ClusterFile.class);
  }

  /** Returns the log directories of all clusters found in the data directories. */
  public List<String> search() throws IOException {
    return search.find(dataDirectories);
  }

  /** Like {@link #search}, but logs a warning and returns an empty list if the search fails. */
  public List<String> searchBestEffort() {
    try {
      return search.find(dataDirectories);
    } catch (IOException e) {
      LOG.warn("failed to scan data directories for unlisted clusters", e);
      return List.of();
    }
  }

  /** Returns whether this is {@code cluster.json} or its second copy. */
  public static boolean isClusterFile(Path path) {
    String name = path.getFileName().toString();
    return name.equals(NAME) || name.equals(COPY_NAME);
  }

  /** The result of reading all copies of {@code cluster.json}. */
  public sealed interface ReadResult {
    /** The newest intact copy. */
    record Intact(ClusterFile file) implements ReadResult {}

    /**
     * No copy is intact, or the copies conflict. The reason is a fragment to embed in a longer
     * message.
     */
    record Damaged(String reason) implements ReadResult {}
  }

  /**
   * Reads all copies without modifying them. Unreadable copies are treated as damaged.
   *
   * @throws UnsupportedFormatException if a copy has a format that this build does not support
   */
  public ReadResult read(String logDirectory) throws UnsupportedFormatException {
    RedundantFile<ClusterFile> primaryCopies = readPrimaryCopies(logDirectory);
    List<String> problems = new ArrayList<>(primaryCopies.describeDamage());
    List<ClusterFile> brokerCopies = readBrokerCopies(logDirectory, problems);
    List<ClusterFile> intact = new ArrayList<>(primaryCopies.intactCopies().values());
    if (intact.isEmpty()) {
      intact.addAll(brokerCopies);
      if (intact.isEmpty()) {
        return new ReadResult.Damaged(noIntactCopyMessage(logDirectory, problems));
      }
    }
    UUID id = intact.getFirst().identity().clusterId();
    if (intact.stream().anyMatch(file -> !file.identity().clusterId().equals(id))) {
      return new ReadResult.Damaged("its copies of cluster.json belong to different clusters");
    }
    for (ClusterFile file : brokerCopies) {
      if (file.identity().clusterId().equals(id)) {
        intact.add(file);
      }
    }
    ClusterFile newest =
        intact.stream().max(Comparator.comparingLong(ClusterFile::revision)).orElseThrow();
    if (!newest.identity().logDirectory().equals(logDirectory)) {
      return new ReadResult.Damaged(
          "its cluster.json belongs to a cluster in log_directory "
              + newest.identity().logDirectory()
              + ": if the directory was moved, move it back");
    }
    return new ReadResult.Intact(newest);
  }

  private RedundantFile<ClusterFile> readPrimaryCopies(String logDirectory)
      throws UnsupportedFormatException {
    List<Path> paths = new ArrayList<>();
    for (Path dataDirectory : dataDirectories) {
      paths.add(dataDirectory.resolve(logDirectory).resolve(NAME));
      paths.add(dataDirectory.resolve(logDirectory).resolve(COPY_NAME));
    }
    return RedundantFile.read(json, paths);
  }

  /**
   * Returns the copies embedded in {@code broker.json} files. Unreadable directories are skipped
   * and reported in {@code problems}.
   */
  private List<ClusterFile> readBrokerCopies(String logDirectory, List<String> problems)
      throws UnsupportedFormatException {
    List<ClusterFile> copies = new ArrayList<>();
    for (Path dataDirectory : dataDirectories) {
      for (Path broker : listBrokerDirectories(dataDirectory.resolve(logDirectory), problems)) {
        try {
          for (BrokerFile file : brokerFiles.read(broker)) {
            copies.add(file.cluster());
          }
        } catch (UnsupportedFormatException e) {
          throw e;
        } catch (IOException e) {
          problems.add(reportUnreadable(broker, e));
        }
      }
    }
    return copies;
  }

  private List<Path> listBrokerDirectories(Path directory, List<String> problems) {
    try {
      return search.brokerDirectories(directory);
    } catch (IOException e) {
      problems.add(reportUnreadable(directory, e));
      return List.of();
    }
  }

  private static String reportUnreadable(Path path, IOException cause) {
    LOG.warn("failed to scan directory for copies of cluster.json: path={}", path, cause);
    return path + ": directory is unreadable: " + cause;
  }

  private static String noIntactCopyMessage(String logDirectory, List<String> problems) {
    return problems.isEmpty()
        ? "there is no cluster.json in log_directory "
            + logDirectory
            + ": check that all data directories are mounted"
        : String.join("; ", problems);
  }

  /**
   * Logs and rewrites each copy that differs from {@code file}. A copy that cannot be written keeps
   * its lower revision.
   *
   * @throws IOException if no copy is up to date afterwards
   */
  void repair(ClusterFile file) throws IOException {
    String logDirectory = file.identity().logDirectory();
    readPrimaryCopies(logDirectory).repair(paths(logDirectory), file, file.revision() == 0);
  }

  /**
   * Writes all copies. Even on failure, the new content is authoritative if any copy was written.
   */
  void write(ClusterFile file) throws IOException {
    for (Path path : paths(file.identity().logDirectory())) {
      json.writeWithDirectory(path, file);
    }
  }

  private List<Path> paths(String logDirectory) {
    List<Path> paths = new ArrayList<>();
    for (Path dataDirectory : dataDirectories) {
      paths.add(dataDirectory.resolve(logDirectory).resolve(NAME));
    }
    paths.add(dataDirectories.getFirst().resolve(logDirectory).resolve(COPY_NAME));
    return paths;
  }
}
