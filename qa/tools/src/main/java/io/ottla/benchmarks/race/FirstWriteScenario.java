package io.ottla.benchmarks.race;

import java.io.IOException;
import java.util.Map;

/**
 * Measures the time from launching the first process on an empty directory until a topic exists on
 * three nodes and a record is acknowledged. It excludes formatting the directory beforehand, which
 * Kafka and PostgreSQL need.
 */
record FirstWriteScenario() implements ComparisonScenario {
  @Override
  public boolean appliesTo(Entrant entrant) {
    return true;
  }

  @Override
  public void run(ComparisonHarness harness) throws IOException, InterruptedException {
    String topic = ProducerScenario.ensureTopic(harness.system(), SystemUnderTest.BROKERS);
    try (RunningProducer producer =
        RunningProducer.start(harness, topic, ProducerLoad.atRate(100))) {
      while (producer.acknowledged() == 0) {
        Thread.sleep(10);
      }
      harness.save(Map.of(Metric.FIRST_WRITE, (double) harness.system().age().toMillis()));
    }
  }
}
