package io.ottla.platform.memory;

/**
 * The shares of the heap for data that clients can make the server hold. Each share is a bound for
 * one kind of data, in all clusters of the process together. Immutable.
 *
 * <p>A budget from {@link #ofHeap} always leaves room: if clients fill every share at once, at most
 * {@link #SAFE_PERCENT} percent of the heap are taken. The rest is for the server's own classes and
 * caches, and for short-lived objects. {@code docs/internals/bounds.md} describes the refusal
 * beyond each share.
 *
 * <p>Most processes have one cluster. The memory of brokers that do not exist is lent to the
 * producer state of partitions: see {@link #producerBytesBeside}.
 *
 * @param connections the number of clients that are served at once; others wait to be accepted
 * @param requestBytes the memory of requests that arrive or are being processed: heads, bodies and
 *     events
 * @param answerBytes the memory of answers and parts of streams until their clients have received
 *     them
 * @param producerBytes the memory for the producer state of partitions, on all replicas, when the
 *     maximum number of brokers exists. {@link io.ottla.state.producer.ProducerMemory} counts it
 * @param producers the number of producers that may be registered at a time
 * @param consumers the number of consumers that may be registered at a time
 * @param groupBytes the memory of consumer groups on all replicas: members, their partitions and
 *     commits
 * @param partitionReplicas the number of replicas that all partitions may have together
 * @param brokers the number of brokers that all clusters may have together. Each broker leads a
 *     group of its own, whose newest entries stay in memory
 */
public record MemoryBudget(
    int connections,
    long requestBytes,
    long answerBytes,
    long producerBytes,
    int producers,
    int consumers,
    long groupBytes,
    int partitionReplicas,
    int brokers) {
  /** The percentage of the heap that all shares together may take. */
  static final int SAFE_PERCENT = 85;

  /**
   * The memory of an idle connection with its threads and buffers, or of one with a request head of
   * usual size.
   */
  private static final int CONNECTION_BYTES = 24 * 1024;

  private static final int MOST_CONNECTIONS = 20_000;

  /** The memory of a producer's registration with its label, on three replicas. */
  private static final int PRODUCER_BYTES = 512;

  /** The memory of a consumer's registration on three replicas; its group is counted separately. */
  private static final int CONSUMER_BYTES = 1024;

  /** The memory of a partition at one broker: its log, the names of its files, and its indexes. */
  private static final int PARTITION_REPLICA_BYTES = 3 * 1024;

  /**
   * The memory of the entries in a group's open journal file and the file before; replicas share
   * them.
   */
  private static final int BROKER_BYTES = 16 * 1024 * 1024;

  /** The least number of brokers: a cluster of the usual size, for any heap. */
  private static final int FEWEST_BROKERS = 3;

  /** Checks that each share is at least 1. */
  public MemoryBudget {
    if (connections < 1
        || requestBytes < 1
        || answerBytes < 1
        || producerBytes < 1
        || producers < 1
        || consumers < 1
        || groupBytes < 1
        || partitionReplicas < 1
        || brokers < 1) {
      throw new IllegalArgumentException("every share must be at least 1");
    }
  }

  /** Returns the budget for the maximum heap of this process. */
  public static MemoryBudget ofThisProcess() {
    return ofHeap(Runtime.getRuntime().maxMemory());
  }

  /**
   * Returns the budget for a heap of this size. Three tenths of the heap are for brokers, at least
   * three of them. The other shares divide the rest of the safe part.
   *
   * @throws IllegalArgumentException if the heap is so small that the shares together are not safe
   */
  public static MemoryBudget ofHeap(long heapBytes) {
    long safeBytes = heapBytes / 100 * SAFE_PERCENT;
    int brokers = Math.clamp(heapBytes / 10 * 3 / BROKER_BYTES, FEWEST_BROKERS, Integer.MAX_VALUE);
    long part = (safeBytes - (long) brokers * BROKER_BYTES) / 100;
    MemoryBudget budget =
        new MemoryBudget(
            Math.min(count(22 * part, CONNECTION_BYTES), MOST_CONNECTIONS),
            17 * part,
            12 * part,
            21 * part,
            count(3 * part, PRODUCER_BYTES),
            count(3 * part, CONSUMER_BYTES),
            13 * part,
            count(9 * part, PARTITION_REPLICA_BYTES),
            brokers);
    if (budget.heldBytes() > safeBytes) {
      throw new IllegalArgumentException(
          "shares of %d bytes are too much for a heap of %d"
              .formatted(budget.heldBytes(), heapBytes));
    }
    return budget;
  }

  private static int count(long shareBytes, int eachBytes) {
    return Math.clamp(shareBytes / eachBytes, 0, Integer.MAX_VALUE);
  }

  /** Returns the memory that is taken when every share is full. */
  long heldBytes() {
    return (long) connections * CONNECTION_BYTES
        + requestBytes
        + answerBytes
        + producerBytes
        + (long) producers * PRODUCER_BYTES
        + (long) consumers * CONSUMER_BYTES
        + groupBytes
        + (long) partitionReplicas * PARTITION_REPLICA_BYTES
        + (long) brokers * BROKER_BYTES;
  }

  /**
   * Returns the memory for the producer state of partitions while this number of brokers exists. It
   * is the producers' share, plus the memory of each broker that could still be created.
   */
  public long producerBytesBeside(int brokersNow) {
    return producerBytes + Math.max(0L, brokers - brokersNow) * BROKER_BYTES;
  }

  /** Returns this budget with another bound for brokers. */
  public MemoryBudget withBrokers(int most) {
    return new MemoryBudget(
        connections,
        requestBytes,
        answerBytes,
        producerBytes,
        producers,
        consumers,
        groupBytes,
        partitionReplicas,
        most);
  }

  /** Returns this budget with other bounds for the producer state and the number of producers. */
  public MemoryBudget withProducers(long bytes, int most) {
    return new MemoryBudget(
        connections,
        requestBytes,
        answerBytes,
        bytes,
        most,
        consumers,
        groupBytes,
        partitionReplicas,
        brokers);
  }

  /** Returns this budget with other bounds for consumers and their groups. */
  public MemoryBudget withConsumers(int most, long bytes) {
    return new MemoryBudget(
        connections,
        requestBytes,
        answerBytes,
        producerBytes,
        producers,
        most,
        bytes,
        partitionReplicas,
        brokers);
  }

  /** Returns this budget with another bound for replicas of partitions. */
  public MemoryBudget withPartitionReplicas(int most) {
    return new MemoryBudget(
        connections,
        requestBytes,
        answerBytes,
        producerBytes,
        producers,
        consumers,
        groupBytes,
        most,
        brokers);
  }
}
