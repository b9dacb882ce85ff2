package io.ottla.cluster.forwarding;

import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderQuery.DamageAt;
import io.ottla.cluster.api.LeaderQuery.FirstTime;
import io.ottla.cluster.api.LeaderQuery.LatestTime;
import io.ottla.cluster.api.LeaderQuery.OffsetAt;
import io.ottla.cluster.api.LeaderQuery.OffsetNear;
import io.ottla.cluster.api.LeaderQuery.SegmentsOf;
import io.ottla.cluster.api.LeaderQuery.SizeFrom;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.forwarding.PartitionChangeTracker.PartitionChanges;
import io.ottla.cluster.forwarding.PartitionChangeTracker.PartitionChangesRequest;
import io.ottla.platform.concurrent.ReadBarrier;
import io.ottla.state.partition.OffsetLookup;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.PartitionReader.Extent;
import io.ottla.state.partition.PartitionReader.Range;
import io.ottla.state.partition.PartitionSummary;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.segment.LeaderEpochCache;
import io.ottla.storage.segment.ReadTarget;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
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
 * Reads the partitions of a data group at its leader of one term, on another node. Thread-safe.
 *
 * <p>It keeps the summaries of all partitions, so offsets and epochs need no call. A proof brings
 * them up to date. While readers wait, so does each change.
 *
 * <p>Always true: a summary's end never goes back, and no read returns a record behind it. So no
 * reader's position is beyond the end.
 */
final class RemotePartitionReader implements PartitionReader {
  private static final Logger LOG = LoggerFactory.getLogger(RemotePartitionReader.class);

  /** The pause after changes for which nobody has waited. */
  private static final long CALM_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final LeaderClient line;
  private final ForwardingReplicationGroup group;
  private final ServingCluster cluster;
  private final Supplier<Optional<PartitionReader>> follower;
  private final ReadBarrier proof = new ReadBarrier(() -> update(false));
  private final AtomicBoolean isWatching = new AtomicBoolean();
  private final Map<PartitionId, PartitionSummary> summaries = new ConcurrentHashMap<>();

  /** Changed under the monitor, together with the summaries. */
  private volatile long version = -1;

  /**
   * @param follower returns the group's replica on this node, if there is one
   */
  RemotePartitionReader(
      LeaderClient line,
      ForwardingReplicationGroup group,
      ServingCluster cluster,
      Supplier<Optional<PartitionReader>> follower) {
    this.line = line;
    this.group = group;
    this.cluster = cluster;
    this.follower = follower;
  }

  LeaderClient line() {
    return line;
  }

  /** Returns whether the summaries have all that was acked before this {@link System#nanoTime}. */
  boolean proves(long sinceNanos, boolean waits) {
    boolean isProven = waits ? proof.await(sinceNanos) : proof.isConfirmedOrStart(sinceNanos);
    watch();
    return isProven;
  }

  /**
   * Follows the leader's changes for as long as readers wait for them. They register before they
   * look, so each look calls this.
   */
  void watch() {
    if (!isWatching.get() && isAwaited() && isWatching.compareAndSet(false, true)) {
      Thread.ofVirtual().name("distant-group-" + group.number()).start(this::follow);
    }
  }

  private boolean isAwaited() {
    return group.line().equals(Optional.of(line)) && cluster.waiters().waitsForAny(this::isOfGroup);
  }

  /** The view says this, as a reader may wait for a partition that the leader has yet to create. */
  private boolean isOfGroup(PartitionId id) {
    return cluster
        .view()
        .topic(id.topicId())
        .filter(
            topic ->
                topic.hasPartition(id.partition())
                    && topic.groupOfPartition().get(id.partition()) == group.number())
        .isPresent();
  }

  private void follow() {
    try {
      LockSupport.parkNanos(CALM_NANOS / 10); // a reader that has found something is gone by then

      while (isAwaited()) {
        if (!update(true)) {
          LockSupport.parkNanos(10 * CALM_NANOS);
        }
      }
    } finally {
      isWatching.set(false);
    }
    watch();
  }

  private boolean update(boolean waits) {
    try {
      PartitionChanges changes = line.sendUnthrottled(new PartitionChangesRequest(version, waits));
      Set<PartitionId> changed = take(changes);
      boolean isWanted = cluster.waiters().waitsForAny(changed::contains);
      changed.forEach(id -> cluster.waiters().wake(id.topicId(), id.partition()));
      if (waits && !isWanted && !changed.isEmpty()) {
        LockSupport.parkNanos(CALM_NANOS);
      }
      return true;
    } catch (IOException e) {
      LOG.debug("the leader does not tell its changes: group={}", group.number(), e);
      return false;
    }
  }

  private synchronized Set<PartitionId> take(PartitionChanges changes) {
    Set<PartitionId> changed = new HashSet<>();
    if (changes.version() > version) {
      for (PartitionSummary summary : changes.summaries()) {
        summaries.put(summary.id(), summary);
        changed.add(summary.id());
      }
      if (changes.isAll()) {
        summaries.keySet().retainAll(changed);
      }
      version = changes.version();
    }
    return changed;
  }

  <T> T ask(LeaderQuery<T> question) throws IOException {
    return line.ask(question);
  }

  private Optional<PartitionSummary> summary(UUID topicId, int partition) {
    return Optional.ofNullable(summaries.get(new PartitionId(topicId, partition)));
  }

  /** Committed records are the same on all replicas, so one on this node is read if it has them. */
  @Override
  public PartitionRead read(
      UUID topicId, int partition, long offset, int maxBytes, ReadTarget target)
      throws IOException {
    PartitionSummary known = summary(topicId, partition).orElse(null);
    if (known == null) {
      return new PartitionRead.NoSuchPartition();
    }
    if (offset < known.startOffset() || offset > known.endOffset()) {
      return new PartitionRead.OutOfRange(known.startOffset(), known.endOffset());
    }
    long stableOffset = known.lastStableOffset();
    if (offset >= stableOffset) {
      return new PartitionRead.Batches(ByteBuffer.allocate(0), known.startOffset(), stableOffset);
    }
    PartitionReader near =
        follower
            .get()
            .filter(
                own ->
                    own.stableRange(topicId, partition)
                        .filter(range -> range.endOffset() > offset)
                        .isPresent())
            .orElse(null);
    PartitionRead read =
        near != null
            ? near.read(topicId, partition, offset, maxBytes)
            : line.ask(new PartitionReadRequest(known.id(), offset, maxBytes)).orThrow();
    if (!(read instanceof PartitionRead.Batches(ByteBuffer bytes, _, _))) {
      var _ = proof.await(System.nanoTime()); // retention has overtaken the summary
      return read;
    }
    int lengthBytes = 0;
    long nextOffset = offset;
    for (RecordBatch batch : RecordBatches.iterate(bytes)) {
      if (batch.baseOffset() < stableOffset) {
        lengthBytes += batch.sizeBytes();
        nextOffset = batch.nextOffset();
      }
    }
    // Compaction may have joined batches from both sides of the known end.
    if (nextOffset > stableOffset && !proof.await(System.nanoTime())) {
      throw new IOException("the leader does not tell the end of the partition");
    }
    return new PartitionRead.Batches(
        target.allocate(lengthBytes).put(bytes.slice(bytes.position(), lengthBytes)).flip(),
        known.startOffset(),
        Math.max(nextOffset, stableOffset));
  }

  @Override
  public Optional<Range> range(UUID topicId, int partition) {
    return summary(topicId, partition)
        .map(known -> new Range(known.startOffset(), known.endOffset()));
  }

  @Override
  public Optional<Range> stableRange(UUID topicId, int partition) {
    return summary(topicId, partition)
        .map(known -> new Range(known.startOffset(), known.lastStableOffset()));
  }

  @Override
  public Optional<Extent> extent(UUID topicId, int partition) {
    return summary(topicId, partition)
        .map(
            known ->
                new Extent(
                    known.startOffset(),
                    known.endOffset(),
                    known.sizeBytes(),
                    Path.of(known.directory())));
  }

  @Override
  public long compactableBelow(UUID topicId, int partition) {
    return summary(topicId, partition).map(PartitionSummary::compactableBelow).orElse(0L);
  }

  @Override
  public Optional<LeaderEpochCache.EpochEndOffset> endOfEpoch(
      UUID topicId, int partition, int leaderEpoch) {
    return summary(topicId, partition)
        .map(known -> known.epochs().endOffsetFor(leaderEpoch, known.endOffset()));
  }

  @Override
  public int epochBefore(UUID topicId, int partition, long offset) {
    return summary(topicId, partition)
        .filter(known -> offset > 0 && offset <= known.endOffset())
        .map(known -> known.epochs().epochAt(offset - 1))
        .orElse(-1);
  }

  /** The offset that is found becomes a position, so the summary must reach it. */
  @Override
  public OffsetLookup offsetForTimestamp(UUID topicId, int partition, long timestampMs)
      throws IOException {
    OffsetLookup found = ask(new OffsetAt(new PartitionId(topicId, partition), timestampMs));
    if (!proof.await(System.nanoTime())) {
      throw new IOException("the leader does not tell the end of the partition");
    }
    return found;
  }

  @Override
  public List<SegmentSummary> segments(UUID topicId, int partition) {
    try {
      return ask(new SegmentsOf(new PartitionId(topicId, partition)));
    } catch (IOException e) {
      return List.of();
    }
  }

  @Override
  public Optional<Range> corruptRangeAt(UUID topicId, int partition, long offset) {
    try {
      return ask(new DamageAt(new PartitionId(topicId, partition), offset));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  @Override
  public long sizeBytesFrom(UUID topicId, int partition, long offset) throws IOException {
    return ask(new SizeFrom(new PartitionId(topicId, partition), offset));
  }

  @Override
  public OffsetLookup offsetOfMaxTimestamp(UUID topicId, int partition) throws IOException {
    return ask(new LatestTime(new PartitionId(topicId, partition)));
  }

  @Override
  public OptionalLong approximateOffset(UUID topicId, int partition, long timestampMs)
      throws IOException {
    return ask(new OffsetNear(new PartitionId(topicId, partition), timestampMs));
  }

  @Override
  public OptionalLong firstTimestampMs(UUID topicId, int partition, long fromOffset)
      throws IOException {
    return ask(new FirstTime(new PartitionId(topicId, partition), fromOffset));
  }
}
