package io.ottla.benchmarks.race;

import java.util.List;
import java.util.Locale;

/**
 * A system that is measured. Ottla runs between the two Kafka clusters that it is compared with.
 */
enum Entrant {
  /** Three Kafka brokers, which acknowledge a record once all of them have it in memory. */
  KAFKA("Kafka"),
  /** Three Ottla nodes. */
  OTTLA("Ottla"),
  /** Three Kafka brokers with {@code log.flush.interval.messages=1}. */
  KAFKA_FSYNC("Kafka with fsync"),
  /** One Ottla process that contains three brokers. */
  OTTLA_SINGLE("Ottla, one process"),
  /** Three Ottla nodes with the smallest {@code memory}. */
  OTTLA_SMALL("Ottla, small profile"),
  /** A primary and two standbys, of which one must fsync each commit. */
  POSTGRES("PostgreSQL"),
  /** Three nodes with quorum queues and publisher confirms. */
  RABBITMQ("RabbitMQ"),
  /** Three JetStream servers with {@code sync_interval: always}. */
  NATS("NATS with fsync");

  private final String title;

  Entrant(String title) {
    this.title = title;
  }

  /** Returns the name used in tables and charts. */
  String title() {
    return title;
  }

  boolean isKafka() {
    return this == KAFKA || this == KAFKA_FSYNC;
  }

  boolean isOttla() {
    return this == OTTLA || this == OTTLA_SINGLE || this == OTTLA_SMALL;
  }

  boolean speaksKafka() {
    return isKafka() || isOttla();
  }

  /** Returns the command that prints the version of an installed server; empty for the others. */
  List<String> versionCommand() {
    return switch (this) {
      case POSTGRES -> List.of("postgres", "--version");
      case RABBITMQ -> List.of("rabbitmqctl", "version");
      case NATS -> List.of("nats-server", "--version");
      case KAFKA, KAFKA_FSYNC, OTTLA, OTTLA_SINGLE, OTTLA_SMALL -> List.of();
    };
  }

  int nodes() {
    return this == OTTLA_SINGLE ? 1 : SystemUnderTest.BROKERS;
  }

  /** Returns the name used on the command line. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
