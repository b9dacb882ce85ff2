package io.ottla.benchmarks.race;

import java.io.IOException;
import java.util.Map;

/** Stops three nodes gracefully, and measures the time from their start until a write succeeds. */
record RestartScenario() implements ComparisonScenario {
  @Override
  public boolean appliesTo(Entrant entrant) {
    return entrant.speaksKafka() && entrant.nodes() > 1;
  }

  @Override
  public void run(ComparisonHarness harness) throws IOException, InterruptedException {
    SystemUnderTest system = harness.system();
    String topic = ProducerScenario.ensureTopic(system, SystemUnderTest.BROKERS);
    harness.measure(_ -> {
      system.stop();
      system.launch();
      Map<Metric, Double> metrics = new WriteProbe(system, topic, 0).awaitWrites(system.nodes());
      system.awaitReady();
      system.topics().awaitInSync(topic);
      return metrics;
    });
  }
}
