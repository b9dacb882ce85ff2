package io.ottla.service.produce;

import io.ottla.cluster.append.Event;
import io.ottla.state.metadata.Topic;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Chooses partitions for events that do not name one. The key decides, as in Kafka's Java client.
 * Events without a key go to the partitions in turn. Thread-safe.
 */
public final class Partitioner {
  private static final int SEED = 0x9747b28c;
  private static final int M = 0x5bd1e995;
  private static final int R = 24;

  /**
   * The most topics whose turns are remembered. Beyond it, all topics begin again with their first
   * partition. So deleted topics take a bounded part of the memory.
   */
  static final int MOST_TOPICS = 100_000;

  /** The number of turns taken in the current cycle, per topic. */
  private final ConcurrentHashMap<UUID, AtomicInteger> turns = new ConcurrentHashMap<>();

  /**
   * Returns the partition for an event of a request. This is the partition that the event names, or
   * else the partition of its key. An event without a key goes to the next partition in turn. If
   * the request may be sent again, the event's id or the request's sequence decides instead, so
   * that a retry finds the same partition.
   *
   * @param line the event's number in its request or stream, from 0
   */
  int partition(Topic topic, Event event, Optional<ProducerSequence> producer, long line) {
    if (event.partition() != null) {
      return event.partition();
    }
    if (event.key() == null && event.id() != null) {
      return ofKey(StandardCharsets.UTF_8.encode(event.id()), topic.partitions());
    }
    return event.key() == null && producer.isPresent()
        ? (int) Math.floorMod(producer.get().sequence() + line, (long) topic.partitions())
        : partition(topic.id(), event.key(), topic.partitions());
  }

  /**
   * Returns the partition for an event.
   *
   * @param key null if the event has none; an empty key counts as a key
   * @param partitions the number of the topic's partitions, at least 1
   */
  public int partition(UUID topicId, @Nullable ByteBuffer key, int partitions) {
    if (key != null) {
      return ofKey(key, partitions);
    }
    AtomicInteger turn = turns.get(topicId);
    if (turn == null) {
      if (turns.size() >= MOST_TOPICS) {
        turns.clear();
      }
      turn = turns.computeIfAbsent(topicId, _ -> new AtomicInteger());
    }
    return nextTurn(turn, partitions);
  }

  /**
   * Returns the next partition in turn. The count restarts after the last partition, so every
   * partition gets one event before any gets its second.
   */
  private static int nextTurn(AtomicInteger turn, int partitions) {
    while (true) {
      int now = turn.get();
      int mine = now >= partitions ? 0 : now;
      if (turn.compareAndSet(now, mine + 1)) {
        return mine;
      }
    }
  }

  /** Returns the partition of a key: {@code (murmur2(key) & 0x7fffffff) mod partitions}. */
  public static int ofKey(ByteBuffer key, int partitions) {
    return (murmur2(key) & 0x7fffffff) % partitions;
  }

  /**
   * Computes Austin Appleby's MurmurHash2: 32 bits, little-endian, with the seed that Kafka's
   * clients use. The buffer's position does not change.
   */
  public static int murmur2(ByteBuffer key) {
    int length = key.remaining();
    int at = key.position();
    int hash = SEED ^ length;
    for (int end = at + (length & ~3); at < end; at += 4) {
      int k =
          (key.get(at) & 0xff)
              | (key.get(at + 1) & 0xff) << 8
              | (key.get(at + 2) & 0xff) << 16
              | key.get(at + 3) << 24;
      k *= M;
      k ^= k >>> R;
      k *= M;
      hash *= M;
      hash ^= k;
    }
    int tail = length & 3;
    if (tail >= 3) {
      hash ^= (key.get(at + 2) & 0xff) << 16;
    }
    if (tail >= 2) {
      hash ^= (key.get(at + 1) & 0xff) << 8;
    }
    if (tail >= 1) {
      hash ^= key.get(at) & 0xff;
      hash *= M;
    }
    hash ^= hash >>> 13;
    hash *= M;
    hash ^= hash >>> 15;
    return hash;
  }
}
