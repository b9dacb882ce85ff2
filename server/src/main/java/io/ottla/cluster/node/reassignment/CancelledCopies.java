package io.ottla.cluster.node.reassignment;

import io.ottla.cluster.directory.identity.PartialCopy;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.NodeCapacity;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskSpace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Retains the partial copies of cancelled reassignments and rebuilds for ten minutes, so that a
 * move that is retried after a reboot resumes. Not thread-safe, except for {@link #sizeBytes}.
 *
 * <p>Invariant: a retained copy never keeps a disk from receiving a broker. It is reported as free
 * space, and is deleted once the disk is too full to be the target of a move.
 */
final class CancelledCopies {
  private static final Duration RETENTION = Duration.ofMinutes(10);

  private final Disk disk;
  private final ReassignmentContext context;
  private final LongSupplier nanoTime;
  private final Map<Path, RetainedCopy> retained = new ConcurrentHashMap<>();

  private record RetainedCopy(long sinceNanos, long sizeBytes) {}

  CancelledCopies(Disk disk, ReassignmentContext context, LongSupplier nanoTime) {
    this.disk = disk;
    this.context = context;
    this.nanoTime = nanoTime;
  }

  /**
   * Renames the copy of an earlier move of a broker, unless the given move already has one. A copy
   * is not resumed after a failed fsync.
   */
  static void resume(Disk disk, Path brokerDirectory, long moveId) throws IOException {
    Path target = PartialCopy.path(brokerDirectory, moveId);
    Pattern pattern = Pattern.compile(brokerDirectory.getFileName() + "\\.partial-(\\d{1,18})");
    for (Path path : disk.list(brokerDirectory.getParent())) {
      Matcher name = pattern.matcher(path.getFileName().toString());
      if (name.matches()
          && Long.parseLong(name.group(1)) < moveId
          && !disk.exists(target)
          && !PartialCopy.hasFailedFsync(disk, path)) {
        disk.rename(path, target);
      }
    }
  }

  /** Retains the copy of a move that has ended if that move may be retried, or else deletes it. */
  void retainOrDelete(Path copy, BrokerName name, long moveId, Topology topology)
      throws IOException {
    int node = context.localNode();
    boolean mayBeRetried =
        moveId > topology.authoritativeAssignment(name).sinceIndex()
            && !topology.draining().contains(node)
            && topology.movesInProgress().stream()
                .noneMatch(move -> move.name().equals(name) && move.to() != node);
    if (!mayBeRetried || !hasSpaceFor(copy)) {
      delete(copy);
    } else if (!retained.containsKey(copy)) {
      retained.put(copy, new RetainedCopy(nanoTime.getAsLong(), measure(copy)));
    }
  }

  /** Deletes the copies that have expired or whose space is needed, and forgets resumed ones. */
  void evict() throws IOException {
    for (Map.Entry<Path, RetainedCopy> entry : retained.entrySet()) {
      Path copy = entry.getKey();
      boolean isExpired =
          nanoTime.getAsLong() - entry.getValue().sinceNanos() >= RETENTION.toNanos();
      if (isExpired || !disk.exists(copy) || !hasSpaceFor(copy)) {
        delete(copy);
      }
    }
  }

  boolean isEmpty() {
    return retained.isEmpty();
  }

  /** Returns the total size of the copies in a data directory. Does not block. */
  long sizeBytes(Path dataDirectory) {
    return retained.entrySet().stream()
        .filter(entry -> entry.getKey().startsWith(dataDirectory))
        .mapToLong(entry -> entry.getValue().sizeBytes())
        .sum();
  }

  private boolean hasSpaceFor(Path copy) throws IOException {
    DiskSpace space = disk.space(copy.getParent());
    return NodeCapacity.acceptsBrokers(space, context.copies().reserveBytes(space));
  }

  private void delete(Path copy) throws IOException {
    retained.remove(copy);
    disk.deleteTree(copy);
  }

  private long measure(Path path) throws IOException {
    if (!disk.isDirectory(path)) {
      return disk.sizeBytes(path);
    }
    long sizeBytes = 0;
    for (Path child : disk.list(path)) {
      sizeBytes += measure(child);
    }
    return sizeBytes;
  }
}
