package io.ottla.cluster.maintenance.index;

import io.ottla.cluster.api.KeyIndex;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.maintenance.index.IndexUpdate.FileChange;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.replication.api.ErasureDeadline;
import io.ottla.state.metadata.Rollback;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.index.IndexDirectory;
import io.ottla.storage.index.IndexLookup;
import io.ottla.storage.index.IndexQuery;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The key index of one cluster on this node. A partition gets an index when a reader on this node
 * first looks for a key or an id in it. The index is built through a {@link PartitionReader}, so it
 * needs no local replica, and has no part in replication. Thread-safe.
 *
 * <p>An index is updated when a lookup finds a gap, and otherwise in a sweep of all indexes, at
 * least at the erasure deadline's check interval. The directories are the only record of which
 * indexes exist.
 *
 * <p>Invariant: no file outlives an erasure by more than one {@linkplain
 * ErasureDeadline#checkpointDeferral deferral} and one sweep. An index whose log cannot be reached
 * for that long is deleted, because an erasure may have happened.
 */
public final class KeyIndexer implements KeyIndex, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KeyIndexer.class);

  /** The minimum time between two rounds, which limits the rate of small files. */
  private static final Duration INTERVAL = Duration.ofMillis(200);

  /** The time between two sweeps while an indexed log is growing. */
  private static final Duration BUSY_SWEEP_INTERVAL = Duration.ofSeconds(2);

  /** How long one index is built before the others have their turn. */
  private static final Duration TIME_SLICE = Duration.ofSeconds(1);

  /** One build runs in the process at a time, which bounds their heap and CPU time. */
  private static final Semaphore BUILD_PERMIT = new Semaphore(1, true);

  private final ServingCluster cluster;
  private final Location location;
  private final ErasureDeadline deadline;
  private final RecurringTask task;
  private final LongAdder skippedOffsets = new LongAdder();

  /** The lowest offset of each index that a reader has found uncovered. */
  private final Map<IndexId, Long> requests = new ConcurrentHashMap<>();

  private final Map<IndexId, Long> sizesBytes = new ConcurrentHashMap<>();

  /**
   * Deliberately held while files change. After {@link #close}, the cluster's directory may be
   * deleted, and must not be created again.
   */
  private final ReentrantLock fileLock = new ReentrantLock();

  // Used only by the task's thread.
  private final Map<IndexId, Long> failingSinceMs = new HashMap<>();
  private long nextSweepNanos = System.nanoTime();

  /**
   * Where the indexes are stored. Immutable.
   *
   * @param directory is created on first use, in an existing parent
   * @param reserve nothing is written while the disk has less free space
   */
  public record Location(Disk disk, Path directory, DiskReserve reserve) {}

  /**
   * A snapshot of the statistics. Immutable.
   *
   * @param sizeBytes the size of all files
   * @param pendingIndexes the number of indexes with a gap for which a reader has asked
   * @param skippedOffsets how many offsets lookups have ruled out
   */
  public record Stats(long sizeBytes, int pendingIndexes, long skippedOffsets) {}

  /** Creates the index without starting its task. */
  public KeyIndexer(ServingCluster cluster, Location location, ErasureDeadline deadline) {
    this.cluster = cluster;
    this.location = location;
    this.deadline = deadline;
    this.task = RecurringTask.onDemand("key-index-" + cluster.name(), INTERVAL, this::runRound);
  }

  public void start() {
    task.start(Thread.ofVirtual());
  }

  /** Has the indexes of deleted topics removed soon. Does not block. */
  public void onMetadataChange() {
    if (!sizesBytes.isEmpty()) {
      task.wakeUp();
    }
  }

  @Override
  public IndexLookup find(
      PartitionReader reader,
      PartitionId partition,
      IndexQuery query,
      long fromOffset,
      long toOffset,
      boolean newestFirst) {
    if (toOffset - fromOffset < IndexUpdate.MIN_OFFSETS) {
      return IndexLookup.unindexed(fromOffset, toOffset);
    }
    var id = new IndexId(partition, query.field());
    IndexLookup lookup =
        directoryOf(id)
            .find(query, fromOffset, toOffset, newestFirst, logOf(id, reader)::descendsFrom);
    long offsets = lookup.toOffset() - lookup.fromOffset();
    if (lookup.isIndexed()) {
      skippedOffsets.add(offsets - lookup.offsets().size());
    } else if (offsets >= IndexUpdate.MIN_OFFSETS) {
      requests.merge(id, lookup.fromOffset(), Math::min);
      task.wakeUp();
    }
    return lookup;
  }

  private IndexDirectory directoryOf(IndexId id) {
    return new IndexDirectory(location.disk(), location.directory().resolve(id.directoryName()));
  }

  private IndexedLog logOf(IndexId id, PartitionReader reader) {
    long rollbacks = cluster.rollbacks().stream().mapToLong(Rollback::id).sum();
    return IndexedLog.of(id, reader, cluster.historyId() + "/" + rollbacks);
  }

  private Duration runRound() {
    boolean hasMore;
    do {
      Set<IndexId> due = new HashSet<>(requests.keySet());
      if (System.nanoTime() - nextSweepNanos >= 0) {
        nextSweepNanos = System.nanoTime() + deadline.checkInterval().toNanos();
        due.addAll(listIndexes());
      }
      sizesBytes.keySet().stream().filter(id -> topicOf(id).isEmpty()).forEach(due::add);
      long startNanos = System.nanoTime();
      hasMore = false;
      for (IndexId id : due) {
        hasMore |= !task.isClosed() && visit(id, startNanos);
      }
    } while (hasMore && !task.isClosed());
    return Duration.ofNanos(Math.max(0, nextSweepNanos - System.nanoTime()));
  }

  private List<IndexId> listIndexes() {
    try {
      List<IndexId> ids =
          location.disk().list(location.directory()).stream()
              .flatMap(path -> IndexId.parse(path.getFileName().toString()).stream())
              .toList();
      sizesBytes.keySet().retainAll(Set.copyOf(ids));
      failingSinceMs.keySet().retainAll(Set.copyOf(ids));
      return ids;
    } catch (IOException e) {
      LOG.warn("cannot list the key indexes: cluster={} reason={}", cluster.name(), e.toString());
      return List.of();
    }
  }

  /**
   * Updates or deletes an index. After a failure, the next lookup or sweep tries again.
   *
   * @param sinceNanos the log must include the appends that were acknowledged by this time
   * @return whether its time slice has ended before it was complete
   */
  private boolean visit(IndexId id, long sinceNanos) {
    long requestedOffset = requests.getOrDefault(id, IndexUpdate.NOT_REQUESTED);
    long remainingOffset = IndexUpdate.NOT_REQUESTED;
    try {
      Optional<IndexUpdate> update = deleteObsolete(id, requestedOffset, sinceNanos);
      if (update.isPresent()) {
        remainingOffset = build(id, update.get());
      }
    } catch (IOException e) {
      LOG.debug("cannot update a key index: index={}", id.directoryName(), e);
    } finally {
      // The request stays until here, so that the statistics show the work in progress.
      long remaining = remainingOffset;
      requests.compute(
          id,
          (_, latest) -> {
            boolean isNew = latest != null && latest != requestedOffset;
            long offset = isNew ? Math.min(latest, remaining) : remaining;
            return offset == IndexUpdate.NOT_REQUESTED ? null : offset;
          });
    }
    return remainingOffset != IndexUpdate.NOT_REQUESTED;
  }

  /** Returns the update to continue with, or empty if the index has been deleted. */
  private Optional<IndexUpdate> deleteObsolete(IndexId id, long requestedOffset, long sinceNanos)
      throws IOException {
    long nowMs = cluster.clock().millis();
    long deferralMs = deadline.checkpointDeferral().toMillis();
    try {
      if (topicOf(id).isPresent() || !cluster.awaitCurrentView() || topicOf(id).isPresent()) {
        PartitionReader reader =
            topicOf(id)
                .map(topic -> cluster.dataGroup(topic, id.partition().partition()))
                .flatMap(group -> group.leaderReader(sinceNanos))
                .orElseThrow(() -> new IOException("the partition has no leader"));
        IndexedLog log = logOf(id, reader);
        var update = new IndexUpdate(log, directoryOf(id), log.version(nowMs), requestedOffset);
        changeFiles(() -> update.deleteObsolete(deferralMs));
        failingSinceMs.remove(id);
        return Optional.of(update);
      }
    } catch (IOException e) {
      if (nowMs - failingSinceMs.computeIfAbsent(id, _ -> nowMs) < deferralMs) {
        throw e;
      }
    }
    delete(id);
    return Optional.empty();
  }

  private Optional<Topic> topicOf(IndexId id) {
    return cluster
        .view()
        .topic(id.partition().topicId())
        .filter(topic -> topic.hasPartition(id.partition().partition()));
  }

  /** Runs one time slice, and returns the offset at which the next one must continue, if any. */
  private long build(IndexId id, IndexUpdate update) throws IOException {
    boolean hasSpace = hasSpace();
    if (hasSpace) {
      BUILD_PERMIT.acquireUninterruptibly();
      try {
        long endNanos = System.nanoTime() + TIME_SLICE.toNanos();
        BooleanSupplier isTimeOver = () -> System.nanoTime() - endNanos >= 0 || task.isClosed();
        update.fillGaps(isTimeOver, this::addFile);
      } finally {
        BUILD_PERMIT.release();
      }
    }
    sizesBytes.put(id, update.sizeBytes());
    if (update.sizeBytes() == 0) {
      delete(id);
    }
    return hasSpace
        ? update.remainingFrom().orElse(IndexUpdate.NOT_REQUESTED)
        : IndexUpdate.NOT_REQUESTED;
  }

  private void addFile(FileChange change) throws IOException {
    changeFiles(change);
    long soonNanos = System.nanoTime() + BUSY_SWEEP_INTERVAL.toNanos();
    if (soonNanos - nextSweepNanos < 0) {
      nextSweepNanos = soonNanos;
    }
  }

  private boolean hasSpace() throws IOException {
    DiskSpace space = location.disk().space(location.directory().toAbsolutePath().getParent());
    return space.usableBytes() > location.reserve().reserveBytes(space);
  }

  private void delete(IndexId id) throws IOException {
    changeFiles(directoryOf(id)::delete);
    sizesBytes.remove(id);
    failingSinceMs.remove(id);
  }

  private void changeFiles(FileChange change) throws IOException {
    fileLock.lock();
    try {
      if (task.isClosed()) {
        throw new IOException("the cluster is closed");
      }
      change.apply();
    } finally {
      fileLock.unlock();
    }
  }

  public Stats stats() {
    return new Stats(
        sizesBytes.values().stream().mapToLong(Long::longValue).sum(),
        requests.size(),
        skippedOffsets.sum());
  }

  /** Stops the task. Blocks while it is changing a file, after which it changes no other. */
  @Override
  public void close() {
    fileLock.lock();
    try {
      task.close();
    } finally {
      fileLock.unlock();
    }
  }
}
