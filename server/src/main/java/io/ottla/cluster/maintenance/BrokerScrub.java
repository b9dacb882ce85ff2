package io.ottla.cluster.maintenance;

import io.ottla.cluster.maintenance.ScrubProgress.Position;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.log.LogRepair.ScrubCursor;
import io.ottla.storage.log.LogRepair.ScrubResult;
import io.ottla.storage.segment.BatchPosition;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The scrub passes over the replicas of one broker. A pass pauses while the broker is stopped.
 * Confined to the {@link Scrubber}'s thread, except that any thread may call {@link #progress}.
 *
 * <p>Invariant: a pass counts as complete only if it has read every partition that the broker had
 * from its start to its end.
 */
final class BrokerScrub {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerScrub.class);

  /** The running time in which a pass reads the data that existed at its start, under any load. */
  static final Duration MAX_PASS_DURATION = Duration.ofDays(5);

  static final Duration MIN_PASS_INTERVAL = Duration.ofSeconds(20);
  private static final Duration MAX_PASS_INTERVAL = Duration.ofHours(1);

  /** The average read rate that the interval between passes aims for, within its bounds. */
  private static final long AVERAGE_BYTES_PER_SECOND = 256 << 10;

  /** The cost of opening a partition's files, expressed as bytes read. */
  private static final long PARTITION_COST_BYTES = 64 << 10;

  /** Reads also fail while a broker stops or a segment is deleted, so they are retried. */
  static final int MAX_ATTEMPTS = 20;

  private static final Comparator<PartitionId> ORDER =
      Comparator.comparing(PartitionId::topicId).thenComparingInt(PartitionId::partition);

  private static final ScrubResult NOTHING_READ = new ScrubResult(Optional.empty(), 0, 0, 0);

  private final InstantSource clock;
  private volatile ScrubProgress progress;

  /** The partitions from the position on. Empty between passes, and while a pass is paused. */
  private final Deque<PartitionId> remaining = new ArrayDeque<>();

  private @Nullable Cursor cursor;
  private int failedAttempts;

  // Since the pass started or resumed.
  private long resumedAtMs;
  private long totalBytes;
  private long readBytes;

  /** A position in a file is valid only for the replica that it was taken from. */
  private record Cursor(PartitionReplica replica, ScrubCursor next) {}

  BrokerScrub(ScrubProgress progress, InstantSource clock) {
    this.progress = progress;
    this.clock = clock;
  }

  ScrubProgress progress() {
    return progress;
  }

  /**
   * Starts, resumes or pauses a pass, and returns whether there is something to read.
   *
   * @param groups the broker's state machines; empty if it is not running
   * @param brokerCount the number of local brokers, which share the average read rate
   */
  boolean prepare(Collection<DataGroupStateMachine> groups, int brokerCount) {
    if (groups.isEmpty()) {
      remaining.clear();
      cursor = null;
    } else if (remaining.isEmpty()
        && (progress.position().isPresent() || clock.millis() >= progress.nextPassAtMs())) {
      startOrResume(groups, brokerCount);
    }
    return !remaining.isEmpty();
  }

  private void startOrResume(Collection<DataGroupStateMachine> groups, int brokerCount) {
    List<PartitionReplica> replicas =
        groups.stream().flatMap(group -> group.logs().stream()).toList();
    resumedAtMs = clock.millis();
    totalBytes = replicas.stream().mapToLong(PartitionReplica::localBytes).sum();
    readBytes = 0;
    Optional<Position> saved = progress.position();
    replicas.stream()
        .map(replica -> new PartitionId(replica.topicId(), replica.partition()))
        .filter(id -> saved.isEmpty() || ORDER.compare(id, saved.get().partition()) >= 0)
        .sorted(ORDER)
        .forEach(remaining::add);
    if (saved.isEmpty()) {
      long costBytes = brokerCount * (totalBytes + replicas.size() * PARTITION_COST_BYTES);
      long intervalMs =
          Math.clamp(
              costBytes / AVERAGE_BYTES_PER_SECOND * 1000,
              MIN_PASS_INTERVAL.toMillis(),
              MAX_PASS_INTERVAL.toMillis());
      progress = new ScrubProgress(progress.completedAtMs(), resumedAtMs + intervalMs, saved);
    }
    if (saved.isEmpty() || !saved.get().partition().equals(remaining.peek())) {
      beginPartition(saved.filter(Position::hasSkipped).isPresent());
    }
  }

  /** Returns the bytes that the pass must read now to end within {@link #MAX_PASS_DURATION}. */
  long overdueBytes() {
    double elapsed = (double) (clock.millis() - resumedAtMs) / MAX_PASS_DURATION.toMillis();
    return (long) (elapsed * totalBytes) - readBytes;
  }

  /**
   * Scrubs the next part of one partition. Requires that {@link #prepare} has just returned true.
   *
   * @return empty if the read failed, and should be retried later
   */
  Optional<ScrubResult> readNext(Collection<DataGroupStateMachine> groups, long maxBytes) {
    Position position = progress.position().orElseThrow();
    PartitionId id = position.partition();
    Optional<PartitionReplica> replica =
        groups.stream().flatMap(group -> group.log(id).stream()).findAny();
    try {
      ScrubResult result =
          replica.isEmpty() ? NOTHING_READ : read(replica.get(), position, maxBytes);
      failedAttempts = 0;
      if (result.next().isEmpty()) {
        remaining.remove();
        beginPartition(position.hasSkipped());
      }
      return Optional.of(result);
    } catch (IOException e) {
      if (++failedAttempts == MAX_ATTEMPTS) {
        LOG.warn("cannot scrub partition, skipping: partition={} reason={}", id, e.toString());
        remaining.remove();
        beginPartition(true);
      }
      return Optional.empty();
    }
  }

  private ScrubResult read(PartitionReplica replica, Position position, long maxBytes)
      throws IOException {
    long baseOffset = position.segmentBaseOffset();
    ScrubCursor from =
        cursor != null && cursor.replica().equals(replica)
            ? cursor.next()
            : new ScrubCursor(new BatchPosition(baseOffset, 0, 0), baseOffset);
    ScrubResult result = replica.repair().scrub(Optional.of(from), maxBytes);
    readBytes += result.bytesRead();
    if (result.next().isPresent()) {
      cursor = new Cursor(replica, result.next().get());
      long nextBaseOffset = result.next().get().position().segmentBaseOffset();
      progress =
          progress.at(new Position(position.partition(), nextBaseOffset, position.hasSkipped()));
    }
    return result;
  }

  /** Moves to the start of the first remaining partition, or ends the pass. */
  private void beginPartition(boolean hasSkipped) {
    cursor = null;
    failedAttempts = 0;
    if (remaining.isEmpty()) {
      long completedAtMs = hasSkipped ? progress.completedAtMs() : clock.millis();
      progress = new ScrubProgress(completedAtMs, progress.nextPassAtMs(), Optional.empty());
    } else {
      progress = progress.at(new Position(remaining.element(), 0, hasSkipped));
    }
  }
}
