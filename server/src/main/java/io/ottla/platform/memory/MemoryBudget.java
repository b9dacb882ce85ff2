package io.ottla.platform.memory;

/**
 * Heap limits for the data that clients can make the server retain. Each limit applies to one kind
 * of data, across all clusters in the process. Immutable.
 *
 * <p>A budget from {@link #ofHeap} always leaves headroom: even if all limits are reached at once,
 * at most {@link #MAX_HEAP_PERCENT} percent of the heap is used. The rest is for {@link
 * DecodingMemory}, parsed schemas, {@linkplain CacheBudget caches} and short-lived objects. {@code
 * docs/internals/bounds.md} describes the error for each limit.
 *
 * <p>Most processes host a single cluster, so the unused part of the broker budget is made
 * available for the state of data groups; see {@link #stateBytesFor}.
 *
 * @param connections maximum number of concurrent connections; further clients wait to be accepted
 * @param requestBytes memory for the headers, bodies and events of requests being received or
 *     processed
 * @param responseBytes memory for responses and stream chunks that clients have not yet received
 * @param stateBytes memory for the state of all data group replicas when the broker limit is
 *     reached
 * @param producers maximum number of registered producers
 * @param consumers maximum number of registered consumers
 * @param queuePartitionReplicas maximum total number of partition replicas that queues consume,
 *     counted once per queue
 * @param partitionReplicas maximum total number of partition replicas
 * @param maxBrokers maximum total number of brokers. Each broker is the leader of one Raft group,
 *     whose latest entries are cached in memory
 * @param brokerBytes memory for those entries of one broker
 */
public record MemoryBudget(
    int connections,
    long requestBytes,
    long responseBytes,
    long stateBytes,
    int producers,
    int consumers,
    int queuePartitionReplicas,
    int partitionReplicas,
    int maxBrokers,
    int brokerBytes) {
  /** Percentage of the heap that all limits may add up to. */
  static final int MAX_HEAP_PERCENT = 85;

  /**
   * Footprint of a connection, including threads and buffers, while it is idle or holds request
   * headers of typical size.
   */
  private static final int CONNECTION_BYTES = 24 * 1024;

  private static final int MAX_CONNECTIONS = 20_000;

  /** Footprint of a producer registration, including its label, on three replicas. */
  private static final int PRODUCER_BYTES = 512;

  /** Footprint of a consumer registration on three replicas, excluding its group. */
  private static final int CONSUMER_BYTES = 1024;

  /** Maximum footprint of an incoming webhook on three replicas, with its recent rejections. */
  private static final int INCOMING_WEBHOOK_BYTES = 20 * 1024;

  /**
   * Footprint of one partition replica. Its log, file names and indexes take about 2.1 KB, and the
   * append times for ages up to 1.9 KB after ten years of continuous writes.
   */
  private static final int PARTITION_REPLICA_BYTES = 4 * 1024;

  /**
   * Footprint of a queue's state in one partition replica, without unfinished events. A queue that
   * needs scans counts at least twice. After an hour of deliveries, the measured sizes are 706
   * bytes, 913 with a filter, and 1,169 with order by key.
   */
  public static final int QUEUE_PARTITION_REPLICA_BYTES = 720;

  /**
   * Queues get an additional third of the heap above this size, up to {@link
   * #MAX_EXTRA_QUEUE_BYTES}. With 1 GiB, one server can then give each of 10,000 customers a
   * filtered queue on a topic with three partitions.
   */
  private static final long EXTRA_QUEUE_HEAP_BYTES = 512L << 20;

  private static final long MAX_EXTRA_QUEUE_BYTES = 128L << 20;

  /** With the default memory, this much lets one server have 4,000 such queues. */
  private static final long MAX_QUEUE_LOAN_BYTES = 48L << 20;

  /**
   * Footprint of the cached entries of a group's current and previous journal files. The replicas
   * share these entries. The previous file is cached only briefly, which leaves room for the
   * metadata group.
   */
  private static final int MAX_BROKER_BYTES = 16 << 20;

  /** Journal files shrink with the heap, but each of the two may hold the largest entry. */
  private static final int MIN_BROKER_BYTES = 8 << 20;

  /** The smallest outbox of a data group, and as much for its other state. */
  private static final long MIN_STATE_BYTES_PER_BROKER = 2 * 4352 * 1024;

  /** What the largest schema needs once it is parsed. */
  private static final long MIN_PARSED_SCHEMA_BYTES = 16L << 20;

  /** What the largest batch needs while it is decompressed. */
  private static final long LARGEST_DECODING_BYTES = 40L << 20;

  /** Below this, the minimum shares leave too little for clients. */
  private static final long MIN_HEAP_BYTES = 90L << 20;

  /** Lower bound on the broker limit, so that a cluster of the default size always fits. */
  private static final int MIN_BROKERS = 3;

  /** Validates that every limit is at least 1. */
  public MemoryBudget {
    if (connections < 1
        || requestBytes < 1
        || responseBytes < 1
        || stateBytes < 1
        || producers < 1
        || consumers < 1
        || queuePartitionReplicas < 1
        || partitionReplicas < 1
        || maxBrokers < 1) {
      throw new IllegalArgumentException("every memory limit must be at least 1");
    }
  }

  /** Returns the budget for the maximum heap of this process. */
  public static MemoryBudget ofThisProcess() {
    return ofHeap(Runtime.getRuntime().maxMemory());
  }

  /**
   * Returns the budget for the given heap size. There are as many brokers as 30% of a large heap
   * would hold, but at least three. The other limits divide the remainder of {@link
   * #MAX_HEAP_PERCENT}. A share that has a minimum takes it from that remainder.
   *
   * @throws IllegalArgumentException if the heap is too small for the minimum shares
   */
  public static MemoryBudget ofHeap(long heapBytes) {
    if (heapBytes < MIN_HEAP_BYTES) {
      throw new IllegalArgumentException(
          "a heap of %d MiB cannot hold the server's memory pools: use the memory setting instead of -Xmx"
              .formatted(heapBytes >> 20));
    }
    long usableBytes =
        heapBytes / 100 * MAX_HEAP_PERCENT
            - Math.max(0, decodingBytes(heapBytes) - heapBytes / 10)
            - Math.max(0, MIN_PARSED_SCHEMA_BYTES - heapBytes / 30);
    int maxBrokers =
        Math.clamp(heapBytes / 10 * 3 / MAX_BROKER_BYTES, MIN_BROKERS, Integer.MAX_VALUE);
    int brokerBytes = Math.clamp(heapBytes / 30, MIN_BROKER_BYTES, MAX_BROKER_BYTES);
    long extraQueueBytes =
        Math.clamp((heapBytes - EXTRA_QUEUE_HEAP_BYTES) / 3, 0, MAX_EXTRA_QUEUE_BYTES);
    long remainingBytes = usableBytes - extraQueueBytes - (long) maxBrokers * brokerBytes;
    long stateBytes = Math.max(remainingBytes / 100 * 30, MIN_BROKERS * MIN_STATE_BYTES_PER_BROKER);
    long percentBytes = Math.min(remainingBytes / 100, (remainingBytes - stateBytes) / 70);
    return new MemoryBudget(
        Math.min(maxItems(22 * percentBytes, CONNECTION_BYTES), MAX_CONNECTIONS),
        17 * percentBytes,
        12 * percentBytes,
        stateBytes,
        maxItems(3 * percentBytes, PRODUCER_BYTES),
        maxItems(3 * percentBytes, CONSUMER_BYTES),
        maxItems(4 * percentBytes + extraQueueBytes, QUEUE_PARTITION_REPLICA_BYTES),
        maxItems(9 * percentBytes, PARTITION_REPLICA_BYTES),
        maxBrokers,
        brokerBytes);
  }

  /**
   * Returns the size of the pool of {@link DecodingMemory}: a tenth of the heap, or up to a seventh
   * if the largest batch needs that.
   */
  public static int decodingBytes(long heapBytes) {
    long bytes = Math.clamp(LARGEST_DECODING_BYTES, heapBytes / 10, heapBytes / 7);
    return (int) Math.min(bytes, Integer.MAX_VALUE);
  }

  /** Returns a heap size whose {@link #maxBrokers} is at least the given number. */
  static long heapBytesForBrokers(int brokers) {
    return Math.ceilDiv((long) brokers * MAX_BROKER_BYTES, 3) * 10;
  }

  private static int maxItems(long quotaBytes, int itemBytes) {
    return Math.clamp(quotaBytes / itemBytes, 0, Integer.MAX_VALUE);
  }

  /** Returns the memory in use when every limit is reached. */
  long totalBytes() {
    return (long) connections * CONNECTION_BYTES
        + requestBytes
        + responseBytes
        + stateBytes
        + (long) producers * PRODUCER_BYTES
        + (long) consumers * CONSUMER_BYTES
        + (long) queuePartitionReplicas * QUEUE_PARTITION_REPLICA_BYTES
        + (long) partitionReplicas * PARTITION_REPLICA_BYTES
        + (long) maxBrokers * brokerBytes;
  }

  /**
   * Returns the memory available for the state of data groups, given the current number of brokers.
   * This is the base budget plus the budget of every broker that could still be created.
   */
  public long stateBytesFor(int currentBrokers) {
    return stateBytes + Math.max(0L, maxBrokers - currentBrokers) * brokerBytes;
  }

  /**
   * Returns how many partition replicas queues may consume beyond {@link #queuePartitionReplicas}.
   * They borrow that memory from {@link #stateBytesFor}, up to half of what unused brokers add.
   */
  public long queueLoanReplicas(int currentBrokers) {
    long bytes = Math.min((stateBytesFor(currentBrokers) - stateBytes) / 2, MAX_QUEUE_LOAN_BYTES);
    return bytes / QUEUE_PARTITION_REPLICA_BYTES;
  }

  /**
   * Returns the maximum size of one consumer group's subscriptions, summed over its members. It is
   * the part of the memory for responses that a consumer's token can use to describe the group.
   */
  public long groupSubscriptionBytes() {
    return responseBytes / 3 * 2;
  }

  /**
   * Returns the maximum number of incoming webhooks. They use the headroom, and at most a tenth as
   * much memory as requests, which is 1% of the heap.
   */
  public int incomingWebhooks() {
    return maxItems(requestBytes / 10, INCOMING_WEBHOOK_BYTES);
  }

  /**
   * Returns the memory for schedules. It is part of the headroom, and two fifths of the memory for
   * requests, which is 4% of the heap, but at most 64 MiB.
   */
  public long scheduleBytes() {
    return Math.min(requestBytes / 5 * 2, 64L << 20);
  }

  /**
   * Returns the maximum number of unfinished handshakes on the peer port, each of which occupies up
   * to 64 KiB. They use the headroom, and at most a quarter as much memory as requests.
   */
  public int peerHandshakes() {
    return Math.clamp(requestBytes / 4 / (64 * 1024), 1, 1024);
  }

  /**
   * Returns the memory for the contents of schema registries. It is part of the headroom, and a
   * sixth of the memory for requests, which is less than 2% of the heap.
   */
  public long schemaBytes() {
    return requestBytes / 6;
  }

  /**
   * Returns the memory for erasures by key. It is part of the headroom, and a tenth of the memory
   * for requests, which is 1% of the heap, but at most 8 MiB.
   */
  public long erasureBytes() {
    return Math.min(requestBytes / 10, 8L << 20);
  }

  /**
   * Returns the memory for the cache of parsed schemas. It is part of the headroom, and twice
   * {@link #schemaBytes}, but at least what the largest schema needs.
   */
  public long parsedSchemaBytes() {
    return Math.max(2 * schemaBytes(), MIN_PARSED_SCHEMA_BYTES);
  }
}
