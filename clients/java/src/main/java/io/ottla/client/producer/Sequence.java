package io.ottla.client.producer;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;

/**
 * A producer UUID and sequence number, by which the server recognizes the retries of one request.
 * It is open until the request is no longer retried. Thread-safe.
 *
 * <p>Invariants: no two requests get the same UUID and number for the same topic. While a sequence
 * is open, its producer issues fewer than {@link #WINDOW} higher ones, so the server still
 * remembers it. Further requests use another producer.
 *
 * <p>The producers belong to the process, so that short-lived clients add no state to the server.
 */
final class Sequence implements AutoCloseable {
  /** How many of a producer's latest sequences the server guarantees to remember. */
  static final int WINDOW = 16;

  /** The producers by topic. Guards itself, its lists and their producers. */
  private static final Map<String, List<Producer>> PRODUCERS = new HashMap<>();

  private final Producer producer;
  private final long number;

  private static final class Producer {
    final String uuid = UUID.randomUUID().toString();
    final SortedSet<Long> openNumbers = new TreeSet<>();
    long nextNumber;

    boolean hasSpace() {
      return openNumbers.isEmpty() || nextNumber - openNumbers.first() < WINDOW;
    }
  }

  private Sequence(Producer producer, long number) {
    this.producer = producer;
    this.number = number;
  }

  /** Opens a sequence for a transaction. */
  static Sequence openForTransaction() {
    return open(""); // not the name of any topic
  }

  /** Opens a sequence for a publish to the topic. */
  static Sequence open(String topic) {
    synchronized (PRODUCERS) {
      List<Producer> producers = PRODUCERS.computeIfAbsent(topic, name -> new ArrayList<>());
      Producer producer = producers.stream().filter(Producer::hasSpace).findFirst().orElse(null);
      if (producer == null) {
        producer = new Producer();
        producers.add(producer);
      }
      producer.openNumbers.add(producer.nextNumber);
      return new Sequence(producer, producer.nextNumber++);
    }
  }

  /** Returns the fields for the request's body. */
  Map<String, Object> fields() {
    return Map.of("producer_uuid", producer.uuid, "sequence", number);
  }

  @Override
  public void close() {
    synchronized (PRODUCERS) {
      producer.openNumbers.remove(number);
    }
  }
}
