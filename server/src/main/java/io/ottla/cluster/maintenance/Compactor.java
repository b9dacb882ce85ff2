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
 * Finds superseded records of compacted partitions on each data group's leader, and has all
 * replicas remove them. It has its own platform thread. Reading and hashing take long, and would
 * keep a virtual thread's carrier from the requests.
 *
 * <p>Only the leader decides, by the guarded clock. Every replica rewrites the same segments
 * because the group's log says so. A partition's clean offset is remembered for one term of its
 * leader. The next leader begins with the start of the partition's log.
 *
 * <p>If the leader finds damage in a partition, it does not compact that partition for the rest of
 * its term.
 */
public final class Compactor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Compactor.class);

  /**
   * The most memory, in bytes, for the latest offsets of one partition's keys. This is enough for
   * about 786,000 keys in a pass.
   */
  private static final int MEMORY_BYTES = 24 << 20;

  /** The clean offset of a partition that is not compacted because of damage. */
  private static final long LEFT_ALONE = Long.MAX_VALUE;

  private final ServingCluster cluster;
  private final GuardedClock clock;
  private final PartitionHolds holds;
  private final RecurringTask task;
  private final Duration tombstoneRetention;
  private final Map<PartitionId, Clean> clean = new ConcurrentHashMap<>();

  private final AtomicLong compactions = new AtomicLong();
  private final AtomicLong compactedBytes = new AtomicLong();

  /** The offset up to which a partition is clean, as the leader of that term found it. */
  private record Clean(long term, long offset) {}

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

  /** The number of passes that have found new closed segments in a partition. */
  long compactions() {
    return compactions.get();
  }

  /** The number of bytes that these passes have removed on the leader. */
  long compactedBytes() {
    return compactedBytes.get();
  }

  /**
   * Runs one pass over every compacted partition whose group has a leader. Called by one thread at
   * a time.
   */
  public void sweep() {
    Set<PartitionId> seen = new HashSet<>();
    for (DataGroup group : cluster.dataGroups()) {
      Optional<Leadership> leadership = group.replication().leadership();
      Optional<LeaderReplica> led = group.ledHere();
      if (leadership.isEmpty() || led.isEmpty()) {
        continue;
      }
      for (var partition : led.get().configs().entrySet()) {
        if (partition.getValue().compacted() && !task.isClosed()) {
          seen.add(partition.getKey());
          compact(
              group,
              leadership.get().term(),
              led.get().reader(),
              partition.getKey(),
              partition.getValue());
        }
      }
    }
    clean.keySet().retainAll(seen);
  }

  private void compact(
      DataGroup group, long term, PartitionReader reader, PartitionId id, PartitionConfig config) {
    Optional<Topic> topic = cluster.view().topic(id.topicId());
    if (topic.isEmpty()) {
      return;
    }
    Clean before = clean.get(id);
    long cleanOffset = before == null || before.term() != term ? 0 : before.offset();
    var limits =
        new CompactionPass.PassLimits(clock::ageMs, tombstoneRetention.toMillis(), MEMORY_BYTES);
    var pass =
        new CompactionPass(
            id,
            config.segmentBytes(),
            reader,
            compressionOf(topic.get()),
            limits,
            command -> submit(group, term, command));
    try {
      long sizeBytes = sizeBytes(reader, id);
      long nowClean = pass.run(cleanOffset);
      clean.put(id, new Clean(term, nowClean));
      if (nowClean != cleanOffset) {
        long nowBytes = sizeBytes(reader, id);
        compactions.incrementAndGet();
        compactedBytes.addAndGet(Math.max(0, sizeBytes - nowBytes));
        LOG.info(
            "compacted: topic={} partition={} cleanOffset={} bytesBefore={} bytes={}",
            topic.get().name(),
            id.partition(),
            nowClean,
            sizeBytes,
            nowBytes);
      }
    } catch (CorruptBatchException | LinkageError e) {
      clean.put(id, new Clean(term, LEFT_ALONE));
      LOG.warn(
          "not compacted: topic={} partition={} reason={}",
          topic.get().name(),
          id.partition(),
          e.getMessage());
    } catch (IOException e) {
      // The broker stops, or the partition is dropped or trimmed. The next sweep tries again.
      LOG.debug("not compacted: topic={}", topic.get().name(), e);
    }
  }

  /** Has the command carried out, unless a backup still has to read the partition. */
  private boolean submit(DataGroup group, long term, DataCommand.Compact command) {
    boolean leads = group.replication().leadership().filter(now -> now.term() == term).isPresent();
    PartitionId id = new PartitionId(command.topicId(), command.partition());
    if (!leads || task.isClosed() || !holds.beginRemoval(id)) {
      return false;
    }
    try {
      return group.accumulator().submitAndAwait(List.of(command)).equals(CommandResult.DONE);
    } finally {
      holds.endRemoval(id);
    }
  }

  /**
   * Returns the compression of a topic's records. Records of internal topics are not compressed, as
   * when they are appended.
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
