package io.ottla.benchmarks.race;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Measures servers that have at least one topic, and no clients. */
record IdleScenario() implements ComparisonScenario {
  @Override
  public boolean appliesTo(Entrant entrant) {
    return true;
  }

  @Override
  public void run(ComparisonHarness harness) throws IOException, InterruptedException {
    SystemUnderTest system = harness.system();
    ProducerScenario.ensureTopic(system, SystemUnderTest.BROKERS);
    // Lets the work caused by the previous load finish.
    Thread.sleep(harness.settleTime().multipliedBy(2));
    double bytesBefore = system.device().bytesWritten();
    long startNanos = System.nanoTime();
    // The rounds are saved afterwards, because saving them writes to the same device.
    List<Map<Metric, Double>> rounds = new ArrayList<>();
    while (rounds.size() < harness.options().rounds) {
      ResourceUsage before = system.usage();
      Thread.sleep(Duration.ofSeconds(harness.options().seconds));
      rounds.add(system.usage().since(before, 0));
    }
    double bytes = system.device().bytesWritten() - bytesBefore;
    harness.save(Map.of(Metric.DEVICE_PER_SECOND, bytes * 1e9 / (System.nanoTime() - startNanos)));
    for (Map<Metric, Double> round : rounds) {
      harness.save(round);
    }
  }
}
