package io.ottla.service.fetch;

import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.fetch.LeaderPartitions.PartitionLocation;
import io.ottla.service.fetch.PartitionUnavailable.UnavailableReason;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Fetches record batches in their stored format from multiple partitions. A fetch is addressed to
 * one broker, which serves only the partitions for which it is the leader. Thread-safe.
 *
 * <p>Invariant: a partition's records and offsets are read only after its leadership was confirmed
 * as of the start of the fetch. That is checked after the wait for records. The replication of the
 * records that end the wait then serves as the confirmation, for all waiting fetches.
 *
 * <p>A fetch that is far from the end of all its partitions accepts an earlier confirmation. Its
 * records are committed whoever leads now, and a stale end offset still tells it to continue.
 */
public final class FetchBatches {
  /** Maximum size of a response. A single batch may exceed it. */
  public static final int MAX_BYTES = 4 << 20;

  /** Maximum size per partition in a response. A single batch may exceed it. */
  public static final int MAX_PARTITION_BYTES = 1 << 20;

  /**
   * Maximum time that a fetch waits for records. Tests raise it with the system property, so that a
   * missed wakeup fails them.
   */
  public static final Duration MAX_WAIT =
      Duration.ofSeconds(Long.getLong("ottla.fetch.wait.seconds", 60));

  /** How often a fetch that waits for the bucket checks all its partitions. */
  private static final Duration DOWNLOAD_CHECK_INTERVAL = Duration.ofMillis(5);

  /** Exceeds a response, plus the batch by which the size of a backlog may be overestimated. */
  private static final long MIN_BACKLOG_BYTES = 2L * MAX_BYTES;

  /** How long a deposed leader may serve a backlog, which its successor could have deleted. */
  private static final Duration BACKLOG_CONFIRMATION_AGE = Duration.ofMillis(500);

  private final TopicResolver resolver;
  private final TopicTraffic traffic;

  /**
   * Creates the service for one principal.
   *
   * @param resolver the resolver, restricted to what the principal may consume
   * @param traffic counts the fetched events
   */
  public FetchBatches(TopicResolver resolver, TopicTraffic traffic) {
    this.resolver = resolver;
    this.traffic = traffic;
  }

  /**
   * A partition and the offset to fetch from.
   *
   * @param maxBytes the size limit for this partition; a single batch may exceed it
   */
  public record PartitionFetch(RequestedPartition partition, long offset, int maxBytes) {}

  /**
   * The limits of one fetch.
   *
   * @param minBytes the fetch completes as soon as this many bytes are available; 0 completes it
   *     immediately
   * @param maxBytes the size limit of the response; a single batch may exceed it
   * @param maxWait the maximum time to wait for {@code minBytes}, capped at {@link #MAX_WAIT}
   */
  public record FetchLimits(int minBytes, int maxBytes, Duration maxWait) {}

  /** The fetch result for one partition. */
  public sealed interface FetchedPartition {
    /**
     * Complete batches with verified checksums.
     *
     * @param bytes may be empty; valid until the buffer lease is closed
     * @param hasZstd whether any batch is compressed with zstd
     */
    record Batches(ByteBuffer bytes, LogOffsets offsets, boolean hasZstd)
        implements FetchedPartition {}

    /** The fetch offset is below the log start offset or above the log end offset. */
    record OutOfRange(LogOffsets offsets) implements FetchedPartition {}

    /** The broker cannot serve the partition. */
    record Unavailable(PartitionUnavailable cause) implements FetchedPartition {}

    /** The batch is corrupt on all reachable replicas. */
    record Corrupt(String detail) implements FetchedPartition {}
  }

  /**
   * Creates a fetch, which holds no resources until {@link PendingFetch#read} is called.
   *
   * @param brokerId the broker that received the request
   */
  public PendingFetch begin(
      ServingCluster cluster, int brokerId, List<PartitionFetch> requests, FetchLimits limits) {
    return new PendingFetch(
        new LeaderPartitions(cluster, brokerId, resolver.authorization()), requests, limits);
  }

  /**
   * A fetch that may have to wait for data. One thread calls {@link #read}, once; any thread may
   * call {@link #cancelWait}.
   */
  public final class PendingFetch {
    private final LeaderPartitions leaderPartitions;
    private final List<PartitionFetch> requests;
    private final FetchLimits limits;
    private final long startNanos = System.nanoTime();
    private final long deadlineNanos;
    private final List<PartitionLocation> initialLocations;
    private final boolean needsWait;

    // The reading thread and the cancelling thread each write one of these two fields and then read
    // the other, so a cancellation is never missed.
    private volatile boolean waitCancelled;
    private volatile @Nullable Waiter waiter;

    private PendingFetch(
        LeaderPartitions leaderPartitions, List<PartitionFetch> requests, FetchLimits limits) {
      this.leaderPartitions = leaderPartitions;
      this.requests = requests;
      this.limits = limits;
      long waitNanos = Math.min(limits.maxWait().toNanos(), MAX_WAIT.toNanos());
      this.deadlineNanos = startNanos + waitNanos;
      this.initialLocations = locatePartitions();
      this.needsWait =
          waitNanos > 0 && !requests.isEmpty() && !canComplete(initialLocations, requests, limits);
    }

    /** Returns whether {@link #read} may have to wait for records. */
    public boolean needsWait() {
      return needsWait;
    }

    /**
     * Makes {@link #read} return the available data immediately, whether or not it has started
     * waiting.
     */
    public void cancelWait() {
      waitCancelled = true;
      Waiter currentWaiter = waiter;
      if (currentWaiter != null) {
        currentWaiter.wake();
      }
    }

    /**
     * Reads the batches. Blocks until {@code minBytes} are available, a partition has an error, or
     * the wait times out or is cancelled. Waits for offloaded batches only while no partition has
     * any others.
     *
     * @param lease provides memory for the batches; the caller closes it when they are no longer
     *     needed
     * @return the result for each partition, in request order
     * @throws InterruptedException if the server is shutting down
     */
    public List<FetchedPartition> read(ReadBufferPool.BufferLease lease)
        throws InterruptedException {
      List<PartitionLocation> locations = needsWait ? awaitData() : initialLocations;
      long sinceNanos = startNanos - (isCatchingUp() ? BACKLOG_CONFIRMATION_AGE.toNanos() : 0);
      while (true) {
        locations =
            leaderPartitions.confirm(locations, i -> requests.get(i).partition(), sinceNanos);
        BatchCollector collector = new BatchCollector(limits, lease, traffic);
        List<FetchedPartition> results = collector.collect(locations, requests);
        if (!collector.awaitsDownload()
            || waitCancelled
            || System.nanoTime() - deadlineNanos >= 0) {
          return results;
        }
        Thread.sleep(DOWNLOAD_CHECK_INTERVAL);
        locations = locatePartitions();
      }
    }

    private boolean isCatchingUp() {
      return !needsWait
          && leaderPartitions.cluster().isMultiNode()
          && IntStream.range(0, requests.size())
              .allMatch(i ->
                  initialLocations.get(i) instanceof PartitionLocation.Local local
                      && hasBacklog(local, requests.get(i)));
    }

    private List<PartitionLocation> locatePartitions() {
      return requests.stream()
          .map(request -> leaderPartitions.locate(request.partition()))
          .toList();
    }

    /**
     * Blocks until the fetch can complete, times out or is cancelled. Returns the latest partition
     * locations.
     */
    private List<PartitionLocation> awaitData() throws InterruptedException {
      try (Waiter newWaiter =
          leaderPartitions.cluster().waiters().register(localPartitionIds(initialLocations))) {
        waiter = newWaiter;
        while (true) {
          List<PartitionLocation> locations = locatePartitions();
          long remainingNanos = deadlineNanos - System.nanoTime();
          if (waitCancelled || remainingNanos <= 0 || canComplete(locations, requests, limits)) {
            return locations;
          }
          newWaiter.await(remainingNanos);
        }
      } catch (ServiceException _) { // The cluster has been removed.
        return Collections.nCopies(
            requests.size(), LeaderPartitions.unavailable(UnavailableReason.NOT_LEADER));
      }
    }
  }

  /** The size of an offloaded segment, or of an open transaction, says too little. */
  private static boolean hasBacklog(PartitionLocation.Local local, PartitionFetch request) {
    PartitionReader reader = local.reader();
    PartitionId id = local.id();
    try {
      return reader.sizeBytesFrom(id.topicId(), id.partition(), request.offset())
              > MIN_BACKLOG_BYTES
          && request.offset() >= reader.remoteEndOffset(id.topicId(), id.partition())
          && reader
              .offsets(id.topicId(), id.partition())
              .filter(offsets -> request.partition().readLimit(offsets) == offsets.logEndOffset())
              .isPresent();
    } catch (IOException e) {
      return false; // the read reports the error
    }
  }

  private static List<PartitionId> localPartitionIds(List<PartitionLocation> locations) {
    List<PartitionId> ids = new ArrayList<>();
    for (PartitionLocation location : locations) {
      if (location instanceof PartitionLocation.Local local) {
        ids.add(local.id());
      }
    }
    return ids;
  }

  /** Returns whether enough bytes are available or any partition has an error. */
  private static boolean canComplete(
      List<PartitionLocation> locations, List<PartitionFetch> requests, FetchLimits limits) {
    long bytes = 0;
    for (int i = 0; i < locations.size(); i++) {
      if (!(locations.get(i) instanceof PartitionLocation.Local local)) {
        return true;
      }
      OptionalLong partitionBytes = availableBytes(local, requests.get(i), limits.minBytes());
      if (partitionBytes.isEmpty()) {
        return true;
      }
      bytes += partitionBytes.getAsLong();
    }
    return bytes >= limits.minBytes();
  }

  /**
   * Returns the bytes available from the fetch offset, or empty if the partition has an error. If
   * {@code minBytes} is at most 1, skips the size lookup and reports any data as 1 byte.
   */
  private static OptionalLong availableBytes(
      PartitionLocation.Local local, PartitionFetch request, int minBytes) {
    PartitionReader reader = local.reader();
    Optional<LogOffsets> offsets = reader.offsets(local.id().topicId(), local.id().partition());
    if (offsets.isEmpty() || !offsets.get().isValidPosition(request.offset())) {
      return OptionalLong.empty();
    }
    if (request.offset() >= request.partition().readLimit(offsets.get())) {
      return OptionalLong.of(0);
    }
    if (minBytes <= 1) {
      return OptionalLong.of(1);
    }
    try {
      long bytes =
          reader.sizeBytesFrom(local.id().topicId(), local.id().partition(), request.offset());
      return OptionalLong.of(Math.min(bytes, Math.max(1, request.maxBytes())));
    } catch (IOException e) {
      return OptionalLong.empty(); // the subsequent read reports the error
    }
  }
}
