package io.ottla.benchmarks.race;

import java.util.Locale;

/** What takes part in the race: a system together with the client that loads it. */
enum Entrant {
  /** Kafka as it ships: a record is acknowledged once three brokers have it in memory. */
  KAFKA,
  /** Kafka with {@code log.flush.interval.messages=1}, which is the promise that Ottla gives. */
  KAFKA_FSYNC,
  /** Ottla, loaded by Kafka's client. */
  OTTLA,
  /** Ottla, loaded over HTTP by its own client. */
  OTTLA_HTTP;

  boolean isKafka() {
    return this == KAFKA || this == KAFKA_FSYNC;
  }

  /** The name in options and tables. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
