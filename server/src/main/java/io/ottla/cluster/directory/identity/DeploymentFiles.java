package io.ottla.cluster.directory.identity;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.directory.identity.ClusterFiles.ReadResult;
import io.ottla.platform.disk.Disk;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.RestoreLog;
import io.ottla.state.metadata.TopicClaims;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the redundant copies of {@code deployment.json}, which holds the cluster list,
 * the next cluster number, the feature level, the {@link TopicClaims} and the {@link RestoreLog}.
 * Any thread may read, but only one at a time may write.
 *
 * <pre>{@code
 * <each data-dir>/deployment.json    identical in all data directories
 * <first data-dir>/deployment.copy   guarantees a second copy
 * }</pre>
 *
 * <p>The copy with the highest revision is authoritative. If no copy is intact, the list is rebuilt
 * by scanning the data directories, provided that every cluster found has an intact identity file,
 * and its own name and number. The rebuilt file has the latest feature level, because the data may
 * use it. An unsupported format is rejected before anything is modified.
 *
 * <p>Only this file records the numbers of deleted clusters, whose producer and consumer ids
 * clients may still use. If it is lost, or older than a cluster, numbering therefore continues
 * after a gap.
 *
 * <p>The gap is random, from 10,000 to 20,000. An exact record would need a write to every
 * cluster's files at each creation. Two cases leave no evidence of the deleted clusters, and so
 * reuse their numbers. Data directories without the file and without clusters are a new deployment,
 * whose numbers start at 0. And if all copies are replaced by an older one, and every cluster
 * created since was deleted, the directories look as they did before those creations.
 */
public final class DeploymentFiles {
  private static final Logger LOG = LoggerFactory.getLogger(DeploymentFiles.class);

  private static final String NAME = "deployment.json";
  private static final String COPY_NAME = "deployment.copy";

  /** The smallest gap in the cluster numbers after a loss. The largest is twice as large. */
  private static final int MIN_SKIPPED_NUMBERS = 10_000;

  private final List<Path> paths;
  private final ChecksummedJson<DeploymentFile> json;
  private volatile DeploymentFile current;

  private DeploymentFiles(Disk disk, List<Path> dataDirectories) {
    this.paths = new ArrayList<>();
    for (Path dataDirectory : dataDirectories) {
      paths.add(dataDirectory.resolve(NAME));
    }
    paths.add(dataDirectories.getFirst().resolve(COPY_NAME));
    this.json = new ChecksummedJson<>(disk, DeploymentFile.class);
    this.current = DeploymentFile.initial();
  }

  /** Returns whether this file marks its directory as a deployment's data directory. */
  static boolean isDeploymentFile(Path file) {
    String name = file.getFileName().toString();
    return name.equals(NAME) || name.equals(COPY_NAME);
  }

  /** Returns whether a data directory has a copy of the file, intact or not. Read-only. */
  public static boolean existsInAny(Disk disk, List<Path> dataDirectories) throws IOException {
    for (Path path : new DeploymentFiles(disk, dataDirectories).paths) {
      if (disk.exists(path)) {
        return true;
      }
    }
    return false;
  }

  /** Throws if this build does not support the directories' version or feature level. Read-only. */
  public static void requireSupported(Disk disk, List<Path> dataDirectories)
      throws UnsupportedFormatException {
    DeploymentFiles files = new DeploymentFiles(disk, dataDirectories);
    var _ = RedundantFile.read(files.json, files.paths);
  }

  /**
   * Reads {@code deployment.json}, rebuilds it if it is lost, and brings all copies up to date.
   *
   * @throws IOException if the deployment is not safe to open, in which case nothing is modified,
   *     or if no copy can be written
   */
  public static DeploymentFiles open(
      Disk disk, List<Path> dataDirectories, ClusterFiles clusterFiles) throws IOException {
    DeploymentFiles files = new DeploymentFiles(disk, dataDirectories);
    RedundantFile<DeploymentFile> copies = RedundantFile.read(files.json, files.paths);
    files.load(copies, clusterFiles);
    copies.repair(files.paths, files.current, true);
    return files;
  }

  private void load(RedundantFile<DeploymentFile> copies, ClusterFiles clusterFiles)
      throws IOException {
    Map<Path, DeploymentFile> intact = copies.intactCopies();
    if (intact.isEmpty()) {
      current = rebuild(copies, clusterFiles.search(), clusterFiles);
      return;
    }
    DeploymentFile newest = copies.newest(DeploymentFile::revision).orElseThrow();
    requireSameDeployment(intact, newest);
    int nextNumber = newest.nextClusterNumber();
    for (String logDirectory : clusterFiles.searchBestEffort()) {
      if (clusterFiles.read(logDirectory) instanceof ReadResult.Intact(ClusterFile file)) {
        nextNumber = Math.max(nextNumber, file.identity().number() + 1);
      }
    }
    current = newest;
    if (nextNumber != newest.nextClusterNumber()) {
      current = newest.nextRevision(skipUnknownNumbers(nextNumber), newest.logDirectories());
      LOG.warn(
          "deployment.json is older than a cluster on disk: nextClusterNumber={}",
          current.nextClusterNumber());
    }
  }

  /**
   * Returns a number beyond those that deleted clusters may have had. The gap is random, so that a
   * second loss is unlikely to repeat the numbers that followed the first.
   */
  private static int skipUnknownNumbers(int firstUnknown) {
    return firstUnknown
        + ThreadLocalRandom.current().nextInt(MIN_SKIPPED_NUMBERS, 2 * MIN_SKIPPED_NUMBERS);
  }

  private static void requireSameDeployment(Map<Path, DeploymentFile> intact, DeploymentFile newest)
      throws IOException {
    for (var copy : intact.entrySet()) {
      if (!copy.getValue().deploymentId().equals(newest.deploymentId())) {
        throw new IOException(
            copy.getKey()
                + " belongs to a different deployment than the other data directories: use"
                + " separate directories for each deployment");
      }
    }
  }

  private DeploymentFile rebuild(
      RedundantFile<DeploymentFile> copies, List<String> logDirectories, ClusterFiles clusterFiles)
      throws IOException {
    List<String> problems = copies.describeDamage();
    if (logDirectories.isEmpty() && problems.isEmpty()) {
      LOG.info("new deployment: path={}", paths.getFirst());
      return DeploymentFile.initial().nextRevision(0, List.of());
    }
    String problem =
        problems.isEmpty() ? paths.getFirst() + " is missing" : String.join("; ", problems);
    if (logDirectories.isEmpty()) {
      throw new IOException(
          problem
              + "; the data directories contain no cluster to rebuild it from: restore the file"
              + " from a backup, or delete it to start an empty deployment");
    }
    int nextNumber = 0;
    List<ClusterIdentity> complete = new ArrayList<>();
    for (String logDirectory : logDirectories) {
      ReadResult result = clusterFiles.read(logDirectory);
      if (result instanceof ReadResult.Damaged(String reason)) {
        throw new IOException(
            problem
                + "; the cluster list cannot be rebuilt because the cluster in log_directory "
                + logDirectory
                + " is damaged ("
                + reason
                + "): restore its cluster.json from a backup, or move that directory elsewhere");
      }
      if (result instanceof ReadResult.Intact(ClusterFile file)) {
        nextNumber = Math.max(nextNumber, file.identity().number() + 1);
        if (file.state() == ClusterFile.ClusterStage.READY) {
          requireNoConflict(problem, complete, file.identity());
          complete.add(file.identity());
        }
      }
    }
    DeploymentFile rebuilt =
        DeploymentFile.initial().nextRevision(skipUnknownNumbers(nextNumber), logDirectories);
    LOG.warn(
        "rebuilt lost deployment.json from the clusters on disk: reason={} logDirectories={}"
            + " nextClusterNumber={} featureLevel={}",
        problem,
        logDirectories,
        rebuilt.nextClusterNumber(),
        rebuilt.featureLevel());
    return rebuilt;
  }

  /** Throws if a cluster has the name or number of another, as one from another server can. */
  private static void requireNoConflict(
      String problem, List<ClusterIdentity> others, ClusterIdentity cluster) throws IOException {
    for (ClusterIdentity other : others) {
      boolean hasSameName = other.name().equals(cluster.name());
      if (hasSameName || other.number() == cluster.number()) {
        throw new IOException(
            ("%s; the cluster list cannot be rebuilt because the clusters in log_directory %s and"
                    + " %s have the same %s: move the one that does not belong here elsewhere")
                .formatted(
                    problem,
                    other.logDirectory(),
                    cluster.logDirectory(),
                    hasSameName ? "name" : "producer and consumer ids"));
      }
    }
  }

  /** Returns the {@link FeatureLevel} that is durably recorded. */
  public int featureLevel() {
    return current.featureLevel();
  }

  /** Durably records the feature level. Builds that do not support it then fail to start. */
  public void setFeatureLevel(int level) throws IOException {
    if (level != current.featureLevel()) {
      write(current.withFeatureLevel(level));
      LOG.info("feature level changed: level={}", level);
    }
  }

  /** Returns the claims that are durably recorded. */
  public TopicClaims topicClaims() {
    return current.topicClaims();
  }

  /** Durably records a claim. */
  public void claim(TopicClaims.Claim claim) throws IOException {
    write(current.withTopicClaims(current.topicClaims().with(claim)));
  }

  /** Returns the restores that are durably recorded. */
  public RestoreLog restores() {
    return current.restores();
  }

  /** Returns the cluster that a restore has committed, and that is not yet installed. */
  public Optional<ClusterFile> restoredCluster() {
    return current.restoredCluster();
  }

  /** Durably and atomically replaces {@link #restores} and {@link #restoredCluster}. */
  public void setRestores(RestoreLog log, Optional<ClusterFile> restoredCluster)
      throws IOException {
    write(current.withRestores(log, restoredCluster));
  }

  /** Returns the number of the next cluster. */
  public int nextClusterNumber() {
    return current.nextClusterNumber();
  }

  /** Returns the distinct log directories of the clusters. */
  public List<String> logDirectories() {
    return current.logDirectories();
  }

  /** Marks the given cluster number and all lower ones as used, durably unless they already are. */
  public void reserveClusterNumber(int number) throws IOException {
    if (number >= current.nextClusterNumber()) {
      write(current.nextRevision(number + 1, current.logDirectories()));
    }
  }

  /** Durably adds a cluster to the list. */
  public void add(String logDirectory) throws IOException {
    Set<String> updated = new LinkedHashSet<>(current.logDirectories());
    updated.add(logDirectory);
    write(current.nextRevision(current.nextClusterNumber(), List.copyOf(updated)));
  }

  /** Durably removes a cluster from the list. */
  public void remove(String logDirectory) throws IOException {
    List<String> remaining =
        current.logDirectories().stream()
            .filter(directory -> !directory.equals(logDirectory))
            .toList();
    write(current.nextRevision(current.nextClusterNumber(), remaining));
  }

  /**
   * Writes all copies. If this throws, some copies may have been written, and the next start uses
   * the newest.
   */
  private void write(DeploymentFile next) throws IOException {
    DeploymentFile previous = current;
    try {
      json.write(paths, next);
      current = next;
    } catch (IOException e) {
      // Roll back the content. Cluster numbers stay reserved, and the next write
      // gets a higher revision than any copy written here.
      current =
          new DeploymentFile(
              next.version(),
              previous.featureLevel(),
              next.deploymentId(),
              next.revision(),
              next.nextClusterNumber(),
              previous.logDirectories(),
              previous.topicClaims(),
              previous.restores(),
              previous.restoredCluster());
      throw e;
    }
  }
}
