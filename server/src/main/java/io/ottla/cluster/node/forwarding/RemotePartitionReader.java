package io.ottla.cluster.node.forwarding;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderQuery.AppendTime;
import io.ottla.cluster.api.LeaderQuery.CorruptRangeAt;
import io.ottla.cluster.api.LeaderQuery.FirstTimestamp;
import io.ottla.cluster.api.LeaderQuery.Histogram;
import io.ottla.cluster.api.LeaderQuery.LatestTimestamp;
import io.ottla.cluster.api.LeaderQuery.ListSegments;
import io.ottla.cluster.api.LeaderQuery.ListSegmentsInRange;
import io.ottla.cluster.api.LeaderQuery.OffsetForTimestamp;
import io.ottla.cluster.api.LeaderQuery.SizeFrom;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.node.forwarding.PartitionChangeTracker.PartitionChanges;
import io.ottla.cluster.node.forwarding.PartitionChangeTracker.PartitionChangesRequest;
import io.ottla.platform.concurrent.ReadBarrier;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.OffsetLookup;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.PartitionReader.LogInfo;
import io.ottla.state.partition.PartitionSummary;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.segment.LeaderEpochCache;
import io.ottla.storage.segment.ReadTarget;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the partitions of a data group from its remote leader in one term. Thread-safe.
 *
 * <p>The summaries of all partitions are cached, so offset and epoch lookups need no RPC. The cache
 * is refreshed by each read barrier, and by long polling while readers are waiting.
 *
 * <p>Invariant: a cached end offset never decreases, and no read returns a record past it. A
 * reader's position therefore never exceeds the end offset.
 */
final class RemotePartitionReader implements PartitionReader {
  private static final Logger LOG = LoggerFactory.getLogger(RemotePartitionReader.class);

  /** The delay before the next poll if no reader was waiting for the partitions that changed. */
  private static final long BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final LeaderClient client;
  private final ForwardingReplicationGroup group;
  private final ServingCluster cluster;
  private final Supplier<Optional<PartitionReader>> localReplica;
  private final ReadBarrier readBarrier = new ReadBarrier(this::runReadBarrier);
  private final AtomicBoolean isPolling = new AtomicBoolean();
  private final Map<PartitionId, PartitionSummary> summaries = new ConcurrentHashMap<>();

  /** The version of the cached summaries. Both are written while synchronized on {@code this}. */
  private volatile long version = -1;

  private volatile Optional<LeaderCallException> readBarrierFailure = Optional.empty();

  /**
   * Creates a reader with an empty cache.
   *
   * @param localReplica supplies the group's local replica, if there is one
   */
  RemotePartitionReader(
      LeaderClient client,
      ForwardingReplicationGroup group,
      ServingCluster cluster,
      Supplier<Optional<PartitionReader>> localReplica) {
    this.client = client;
    this.group = group;
    this.cluster = cluster;
    this.localReplica = localReplica;
  }

  LeaderClient client() {
    return client;
  }

  /**
   * Returns whether the cache reflects every append acknowledged before the given {@link
   * System#nanoTime}. Starts a read barrier if necessary, and waits for it if {@code blocking} is
   * set.
   */
  boolean confirmFresh(long sinceNanos, boolean blocking) {
    boolean isConfirmed =
        blocking ? readBarrier.await(sinceNanos) : readBarrier.isConfirmedOrStart(sinceNanos);
    ensurePolling();
    return isConfirmed;
  }

  /**
   * Starts long polling the leader if readers are waiting. Readers register before they check for
   * records, so it is sufficient to call this on every check.
   */
  void ensurePolling() {
    if (!isPolling.get() && hasWaiters() && isPolling.compareAndSet(false, true)) {
      Thread.ofVirtual().name("remote-group-" + group.number()).start(this::pollChanges);
    }
  }

  private boolean hasWaiters() {
    return group.leaderClient().equals(Optional.of(client))
        && cluster.waiters().hasWaiters(this::belongsToGroup);
  }

  /**
   * Uses the metadata, because a reader may wait for a partition that the leader has not created
   * yet.
   */
  private boolean belongsToGroup(PartitionId id) {
    return cluster
        .view()
        .topic(id.topicId())
        .filter(topic ->
            topic.hasPartition(id.partition())
                && topic.groupOfPartition().get(id.partition()) == group.number())
        .isPresent();
  }

  private void pollChanges() {
    try {
      // Give readers that found records time to unregister.
      LockSupport.parkNanos(BACKOFF_NANOS / 10);

      while (hasWaiters()) {
        if (fetchChanges(true).isPresent()) {
          LockSupport.parkNanos(10 * BACKOFF_NANOS);
        }
      }
    } finally {
      isPolling.set(false);
    }
    ensurePolling();
  }

  private boolean runReadBarrier() {
    readBarrierFailure = fetchChanges(false);
    return readBarrierFailure.isEmpty();
  }

  /** Returns the cause if the latest read barrier failed. */
  Optional<LeaderCallException> readBarrierFailure() {
    return readBarrierFailure;
  }

  private void requireFreshCache() throws IOException {
    if (!readBarrier.await(System.nanoTime())) {
      throw readBarrierFailure
          .map(IOException.class::cast)
          .orElseGet(() -> new IOException("failed to fetch the end offsets from the leader"));
    }
  }

  /** Updates the cache. Returns the failure, or empty on success. */
  private Optional<LeaderCallException> fetchChanges(boolean longPoll) {
    try {
      PartitionChanges changes =
          client.sendUnthrottled(new PartitionChangesRequest(version, longPoll));
      Set<PartitionId> changed = applyChanges(changes);
      boolean hadWaiters = cluster.waiters().hasWaiters(changed::contains);
      changed.forEach(id -> cluster.waiters().wake(id.topicId(), id.partition()));
      if (longPoll && !hadWaiters && !changed.isEmpty()) {
        LockSupport.parkNanos(BACKOFF_NANOS);
      }
      return Optional.empty();
    } catch (LeaderCallException e) {
      LOG.debug("failed to fetch partition changes from the leader: group={}", group.number(), e);
      return Optional.of(e);
    }
  }

  private synchronized Set<PartitionId> applyChanges(PartitionChanges changes) {
    Set<PartitionId> changed = new HashSet<>();
    if (changes.version() > version) {
      for (PartitionSummary summary : changes.summaries()) {
        summaries.put(summary.id(), summary);
        changed.add(summary.id());
      }
      if (changes.isFull()) {
        summaries.keySet().retainAll(changed);
      }
      version = changes.version();
    }
    return changed;
  }

  <T> T query(LeaderQuery<T> query) throws LeaderCallException {
    return client.read(query);
  }

  private Optional<PartitionSummary> summary(UUID topicId, int partition) {
    return Optional.ofNullable(summaries.get(new PartitionId(topicId, partition)));
  }

  /**
   * Reads from the local replica if it has the offset and has applied all erasures, as committed
   * records are the same on all replicas.
   */
  @Override
  public PartitionRead read(
      UUID topicId, int partition, long offset, int maxBytes, ReadTarget target)
      throws IOException {
    PartitionSummary summary = summary(topicId, partition).orElse(null);
    if (summary == null) {
      return new PartitionRead.NoSuchPartition();
    }
    LogOffsets offsets = summary.offsets();
    if (!offsets.isValidPosition(offset)) {
      return new PartitionRead.OutOfRange(offsets);
    }
    long lastStableOffset = offsets.lastStableOffset();
    if (offset >= lastStableOffset) {
      return new PartitionRead.Batches(ByteBuffer.allocate(0), offsets);
    }
    PartitionReader localReader =
        localReplica
            .get()
            .filter(replica -> replica.erasureCount(topicId, partition) >= summary.erasureCount())
            .filter(replica ->
                replica
                    .offsets(topicId, partition)
                    .filter(local -> local.lastStableOffset() > offset)
                    .isPresent())
            .orElse(null);
    PartitionRead read =
        localReader != null
            ? localReader.read(topicId, partition, offset, maxBytes)
            : client.read(new PartitionReadRequest(summary.id(), offset, maxBytes)).orThrow();
    if (!(read instanceof PartitionRead.Batches(ByteBuffer bytes, _))) {
      // Retention has advanced past the cached start offset, so refresh the summary.
      var _ = readBarrier.await(System.nanoTime());
      return read;
    }
    int lengthBytes = 0;
    long nextOffset = offset;
    for (RecordBatch batch : RecordBatches.iterate(bytes)) {
      if (batch.baseOffset() < lastStableOffset) {
        lengthBytes += batch.sizeBytes();
        nextOffset = batch.nextOffset();
      }
    }
    // Compaction may have merged batches across the cached last stable offset.
    if (nextOffset > lastStableOffset) {
      requireFreshCache();
    }
    return new PartitionRead.Batches(
        target.allocate(lengthBytes).put(bytes.slice(bytes.position(), lengthBytes)).flip(),
        offsets(topicId, partition).orElse(offsets));
  }

  @Override
  public Optional<LogOffsets> offsets(UUID topicId, int partition) {
    return summary(topicId, partition).map(PartitionSummary::offsets);
  }

  @Override
  public Optional<LogInfo> logInfo(UUID topicId, int partition) {
    return summary(topicId, partition).map(PartitionSummary::logInfo);
  }

  @Override
  public long erasureCount(UUID topicId, int partition) {
    return summary(topicId, partition).map(PartitionSummary::erasureCount).orElse(0L);
  }

  @Override
  public long compactableBelow(UUID topicId, int partition) {
    return summary(topicId, partition).map(PartitionSummary::compactableBelow).orElse(0L);
  }

  @Override
  public Optional<LeaderEpochCache.EpochEndOffset> endOfEpoch(
      UUID topicId, int partition, int leaderEpoch) {
    return summary(topicId, partition)
        .map(summary ->
            summary.epochs().endOffsetFor(leaderEpoch, summary.offsets().logEndOffset()));
  }

  @Override
  public int epochBefore(UUID topicId, int partition, long offset) {
    return summary(topicId, partition)
        .filter(summary -> offset > 0 && offset <= summary.offsets().logEndOffset())
        .map(summary -> summary.epochs().epochAt(offset - 1))
        .orElse(-1);
  }

  /**
   * Also refreshes the cache, so that a reader that seeks to the result is not past the cached end
   * offset.
   */
  @Override
  public OffsetLookup offsetForTimestamp(UUID topicId, int partition, long timestampMs)
      throws IOException {
    OffsetLookup lookup =
        query(new OffsetForTimestamp(new PartitionId(topicId, partition), timestampMs));
    requireFreshCache();
    return lookup;
  }

  @Override
  public List<SegmentSummary> segments(UUID topicId, int partition) {
    try {
      return query(new ListSegments(new PartitionId(topicId, partition)));
    } catch (LeaderCallException e) {
      throw e.error().exception();
    }
  }

  @Override
  public List<SegmentSummary> segmentsInRange(
      UUID topicId, int partition, long firstOffset, long lastOffset) throws IOException {
    return query(
        new ListSegmentsInRange(new PartitionId(topicId, partition), firstOffset, lastOffset));
  }

  @Override
  public Optional<CorruptOffsets> corruptRangeAt(UUID topicId, int partition, long offset)
      throws IOException {
    return query(new CorruptRangeAt(new PartitionId(topicId, partition), offset));
  }

  @Override
  public long sizeBytesFrom(UUID topicId, int partition, long offset) throws IOException {
    return query(new SizeFrom(new PartitionId(topicId, partition), offset));
  }

  @Override
  public OffsetLookup offsetOfMaxTimestamp(UUID topicId, int partition) throws IOException {
    return query(new LatestTimestamp(new PartitionId(topicId, partition)));
  }

  @Override
  public Optional<List<Long>> histogram(
      UUID topicId, int partition, List<Long> boundariesMs, int maxLookups) throws IOException {
    return query(new Histogram(new PartitionId(topicId, partition), boundariesMs, maxLookups));
  }

  @Override
  public OptionalLong firstTimestampMs(UUID topicId, int partition, long fromOffset)
      throws IOException {
    return query(new FirstTimestamp(new PartitionId(topicId, partition), fromOffset));
  }

  @Override
  public OptionalLong appendedByMs(UUID topicId, int partition, long offset) throws IOException {
    return query(new AppendTime(new PartitionId(topicId, partition), offset));
  }
}
