package io.ottla.service.fetch;

import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.service.fetch.LeaderPartitions.PartitionLead;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.PartitionReader.Range;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads record batches as they are stored, from several partitions at once. One broker is asked,
 * and answers only for the partitions that it leads. Thread-safe.
 */
public final class FetchBatches {
  /** The most bytes of one answer, except for a single larger batch. */
  public static final int MOST_BYTES = 4 << 20;

  /** The most bytes of one partition in an answer, except for a single larger batch. */
  public static final int MOST_PARTITION_BYTES = 1 << 20;

  /** The longest wait for records. */
  public static final Duration LONGEST_WAIT = Duration.ofSeconds(60);

  private final TopicDirectory directory;
  private final TopicTraffic traffic;

  /**
   * Creates the use case.
   *
   * @param directory knows what the caller may consume
   * @param traffic counts the events that are read
   */
  public FetchBatches(TopicDirectory directory, TopicTraffic traffic) {
    this.directory = directory;
    this.traffic = traffic;
  }

  /**
   * A place to read from.
   *
   * @param maxBytes the most bytes for this partition; a single batch may be larger
   */
  public record WantedBatches(RequestedPartition partition, long offset, int maxBytes) {}

  /**
   * The limits of one answer.
   *
   * @param minBytes the answer comes as soon as there are so many bytes; 0 for an answer at once
   * @param maxBytes the most bytes of the answer; a single batch may be larger
   * @param maxWait the longest wait for {@code minBytes}, cut to {@link #LONGEST_WAIT}
   */
  public record FetchLimits(int minBytes, int maxBytes, Duration maxWait) {}

  /** The find in one partition. */
  public sealed interface FetchedPartition {
    /**
     * Whole batches with right checksums.
     *
     * @param bytes may be empty; valid until the lease is closed
     * @param startOffset the partition's first offset
     * @param endOffset the partition's next offset
     * @param hasZstd whether a batch is compressed with zstd
     */
    record Batches(
        ByteBuffer bytes, long startOffset, long stableOffset, long endOffset, boolean hasZstd)
        implements FetchedPartition {}

    /** The offset is below the first one or above the next one. */
    record OutOfRange(long startOffset, long endOffset) implements FetchedPartition {}

    /** The broker does not answer for the partition. */
    record Absent(PartitionUnavailable absence) implements FetchedPartition {}

    /** The batch is damaged on all replicas that can be asked. */
    record Damaged(String detail) implements FetchedPartition {}
  }

  /**
   * Begins a fetch. It holds nothing until {@link Fetching#read} is called.
   *
   * @param brokerId the broker that is asked
   */
  public Fetching begin(
      ServingCluster cluster, int brokerId, List<WantedBatches> wanted, FetchLimits limits) {
    return new Fetching(
        new LeaderPartitions(cluster, brokerId, directory.authorization()), wanted, limits);
  }

  /** One fetch. One thread reads it once, and any thread may end its wait. */
  public final class Fetching {
    private final LeaderPartitions led;
    private final List<WantedBatches> wanted;
    private final FetchLimits limits;
    private final long deadlineNanos;
    private final List<PartitionLead> firstPlaces;
    private final boolean waits;

    // Each thread writes one of these two and then reads the other. So no end is missed.
    private volatile boolean isWaitEnded;
    private volatile @Nullable Waiter waiter;

    private Fetching(LeaderPartitions led, List<WantedBatches> wanted, FetchLimits limits) {
      this.led = led;
      this.wanted = wanted;
      this.limits = limits;
      long waitNanos = Math.min(limits.maxWait().toNanos(), LONGEST_WAIT.toNanos());
      this.deadlineNanos = System.nanoTime() + waitNanos;
      this.firstPlaces = find();
      this.waits = waitNanos > 0 && !wanted.isEmpty() && !isEnough(firstPlaces, wanted, limits);
    }

    /** Returns whether {@link #read} may have to wait for records. */
    public boolean waits() {
      return waits;
    }

    /** Lets {@link #read} answer with what is there, whether its wait has begun or not. */
    public void endWait() {
      isWaitEnded = true;
      Waiter waiting = waiter;
      if (waiting != null) {
        waiting.wake();
      }
    }

    /**
     * Reads batches. The answer comes at once if a partition has an error. Else it waits for {@code
     * minBytes} or the end of the wait.
     *
     * @param lease the memory for the batches, which the caller closes when it needs them no longer
     * @return what was found in each partition, in the order in which they were wanted
     * @throws InterruptedException if the server stops meanwhile
     */
    public List<FetchedPartition> read(ReadBuffers.BufferLease lease) throws InterruptedException {
      List<PartitionLead> places = waits ? await() : firstPlaces;
      return new BatchCollector(limits, lease, traffic).collect(places, wanted);
    }

    private List<PartitionLead> find() {
      return wanted.stream().map(each -> led.find(each.partition())).toList();
    }

    /** Waits until there are enough bytes, or until a partition has an error. */
    private List<PartitionLead> await() throws InterruptedException {
      try (Waiter registered = led.cluster().waiters().register(ids(firstPlaces))) {
        waiter = registered;
        while (true) {
          List<PartitionLead> places = find();
          long leftNanos = deadlineNanos - System.nanoTime();
          if (isWaitEnded || leftNanos <= 0 || isEnough(places, wanted, limits)) {
            return places;
          }
          registered.await(leftNanos);
        }
      }
    }
  }

  private static List<PartitionId> ids(List<PartitionLead> places) {
    List<PartitionId> ids = new ArrayList<>();
    for (PartitionLead place : places) {
      if (place instanceof PartitionLead.Here here) {
        ids.add(here.id());
      }
    }
    return ids;
  }

  /** Returns whether the answer need not wait, since it has enough bytes or an error. */
  private static boolean isEnough(
      List<PartitionLead> places, List<WantedBatches> wanted, FetchLimits limits) {
    long bytes = 0;
    for (int i = 0; i < places.size(); i++) {
      if (!(places.get(i) instanceof PartitionLead.Here here)) {
        return true;
      }
      long more = bytesFrom(here, wanted.get(i), limits.minBytes());
      if (more < 0) {
        return true;
      }
      bytes += more;
    }
    return bytes >= limits.minBytes();
  }

  /** Returns the number of bytes from the wanted offset on; -1 if the answer is an error. */
  private static long bytesFrom(PartitionLead.Here here, WantedBatches wanted, int minBytes) {
    PartitionReader reader = here.reader();
    Optional<Range> range = reader.range(here.id().topicId(), here.id().partition());
    if (range.isEmpty()
        || wanted.offset() < range.get().startOffset()
        || wanted.offset() > range.get().endOffset()) {
      return -1;
    }
    if (wanted.offset()
        >= reader
            .stableRange(here.id().topicId(), here.id().partition())
            .orElse(range.get())
            .endOffset()) {
      return 0;
    }
    if (minBytes <= 1) {
      return 1;
    }
    try {
      long bytes =
          reader.sizeBytesFrom(here.id().topicId(), here.id().partition(), wanted.offset());
      return Math.min(bytes, Math.max(1, wanted.maxBytes()));
    } catch (IOException e) {
      return -1; // the read that follows says what is wrong
    }
  }
}
