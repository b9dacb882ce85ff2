package io.ottla.cluster.node.reassignment;

import io.ottla.cluster.directory.identity.ClusterFile;
import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.identity.DeploymentFiles;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.copy.CopyContext;
import io.ottla.replication.copy.DirectoryCopy;
import io.ottla.replication.copy.TransferFile;
import io.ottla.replication.copy.TransferSource;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The copy of its broker directories that a new node fetches during a single-node migration. Not
 * thread-safe.
 *
 * <pre>{@code
 * <data-dir>/.partial/…                         incomplete copy
 * <data-dir>/.complete-<deployment>-<node>/…    complete copy, fsynced
 * }</pre>
 *
 * <p>Both have the layout of a data directory. A complete copy is installed by renaming, but only
 * if this node has joined that deployment under that node id. No other copy is ever opened. An
 * interrupted copy is resumed, and keeps the files that are already intact.
 */
public final class BootstrapCopy {
  private static final Logger LOG = LoggerFactory.getLogger(BootstrapCopy.class);
  private static final String STAGING_NAME = ".partial";
  private static final Pattern COMPLETED_NAME =
      Pattern.compile("\\.complete-([0-9a-f-]{36})-([1-9])");

  private final Disk disk;
  private final List<Path> dataDirectories;
  private final Path primaryDirectory;

  /** Creates an instance that stores the copy in the first data directory. */
  public BootstrapCopy(Disk disk, List<Path> dataDirectories) {
    this.disk = disk;
    this.dataDirectories = List.copyOf(dataDirectories);
    this.primaryDirectory = dataDirectories.getFirst();
  }

  /** Identifies the deployment and the node id that a copy is for. */
  public record CopyId(UUID deploymentId, int node) {
    private String directoryName() {
      return ".complete-" + deploymentId + "-" + node;
    }
  }

  /** Returns the id of the complete copy on disk, or empty if there is none. */
  public Optional<CopyId> findCompleted() throws IOException {
    for (Path path : disk.list(primaryDirectory)) {
      Matcher matcher = COMPLETED_NAME.matcher(path.getFileName().toString());
      if (matcher.matches()) {
        return Optional.of(
            new CopyId(UUID.fromString(matcher.group(1)), Integer.parseInt(matcher.group(2))));
      }
    }
    return Optional.empty();
  }

  /**
   * Fetches the files, and blocks until the copy is complete and durable.
   *
   * @param isStopping returns true to abort the copy
   * @param onProgress receives the progress in percent
   */
  public void copy(
      TransferSource source,
      CopyId copyId,
      CopyContext context,
      BooleanSupplier isStopping,
      IntConsumer onProgress)
      throws IOException {
    Optional<CopyId> existing = findCompleted();
    if (existing.equals(Optional.of(copyId))) {
      return;
    }
    Path staging = primaryDirectory.resolve(STAGING_NAME);
    if (existing.isPresent()) {
      // The source now proposes another deployment, and its files may have changed.
      disk.deleteTree(staging);
      disk.rename(primaryDirectory.resolve(existing.get().directoryName()), staging);
      disk.forceDirectory(primaryDirectory);
    }
    List<TransferFile> files = source.files(copyId.node());
    requireEmptyDestinations(files);
    long fetchedBytes =
        new DirectoryCopy(disk, staging, context)
            .runPass(
                source,
                copyId.node(),
                true,
                (doneBytes, totalBytes, _) -> {
                  if (isStopping.getAsBoolean()) {
                    throw new IOException("the node is stopping");
                  }
                  onProgress.accept((int) (doneBytes * 99 / totalBytes));
                });
    disk.rename(staging, primaryDirectory.resolve(copyId.directoryName()));
    disk.forceDirectory(primaryDirectory);
    LOG.info(
        "brokers copied: deployment={} node={} files={} bytes={}",
        copyId.deploymentId(),
        copyId.node(),
        files.size(),
        fetchedBytes);
  }

  /** Checks that the directories in which the clusters will be installed are empty or absent. */
  private void requireEmptyDestinations(List<TransferFile> files) throws IOException {
    for (TransferFile file : files) {
      if (ClusterFiles.isClusterFile(file.path())) {
        for (Path dataDirectory : dataDirectories) {
          Path destination = dataDirectory.resolve(file.path()).getParent();
          if (!disk.list(destination).isEmpty()) {
            throw new IOException(
                destination + " is needed for a cluster but is not empty: move it away");
          }
        }
      }
    }
  }

  /**
   * Moves the complete copy with this id into the data directory, if it exists, and deletes an
   * incomplete one. Must be called at every startup until the node has participated in the
   * deployment, and before it does. Every step is idempotent.
   */
  public void install(CopyId copyId) throws IOException {
    Path copy = primaryDirectory.resolve(copyId.directoryName());
    disk.deleteTree(primaryDirectory.resolve(STAGING_NAME));
    if (!disk.exists(copy)) {
      return;
    }
    DeploymentFiles deploymentFiles =
        DeploymentFiles.open(disk, dataDirectories, new ClusterFiles(disk, dataDirectories));
    List<Path> relativePaths = new ArrayList<>();
    ClusterFiles copiedFiles = new ClusterFiles(disk, List.of(copy));
    for (String cluster : copiedFiles.search()) {
      if (copiedFiles.read(cluster) instanceof ClusterFiles.ReadResult.Intact(ClusterFile file)) {
        deploymentFiles.reserveClusterNumber(file.identity().number());
      }
      deploymentFiles.add(cluster);
      relativePaths.add(Path.of(cluster));
    }
    for (Path child : disk.list(copy)) {
      // Files that belong to no cluster start with a dot.
      if (child.getFileName().toString().startsWith(".")) {
        relativePaths.add(copy.relativize(child));
      }
    }
    for (Path relativePath : relativePaths) {
      Path destination = primaryDirectory.resolve(relativePath);
      disk.createDirectoriesDurably(destination.getParent());
      disk.delete(destination); // absent or an empty directory
      disk.rename(copy.resolve(relativePath), destination);
      disk.forceDirectory(destination.getParent());
    }
    disk.deleteTree(copy);
    disk.forceDirectory(primaryDirectory);
    LOG.info("copied brokers installed: clusters={}", deploymentFiles.logDirectories());
  }
}
