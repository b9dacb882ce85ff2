package io.ottla.benchmarks.race;

/** A measured quantity. Resource usage is the total of the server processes unless stated. */
enum Metric {
  RATE("records/s"),
  JOINED_RATE("records/s once joined"),
  P50("median latency, ms"),
  P99("p99 latency, ms"),
  CPU("CPU, % of a core"),
  COMPILER_CPU("of which the JIT compiler"),
  CPU_PER_RECORD("CPU per record, µs"),
  CPU_PER_RECORD_WITHOUT_COMPILER("CPU per record without JIT, µs"),
  PROPOSALS("proposals per record"),
  CALLS("calls between nodes per record"),
  SWITCHES("context switches/s"),
  MEMORY("resident memory, MiB"),
  DEVICE_PER_RECORD("bytes written per record"),
  DEVICE_PER_SECOND("bytes written per second"),
  CLIENT_CPU("load generator CPU, % of a core"),
  LEADER_NODES("nodes that lead a partition"),
  ROUND_TRIP("round trip between nodes, ms"),
  RELAY_CPU("delay relay CPU, % of a core"),
  FIRST_WRITE("time from the start until a write, ms"),
  CREATION("time to create and write, s"),
  RECOVERY("time to restart and write, s"),
  KAFKA_OUTAGE("time until a Kafka write, ms"),
  HTTP_OUTAGE("time until an HTTP write, ms"),
  AGE("age of the servers, s");

  private final String title;

  Metric(String title) {
    this.title = title;
  }

  /** Returns the name and unit used in tables and charts. */
  String title() {
    return title;
  }

  boolean isHigherBetter() {
    return this == RATE || this == JOINED_RATE;
  }
}
