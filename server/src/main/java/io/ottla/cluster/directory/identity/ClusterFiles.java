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
 * The copies of a cluster's {@code cluster.json}. They have one owner at a time.
 *
 * <pre>{@code
 * <each data-dir>/<log_directory>/cluster.json     the same everywhere
 * <first data-dir>/<log_directory>/cluster.copy    so that there are always two
 * <data-dir>/<log_directory>/broker-k/broker.json  holds it as it was when broker k last started
 * }</pre>
 *
 * The copy with the highest revision is always the valid one, since each write raises the revision.
 * Damaged, missing and older copies are rewritten from it. A cluster without a whole copy is
 * refused, and none of its files is changed.
 */
public final class ClusterFiles {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterFiles.class);

  static final String NAME = "cluster.json";
  static final String COPY_NAME = "cluster.copy";

  private final List<Path> dataDirectories;
  private final ClusterSearch search;
  private final BrokerFiles brokers;
  private final ChecksummedJson<ClusterFile> json;

  /** Creates an instance for the data directories of a deployment. */
  public ClusterFiles(Disk disk, List<Path> dataDirectories) {

    this.dataDirectories = List.copyOf(dataDirectories);
    this.search = new ClusterSearch(disk);
    this.brokers = new BrokerFiles(disk);
    this.json = new ChecksummedJson<>(disk, ClusterFile.class);
  }

  /** Returns the log directories of all clusters that lie in the data directories. */
  public List<String> search() throws IOException {
    return search.find(dataDirectories);
  }

  /**
   * Returns the same as {@link #search}, for callers that do not need a complete answer. If any
   * directory cannot be read, this logs a warning and returns an empty list.
   */
  public List<String> searchIfPossible() {
    try {
      return search.find(dataDirectories);
    } catch (IOException e) {
      LOG.warn("data directories cannot be searched for clusters that are not listed", e);
      return List.of();
    }
  }

  /** Returns whether this is {@code cluster.json} or its second copy. */
  public static boolean isClusterFile(Path path) {
    String name = path.getFileName().toString();
    return name.equals(NAME) || name.equals(COPY_NAME);
  }

  /** The joint result of reading all copies of a cluster's file. */
  public sealed interface ClusterCopies {
    /** The newest of the whole copies. */
    record Whole(ClusterFile file) implements ClusterCopies {}

    /**
     * The result if no copy is whole, or if the copies contradict each other. The reason is a
     * clause.
     */
    record Damaged(String reason) implements ClusterCopies {}
  }

  /**
   * Reads all copies, and changes nothing. A copy that cannot be read counts as damaged.
   *
   * @throws NewerFormatException if a newer build wrote one of the copies
   */
  public ClusterCopies read(String logDirectory) throws NewerFormatException {
    RedundantFile<ClusterFile> main = readMain(logDirectory);
    List<String> damage = new ArrayList<>(main.damage());
    List<ClusterFile> inBrokers = inBrokers(logDirectory, damage);
    List<ClusterFile> whole = new ArrayList<>(main.whole().values());
    if (whole.isEmpty()) {
      whole.addAll(inBrokers);
      if (whole.isEmpty()) {
        return new ClusterCopies.Damaged(whyNone(logDirectory, damage));
      }
    }
    UUID id = whole.getFirst().identity().clusterId();
    if (whole.stream().anyMatch(file -> !file.identity().clusterId().equals(id))) {
      return new ClusterCopies.Damaged("its directories hold the cluster.json of several clusters");
    }
    for (ClusterFile file : inBrokers) {
      if (file.identity().clusterId().equals(id)) {
        whole.add(file);
      }
    }
    ClusterFile newest =
        whole.stream().max(Comparator.comparingLong(ClusterFile::revision)).orElseThrow();
    if (!newest.identity().logDirectory().equals(logDirectory)) {
      return new ClusterCopies.Damaged(
          "its cluster.json is that of a cluster in log_directory "
              + newest.identity().logDirectory()
              + ": was the directory moved or copied?");
    }
    return new ClusterCopies.Whole(newest);
  }

  private RedundantFile<ClusterFile> readMain(String logDirectory) throws NewerFormatException {
    List<Path> paths = new ArrayList<>();
    for (Path dataDirectory : dataDirectories) {
      paths.add(dataDirectory.resolve(logDirectory).resolve(NAME));
      paths.add(dataDirectory.resolve(logDirectory).resolve(COPY_NAME));
    }
    return RedundantFile.read(json, paths);
  }

  /**
   * Returns the copies in the brokers' directories. A directory that cannot be read is left out,
   * and is described in {@code damage}.
   */
  private List<ClusterFile> inBrokers(String logDirectory, List<String> damage)
      throws NewerFormatException {
    List<ClusterFile> found = new ArrayList<>();
    for (Path dataDirectory : dataDirectories) {
      for (Path broker : brokerPlaces(dataDirectory.resolve(logDirectory), damage)) {
        try {
          for (BrokerFile file : brokers.read(broker)) {
            found.add(file.cluster());
          }
        } catch (NewerFormatException e) {
          throw e;
        } catch (IOException e) {
          damage.add(leftOut(broker, e));
        }
      }
    }
    return found;
  }

  private List<Path> brokerPlaces(Path directory, List<String> damage) {
    try {
      return search.brokers(directory);
    } catch (IOException e) {
      damage.add(leftOut(directory, e));
      return List.of();
    }
  }

  private static String leftOut(Path path, IOException cause) {
    LOG.warn("directory cannot be looked at for copies of cluster.json: path={}", path, cause);
    return path + ": it cannot be read: " + cause;
  }

  private static String whyNone(String logDirectory, List<String> damage) {
    return damage.isEmpty()
        ? "there is no cluster.json in log_directory "
            + logDirectory
            + ": is a data directory not mounted?"
        : String.join("; ", damage);
  }

  /**
   * Logs what is wrong with the copies, and makes all of them hold this file. A copy that cannot be
   * written stays as it is, with a lower revision.
   *
   * @throws IOException if no copy holds this file afterwards
   */
  void restore(ClusterFile file) throws IOException {
    String logDirectory = file.identity().logDirectory();
    readMain(logDirectory).mend(paths(logDirectory), file, file.revision() == 0);
  }

  /**
   * Writes all copies. If this throws, some copies may have been written, and then the new file is
   * valid.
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
