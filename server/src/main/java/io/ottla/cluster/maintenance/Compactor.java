package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.PartitionHolds;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.DataCommand;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log cleaner: finds superseded records in compacted partitions on each local leader, and
 * replicates commands that remove them. It runs on a platform thread, because long reads and
 * hashing would occupy a virtual thread carrier that requests need.
 *
 * <p>Only the leader selects records, using the guarded clock. All replicas rewrite the same
 * segments when they apply the command. A partition's clean offset is valid for one leader term, so
 * a new leader begins at the log start offset.
 *
 * <p>A partition in which corruption is found is skipped for the rest of the term.
 */
public final class Compactor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Compactor.class);

  /** The maximum size of the offset map, enough for about 786,000 keys per pass. */
  private static final int OFFSET_MAP_BYTES = 24 << 20;

  /** The sentinel clean offset of a partition that is skipped because of corruption. */
  private static final long UNCLEANABLE = Long.MAX_VALUE;

  private final ServingCluster cluster;
  private final GuardedClock clock;
  private final PartitionHolds holds;
  private final RecurringTask task;
  private final Duration tombstoneRetention;
  private final Map<PartitionId, CleanOffset> cleanOffsets = new ConcurrentHashMap<>();

  private final AtomicLong compactions = new AtomicLong();
  private final AtomicLong compactedBytes = new AtomicLong();

  /** The offset below which a partition is compacted, and the leader term in which it is valid. */
  private record CleanOffset(long term, long offset) {}

  Compactor(
      ServingCluster cluster,
      GuardedClock clock,
      PartitionHolds holds,
      Duration interval,
      Duration tombstoneRetention) {
    this.cluster = cluster;
    this.clock = clock;
    this.holds = holds;
    this.task = new RecurringTask("compactor-" + cluster.name(), interval, this::sweep);
    this.tombstoneRetention = tombstoneRetention;
  }

  void start() {
    task.start(Thread.ofPlatform().daemon());
  }

  /** Returns the number of passes that advanced a partition's clean offset. */
  long compactions() {
    return compactions.get();
  }

  /** Returns the number of bytes that those passes removed on the leader. */
  long compactedBytes() {
    return compactedBytes.get();
  }

  /**
   * Runs one pass over each compacted partition with a local leader. Must not be called
   * concurrently.
   */
  public void sweep() {
    Set<PartitionId> seen = new HashSet<>();
    for (DataGroup group : cluster.dataGroups()) {
      Optional<Leadership> leadership = group.replication().leadership();
      Optional<LeaderReplica> leader = group.localLeader();
      if (leadership.isEmpty() || leader.isEmpty()) {
        continue;
      }
      for (var partition : leader.get().configs().entrySet()) {
        if (partition.getValue().compacted() && !task.isClosed()) {
          seen.add(partition.getKey());
          compact(
              group,
              leadership.get().term(),
              leader.get().reader(),
              partition.getKey(),
              partition.getValue());
        }
      }
    }
    cleanOffsets.keySet().retainAll(seen);
  }

  private void compact(
      DataGroup group, long term, PartitionReader reader, PartitionId id, PartitionConfig config) {
    Optional<Topic> topic = cluster.view().topic(id.topicId());
    if (topic.isEmpty()) {
      return;
    }
    CleanOffset previous = cleanOffsets.get(id);
    long cleanOffset = previous == null || previous.term() != term ? 0 : previous.offset();
    var limits =
        new CompactionPass.PassLimits(
            clock::ageMs, tombstoneRetention.toMillis(), OFFSET_MAP_BYTES);
    var pass =
        new CompactionPass(
            id,
            config.segmentBytes(),
            reader,
            compressionOf(topic.get()),
            limits,
            command -> submit(group, term, command));
    try {
      long bytesBefore = sizeBytes(reader, id);
      long newCleanOffset = pass.run(cleanOffset);
      cleanOffsets.put(id, new CleanOffset(term, newCleanOffset));
      if (newCleanOffset != cleanOffset) {
        long bytesAfter = sizeBytes(reader, id);
        compactions.incrementAndGet();
        compactedBytes.addAndGet(Math.max(0, bytesBefore - bytesAfter));
        LOG.info(
            "compacted: topic={} partition={} cleanOffset={} bytesBefore={} bytes={}",
            topic.get().name(),
            id.partition(),
            newCleanOffset,
            bytesBefore,
            bytesAfter);
      }
    } catch (CorruptBatchException | LinkageError e) {
      cleanOffsets.put(id, new CleanOffset(term, UNCLEANABLE));
      LOG.warn(
          "compaction failed, skipping partition for this term: topic={} partition={} reason={}",
          topic.get().name(),
          id.partition(),
          e.getMessage());
    } catch (IOException e) {
      // The broker is stopping, or the partition was dropped or trimmed. The next sweep retries.
      LOG.debug("compaction aborted: topic={}", topic.get().name(), e);
    }
  }

  /**
   * Replicates the command, unless leadership was lost or a backup holds the partition. Returns
   * whether it succeeded.
   */
  private boolean submit(DataGroup group, long term, DataCommand.Compact command) {
    boolean isLeader =
        group.replication().leadership().filter(current -> current.term() == term).isPresent();
    PartitionId id = new PartitionId(command.topicId(), command.partition());
    if (!isLeader || task.isClosed() || !holds.beginRemoval(id)) {
      return false;
    }
    try {
      return group.accumulator().submitAndAwait(List.of(command)).equals(CommandResult.DONE);
    } finally {
      holds.endRemoval(id);
    }
  }

  /**
   * Returns the compression for rewritten batches. Internal topics are uncompressed, as on append.
   */
  private static Compression compressionOf(Topic topic) {
    return topic.internal() ? Compression.NONE : topic.config().compression().orNone();
  }

  private static long sizeBytes(PartitionReader reader, PartitionId id) {
    return reader.segments(id.topicId(), id.partition()).stream()
        .mapToLong(SegmentSummary::sizeBytes)
        .sum();
  }

  @Override
  public void close() {
    task.close();
  }
}
