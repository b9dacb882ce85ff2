package io.ottla.benchmarks.race;

import io.ottla.testkit.MachineNetwork;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;

/**
 * Measures the time from the failure of a leader's node until another node acknowledges a write to
 * its partition. Each round takes the leader of the next partition, and ends with a full recovery.
 *
 * @param loaded whether a producer sends 1,000 records per second before and during the fault
 */
record FailoverScenario(Fault fault, boolean loaded) implements ComparisonScenario {
  /** What happens to the node. */
  enum Fault {
    /** SIGKILL, after which the kernel closes the node's connections. */
    KILL,
    /** All packets between the node and the other nodes are dropped silently. */
    PARTITION
  }

  @Override
  public boolean appliesTo(Entrant entrant) {
    return entrant.speaksKafka() && entrant.nodes() > 1;
  }

  @Override
  public void run(ComparisonHarness harness) throws IOException, InterruptedException {
    SystemUnderTest system = harness.system();
    String topic = ProducerScenario.ensureTopic(system, SystemUnderTest.BROKERS);
    try (RunningProducer _ =
        loaded ? RunningProducer.start(harness, topic, ProducerLoad.atRate(1_000)) : null) {
      for (int round = 0; round < harness.options().rounds; round++) {
        int partition = round % SystemUnderTest.BROKERS;
        WriteProbe probe = new WriteProbe(system, topic, partition);
        probe.awaitWrites(system.nodes());
        Thread.sleep(Duration.ofSeconds(harness.options().seconds));
        harness.save(failOver(system, probe, system.topics().leaderHosts(topic).get(partition)));
        system.awaitReady();
        system.topics().awaitInSync(topic);
      }
    }
  }

  private Map<Metric, Double> failOver(SystemUnderTest system, WriteProbe probe, String leaderHost)
      throws IOException, InterruptedException {
    MachineNetwork network = system.network();
    int leader =
        system.nodes().stream()
            .filter(node -> network.address(node).equals(leaderHost))
            .findAny()
            .orElseThrow();
    try {
      switch (fault) {
        case KILL -> system.kill(leader);
        case PARTITION -> network.isolate(leader);
      }
      return probe.awaitWrites(system.nodes().stream().filter(node -> node != leader).toList());
    } finally {
      switch (fault) {
        case KILL -> system.launch();
        case PARTITION -> network.heal();
      }
    }
  }
}
