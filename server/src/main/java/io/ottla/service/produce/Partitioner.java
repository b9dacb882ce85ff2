package io.ottla.service.produce;

import io.ottla.cluster.serving.append.Event;
import io.ottla.state.metadata.Topic;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Chooses partitions for events that do not specify one. Keys are hashed as in the Kafka Java
 * client, and events without a key are distributed round-robin. Thread-safe.
 */
public final class Partitioner {
  private static final int SEED = 0x9747b28c;
  private static final int M = 0x5bd1e995;
  private static final int R = 24;

  /**
   * Maximum number of round-robin counters. At this limit all counters are discarded, which bounds
   * the memory retained for deleted topics.
   */
  static final int MAX_TOPICS = 100_000;

  /** The next round-robin partition, by topic id. */
  private final ConcurrentHashMap<UUID, AtomicInteger> roundRobinCounters =
      new ConcurrentHashMap<>();

  /**
   * Returns the event's explicit partition if it has one, or else the partition of its key. An
   * event without a key is partitioned by its id or by the producer sequence, so that a retry goes
   * to the same partition. Without either, it is assigned round-robin.
   *
   * @param line the zero-based index of the event in its request or stream
   */
  int partition(Topic topic, Event event, Optional<ProducerSequence> producer, long line) {
    return partition(topic.id(), topic.partitions(), event, producer, line);
  }

  /** Returns the partition that the event has when the topic has the given partition count. */
  int partition(
      UUID topicId,
      int partitionCount,
      Event event,
      Optional<ProducerSequence> producer,
      long line) {
    if (event.partition() != null) {
      return event.partition();
    }
    if (event.key() == null && event.id() != null) {
      return partitionForKey(
          ByteBuffer.wrap(event.id().getBytes(StandardCharsets.UTF_8)), partitionCount);
    }
    return event.key() == null && producer.isPresent()
        ? Math.floorMod(firstPosition(producer.get()) + line, partitionCount)
        : partition(topicId, event.key(), partitionCount);
  }

  /**
   * Returns the round-robin position of a request's first event. That of an unregistered producer
   * is a hash, because many of them send only one request, and would all use the same partition.
   */
  private static long firstPosition(ProducerSequence producer) {
    if (producer.isRegistered()) {
      return producer.sequence();
    }
    ByteBuffer request = ByteBuffer.allocate(2 * Long.BYTES);
    return murmur2(request.putLong(producer.producerId()).putLong(producer.sequence()).flip());
  }

  /**
   * Returns the partition of a key, or the topic's next round-robin partition if there is no key.
   *
   * @param key null if the event has none; an empty key is hashed like any other
   * @param partitionCount the topic's partition count, at least 1
   */
  public int partition(UUID topicId, @Nullable ByteBuffer key, int partitionCount) {
    if (key != null) {
      return partitionForKey(key, partitionCount);
    }
    AtomicInteger counter = roundRobinCounters.get(topicId);
    if (counter == null) {
      if (roundRobinCounters.size() >= MAX_TOPICS) {
        roundRobinCounters.clear();
      }
      counter = roundRobinCounters.computeIfAbsent(topicId, _ -> new AtomicInteger());
    }
    return nextRoundRobin(counter, partitionCount);
  }

  /**
   * Returns the next partition in round-robin order. The counter wraps after the last partition, so
   * every partition gets one event before any gets a second.
   */
  private static int nextRoundRobin(AtomicInteger counter, int partitionCount) {
    while (true) {
      int current = counter.get();
      int partition = current >= partitionCount ? 0 : current;
      if (counter.compareAndSet(current, partition + 1)) {
        return partition;
      }
    }
  }

  /** Returns the partition of a key: {@code (murmur2(key) & 0x7fffffff) mod partitions}. */
  public static int partitionForKey(ByteBuffer key, int partitionCount) {
    return (murmur2(key) & 0x7fffffff) % partitionCount;
  }

  /**
   * Computes Austin Appleby's 32-bit MurmurHash2, little-endian, with the seed used by Kafka
   * clients. Does not change the buffer's position.
   */
  public static int murmur2(ByteBuffer key) {
    int length = key.remaining();
    int position = key.position();
    int hash = SEED ^ length;
    for (int end = position + (length & ~3); position < end; position += 4) {
      int k =
          (key.get(position) & 0xff)
              | (key.get(position + 1) & 0xff) << 8
              | (key.get(position + 2) & 0xff) << 16
              | key.get(position + 3) << 24;
      k *= M;
      k ^= k >>> R;
      k *= M;
      hash *= M;
      hash ^= k;
    }
    int tail = length & 3;
    if (tail >= 3) {
      hash ^= (key.get(position + 2) & 0xff) << 16;
    }
    if (tail >= 2) {
      hash ^= (key.get(position + 1) & 0xff) << 8;
    }
    if (tail >= 1) {
      hash ^= key.get(position) & 0xff;
      hash *= M;
    }
    hash ^= hash >>> 13;
    hash *= M;
    hash ^= hash >>> 15;
    return hash;
  }
}
