package io.ottla.cluster.reassignment;

import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.identity.DeploymentFiles;
import io.ottla.platform.disk.Disk;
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
 * The brokers that a new node copies from a server with clusters. One owner at a time.
 *
 * <pre>{@code
 * <data-dir>/.arriving/…                       a copy that is not complete
 * <data-dir>/.arrived-<deployment>-<node>/…    a complete one: all bytes are checked and forced
 * }</pre>
 *
 * Below these names, files lie as below a data directory. A complete copy takes its place by
 * renames, but only if this node became that node of that deployment. No other copy is ever opened.
 * A copy that was interrupted goes on: files that are whole stay.
 */
public final class BootstrapCopy {
  private static final Logger LOG = LoggerFactory.getLogger(BootstrapCopy.class);
  private static final String ARRIVING = ".arriving";
  private static final Pattern ARRIVED = Pattern.compile("\\.arrived-([0-9a-f-]{36})-([1-9])");

  private final Disk disk;
  private final List<Path> dataDirectories;
  private final Path first;

  /** Creates the arrival of brokers in the first of these data directories. */
  public BootstrapCopy(Disk disk, List<Path> dataDirectories) {
    this.disk = disk;
    this.dataDirectories = List.copyOf(dataDirectories);
    this.first = dataDirectories.getFirst();
  }

  /** The node of a deployment for which there is a complete copy. */
  public record Complete(UUID deployment, int node) {
    private String directory() {
      return ".arrived-" + deployment + "-" + node;
    }
  }

  /** Returns for which node there is a complete copy; empty if there is none. */
  public Optional<Complete> complete() throws IOException {
    for (Path path : disk.list(first)) {
      Matcher name = ARRIVED.matcher(path.getFileName().toString());
      if (name.matches()) {
        return Optional.of(
            new Complete(UUID.fromString(name.group(1)), Integer.parseInt(name.group(2))));
      }
    }
    return Optional.empty();
  }

  /**
   * Makes a complete copy. It is durable when this returns.
   *
   * @param stopping returns whether to give up
   * @param percent told how far the copy is
   */
  public void copy(
      TransferSource offer, Complete wanted, BooleanSupplier stopping, IntConsumer percent)
      throws IOException {
    Optional<Complete> before = complete();
    if (before.equals(Optional.of(wanted))) {
      return;
    }
    Path arriving = first.resolve(ARRIVING);
    if (before.isPresent()) {
      // The server that it came from founds another deployment now, and may have changed since.
      disk.deleteTree(arriving);
      disk.rename(first.resolve(before.get().directory()), arriving);
      disk.forceDirectory(first);
    }
    List<TransferFile> files = offer.files(wanted.node());
    requireRoom(files);
    long fetchedBytes =
        new DirectoryCopy(disk, arriving)
            .pass(
                offer,
                wanted.node(),
                true,
                (doneBytes, totalBytes, _) -> {
                  if (stopping.getAsBoolean()) {
                    throw new IOException("the node is stopping");
                  }
                  percent.accept((int) (doneBytes * 99 / totalBytes));
                });
    disk.rename(arriving, first.resolve(wanted.directory()));
    disk.forceDirectory(first);
    LOG.info(
        "brokers copied: deployment={} node={} files={} bytes={}",
        wanted.deployment(),
        wanted.node(),
        files.size(),
        fetchedBytes);
  }

  /** Makes sure that nothing is in the places of the clusters. */
  private void requireRoom(List<TransferFile> files) throws IOException {
    for (TransferFile file : files) {
      if (ClusterFiles.isClusterFile(file.path())) {
        for (Path dataDirectory : dataDirectories) {
          Path place = dataDirectory.resolve(file.path()).getParent();
          if (!disk.list(place).isEmpty()) {
            throw new IOException(place + " is in the place of a cluster: move it away");
          }
        }
      }
    }
  }

  /**
   * Puts a complete copy in its place, if there is one for this node. Must be done before the node
   * takes part in anything, and each time until it has. Each step may be done twice.
   */
  public void takePlace(Complete member) throws IOException {
    Path copy = first.resolve(member.directory());
    if (!disk.exists(copy)) {
      return;
    }
    DeploymentFiles deployment =
        DeploymentFiles.open(disk, dataDirectories, new ClusterFiles(disk, dataDirectories));
    List<Path> arrived = new ArrayList<>();
    for (String cluster : new ClusterFiles(disk, List.of(copy)).search()) {
      deployment.add(cluster);
      arrived.add(Path.of(cluster));
    }
    for (Path child : disk.list(copy)) {
      // What belongs to no cluster has such a name.
      if (child.getFileName().toString().startsWith(".")) {
        arrived.add(copy.relativize(child));
      }
    }
    for (Path each : arrived) {
      Path place = first.resolve(each);
      disk.createDirectoriesDurably(place.getParent());
      disk.delete(place); // an empty directory at most
      disk.rename(copy.resolve(each), place);
      disk.forceDirectory(place.getParent());
    }
    disk.deleteTree(copy);
    disk.forceDirectory(first);
    LOG.info("copied brokers have taken their place: clusters={}", deployment.logDirectories());
  }
}
