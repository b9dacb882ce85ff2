package io.ottla.benchmarks.race;

import java.util.Locale;

/** A setup to be compared: a system under test and the client that generates its load. */
enum BenchSetup {
  /**
   * Kafka with default durability: a record is acknowledged once three brokers have it in memory.
   */
  KAFKA,
  /** Kafka with {@code log.flush.interval.messages=1}, to match Ottla's durability guarantee. */
  KAFKA_FSYNC,
  /** Ottla with the Kafka client. */
  OTTLA,
  /** Ottla with its own HTTP client. */
  OTTLA_HTTP;

  boolean isKafka() {
    return this == KAFKA || this == KAFKA_FSYNC;
  }

  /** Returns the name used in command-line options and result tables. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
