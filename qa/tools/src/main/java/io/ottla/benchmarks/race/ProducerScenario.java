package io.ottla.benchmarks.race;

import io.ottla.benchmarks.race.ComparisonHarness.Protocol;
import io.ottla.benchmarks.race.ProducerLoad.Client;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;

/**
 * Measures one producer, and what it costs the servers. The producer runs without a pause through
 * the warm-up and all rounds.
 *
 * @param firstMinute whether to measure one minute without warm-up instead of the rounds
 */
record ProducerScenario(ProducerLoad load, int partitions, boolean firstMinute)
    implements ComparisonScenario {
  ProducerScenario(ProducerLoad load, int partitions) {
    this(load, partitions, false);
  }

  ProducerScenario duringFirstMinute() {
    return new ProducerScenario(load, partitions, true);
  }

  /** Returns the topic that scenarios with this partition count share, creating it on first use. */
  static String ensureTopic(SystemUnderTest system, int partitions)
      throws IOException, InterruptedException {
    String topic = "records-" + partitions;
    system.ensureTopic(topic, partitions);
    return topic;
  }

  @Override
  public boolean appliesTo(Entrant entrant) {
    if (!entrant.speaksKafka()) {
      // These systems use their own clients, and have neither partitions nor compression.
      return load.client() == Client.KAFKA
          && partitions == SystemUnderTest.BROKERS
          && load.valueBytes() != ProducerLoad.JSON_LINES;
    }
    return load.client() != Client.OTTLA || entrant.isOttla();
  }

  @Override
  public void run(ComparisonHarness harness) throws IOException, InterruptedException {
    SystemUnderTest system = harness.system();
    String topic = ensureTopic(system, partitions);
    double bytesBefore = system.device().bytesWritten();
    long recordsBefore = system.recordCount(topic);
    RunningProducer producer = RunningProducer.start(harness, topic, load);
    try (producer) {
      if (firstMinute) {
        harness.save(
            producer.measure(system, Duration.ofSeconds(harness.options().firstMinuteSeconds)));
      } else {
        Protocol protocol = load.client() == Client.OTTLA ? Protocol.HTTP : Protocol.KAFKA;
        harness.warmUpAndMeasure(protocol, duration -> producer.measure(system, duration));
      }
    }
    double bytes = system.device().bytesWritten() - bytesBefore;
    // Transaction markers have offsets too, so there may be more offsets than records.
    long stored = system.recordCount(topic) - recordsBefore;
    if (stored < producer.acknowledged()) {
      throw new IOException(
          producer.acknowledged() + " records were acknowledged, but only " + stored + " stored");
    }
    double leaderNodes = system.leaderNodeCount(topic);
    harness.save(
        Map.of(
            Metric.DEVICE_PER_RECORD,
            bytes / producer.acknowledged(),
            Metric.LEADER_NODES,
            leaderNodes));
  }
}
