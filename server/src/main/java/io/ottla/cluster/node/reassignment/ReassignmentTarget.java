package io.ottla.cluster.node.reassignment;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.directory.identity.PartialCopy;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.Reassignment;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.cluster.node.placement.TopologyCommand.BeginHandover;
import io.ottla.cluster.node.placement.TopologyCommand.FinishReassignment;
import io.ottla.cluster.node.reassignment.ReassignmentContext.TopologySnapshot;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.copy.CopyThrottler;
import io.ottla.replication.copy.DirectoryCopy;
import io.ottla.replication.copy.DiskReserveException;
import io.ottla.replication.copy.TransferSource;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the directories of a cluster's brokers that are being reassigned to this node. Not
 * thread-safe, except that any thread may read the progress.
 *
 * <pre>{@code
 * broker-2.partial-17     incomplete copy for reassignment or rebuild 17
 * broker-2.complete-17    complete, durable copy of the stopped broker; never modified
 * }</pre>
 */
final class ReassignmentTarget {
  private static final Logger LOG = LoggerFactory.getLogger(ReassignmentTarget.class);
  private static final Pattern COPY_NAME =
      Pattern.compile("broker-(\\d+)\\.(partial|complete)-(\\d{1,18})");

  /**
   * The handover starts once a pass fetches no more than this, or after {@link #MAX_PASSES} passes.
   */
  private static final long HANDOVER_THRESHOLD_BYTES = 256L << 20;

  private static final int MAX_PASSES = 10;

  /** A first pass that resumes a copy can take long without fetching much. */
  private static final int MIN_PASSES = 2;

  private final ClusterIdentity cluster;
  private final Disk disk;
  private final BrokerDirectories directories;
  private final ReassignmentContext context;
  private final CancelledCopies cancelledCopies;
  private final BooleanSupplier isClosed;
  private final Map<Long, DirectoryCopy> copies = new HashMap<>();
  private final Map<Long, Integer> progressPercents = new ConcurrentHashMap<>();
  private final CopyThrottler throttler = new CopyThrottler();
  private int lastFileListId;

  /** The last reassignment that was logged as stopped at the disk reserve. */
  private long lastStoppedId;

  ReassignmentTarget(
      ClusterIdentity cluster,
      Disk disk,
      BrokerDirectories directories,
      ReassignmentContext context,
      CancelledCopies cancelledCopies,
      BooleanSupplier isClosed) {
    this.cluster = cluster;
    this.disk = disk;
    this.directories = directories;
    this.context = context;
    this.cancelledCopies = cancelledCopies;
    this.isClosed = isClosed;
  }

  static Path completedPath(Path brokerDirectory, long reassignmentId) {
    return brokerDirectory.resolveSibling(
        brokerDirectory.getFileName() + ".complete-" + reassignmentId);
  }

  /** Returns the progress of each copy in percent, by reassignment id. */
  Map<Long, Integer> progressPercents() {
    return Map.copyOf(progressPercents);
  }

  /** Returns the cluster's reassignments whose target is this node. */
  List<Reassignment> incoming(TopologySnapshot snapshot) {
    return snapshot.topology().reassignments().stream()
        .filter(reassignment ->
            reassignment.to() == context.localNode()
                && reassignment.name().cluster().equals(cluster.clusterId()))
        .toList();
  }

  /**
   * Advances each incoming reassignment by one phase. Returns true if nothing is left to do until
   * the topology changes.
   */
  boolean runOnce(TopologySnapshot snapshot) throws IOException, InterruptedException {
    // Check this first, because the reconciler may rename such a directory at any time.
    boolean expectsCopy = hasDirectoryOfCancelledRebuild(snapshot);
    deleteObsoleteCopies(snapshot);
    cancelledCopies.evict();
    for (Reassignment reassignment : incoming(snapshot)) {
      try {
        advance(reassignment);
      } catch (DiskReserveException e) {
        if (lastStoppedId != reassignment.id()) {
          lastStoppedId = reassignment.id();
          LOG.warn(
              "broker copy is waiting for space: cluster={} broker={} reason={}",
              cluster.name(),
              reassignment.name().broker(),
              e.getMessage());
        }
        throw e; // The reassignment is cancelled if this persists.
      }
    }
    return incoming(snapshot).isEmpty() && cancelledCopies.isEmpty() && !expectsCopy;
  }

  private boolean hasDirectoryOfCancelledRebuild(TopologySnapshot snapshot) throws IOException {
    for (BrokerName name : snapshot.brokers()) {
      long sinceIndex = directories.assignmentState(name.broker()).sinceIndex();
      if (sinceIndex > snapshot.topology().authoritativeAssignment(name).sinceIndex()
          && !isInProgress(sinceIndex, snapshot)
          && disk.exists(directories.directory(name.broker()))) {
        return true;
      }
    }
    return false;
  }

  private static boolean isInProgress(long id, TopologySnapshot snapshot) {
    Topology topology = snapshot.topology();
    return id > snapshot.index()
        || topology.reassignment(id).isPresent()
        || topology.rebuilds().stream().anyMatch(rebuild -> rebuild.id() == id)
        || topology.splits().stream().anyMatch(split -> split.id() == id)
        || topology.recoveries().stream()
            .anyMatch(recovery -> recovery.id() == id && !recovery.isBootstrapped());
  }

  private void advance(Reassignment reassignment) throws IOException, InterruptedException {
    Path brokerDirectory = directories.directory(reassignment.name().broker());
    Path staging = PartialCopy.path(brokerDirectory, reassignment.id());
    if (!copies.containsKey(reassignment.id())) {
      CancelledCopies.resume(disk, brokerDirectory, reassignment.id());
    }
    DirectoryCopy copy =
        copies.computeIfAbsent(
            reassignment.id(), _ -> new DirectoryCopy(disk, staging, context.copies()));
    if (!reassignment.isHandingOver()) {
      requireCellInSync(reassignment);
      try (TransferSource source = context.connect(reassignment)) {
        long startNanos = System.nanoTime();
        long totalBytes = 0;
        long lastPassBytes = Long.MAX_VALUE;
        for (int passes = 0;
            passes < MIN_PASSES
                || (passes < MAX_PASSES && lastPassBytes > HANDOVER_THRESHOLD_BYTES);
            passes++) {
          lastPassBytes =
              copy.runPass(source, ++lastFileListId, false, progressListener(reassignment));
          totalBytes += lastPassBytes;
        }
        LOG.info(
            "broker copied: cluster={} broker={} MiB={} ms={}",
            cluster.name(),
            reassignment.name().broker(),
            totalBytes >> 20,
            TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
      }
      requireCellInSync(reassignment);
      context.submit(new BeginHandover(reassignment.id()));
      return;
    }
    // Check in this order: the reconciler persists the assignment index before it renames the
    // completed copy, which must not be fetched again afterwards.
    if (!disk.exists(completedPath(brokerDirectory, reassignment.id()))
        && directories.assignmentState(reassignment.name().broker()).sinceIndex()
            != reassignment.id()) {
      try (TransferSource source = context.connect(reassignment)) {
        copy.runPass(
            source, ReassignmentSource.FINAL_FILE_LIST_ID, true, progressListener(reassignment));
      }
      disk.rename(staging, completedPath(brokerDirectory, reassignment.id()));
    }
    disk.createDirectoriesDurably(brokerDirectory.getParent());
    disk.forceDirectory(brokerDirectory.getParent());
    context.submit(new FinishReassignment(reassignment.id()));
  }

  private void requireCellInSync(Reassignment reassignment) throws IOException {
    if (!ClusterLayout.cellMembers(reassignment.name().broker()).stream()
        .allMatch(context::isInSync)) {
      throw new IOException("not all brokers of the cell are in sync");
    }
  }

  /**
   * Returns a listener that records progress and throttles the copy. The final pass is not
   * throttled, because the broker is stopped.
   */
  private DirectoryCopy.ProgressListener progressListener(Reassignment reassignment) {

    return (doneBytes, totalBytes, fetchedBytes) -> {
      if (isClosed.getAsBoolean()
          || context
              .snapshot()
              .flatMap(snapshot -> snapshot.topology().reassignment(reassignment.id()))
              .isEmpty()) {
        throw new IOException("the reassignment is no longer in progress");
      }
      cancelledCopies.evict();
      progressPercents.merge(reassignment.id(), (int) (doneBytes * 99 / totalBytes), Math::max);
      if (!reassignment.isHandingOver()) {
        throttler.acquire(fetchedBytes);
      }
    };
  }

  private void deleteObsoleteCopies(TopologySnapshot snapshot) throws IOException {
    Topology topology = snapshot.topology();
    copies.keySet().removeIf(id -> topology.reassignment(id).isEmpty());
    progressPercents.keySet().retainAll(copies.keySet());
    for (Path parent :
        snapshot.cluster().brokers().stream()
            .map(broker -> directories.directory(broker.id()).getParent())
            .distinct()
            .toList()) {
      for (Path child : disk.list(parent)) {
        Matcher matcher = COPY_NAME.matcher(child.getFileName().toString());
        if (matcher.matches()) {
          long id = Long.parseLong(matcher.group(3));
          BrokerName name = new BrokerName(cluster.clusterId(), Integer.parseInt(matcher.group(1)));
          if (isInProgress(id, snapshot)) {
            continue;
          }
          if (matcher.group(2).equals("partial")) {
            cancelledCopies.retainOrDelete(child, name, id, topology);
          } else if (topology.authoritativeAssignment(name).sinceIndex() != id) {
            disk.deleteTree(child);
          }
        }
      }
    }
  }
}
