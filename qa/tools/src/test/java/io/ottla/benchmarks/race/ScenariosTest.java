package io.ottla.benchmarks.race;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ScenariosTest {
  private static List<String> schedule(Entrant entrant, String... names) {
    return new Scenarios()
        .select(List.of(names), List.of(entrant)).entrySet().stream()
            .filter(scenario -> scenario.getValue().appliesTo(entrant))
            .map(Map.Entry::getKey)
            .toList();
  }

  @Test
  void ottlaGetsNoMoreWarmUpThanKafka() {
    List<String> kafka = schedule(Entrant.KAFKA, "standard");

    assertThat(schedule(Entrant.KAFKA_FSYNC, "standard")).isEqualTo(kafka);
    assertThat(schedule(Entrant.OTTLA, "standard").subList(0, kafka.size())).isEqualTo(kafka);
  }

  @Test
  void systemsWithoutKafkasProtocolRunTheSameJobsAndProducerLoads() {
    for (Entrant entrant : List.of(Entrant.POSTGRES, Entrant.RABBITMQ, Entrant.NATS)) {
      assertThat(schedule(entrant, "first-write", "jobs"))
          .isEqualTo(schedule(Entrant.OTTLA, "first-write", "jobs"));
      assertThat(schedule(entrant, "standard")).isEqualTo(schedule(Entrant.KAFKA, "standard"));
    }
    assertThatThrownBy(() -> schedule(Entrant.NATS, "failover"))
        .hasMessage("failover does not apply to [nats]");
    assertThatThrownBy(() -> schedule(Entrant.NATS, "first-minute", "jobs"))
        .hasMessage("jobs must come first");
  }

  @Test
  void selectionThatCannotBeMeasuredIsRejected() {
    assertThatThrownBy(() -> schedule(Entrant.OTTLA, "idel"))
        .hasMessageStartingWith("unknown scenario idel");
    assertThatThrownBy(() -> schedule(Entrant.OTTLA, "idle", "first-minute"))
        .hasMessage("first-minute must come first");
    assertThatThrownBy(() -> schedule(Entrant.OTTLA, "standard", "idle"))
        .hasMessage("idle is selected twice");
    assertThatThrownBy(() -> schedule(Entrant.KAFKA, "http"))
        .hasMessage("http does not apply to [kafka]");
  }

  @Test
  void delayedScenarioFailsIfOnePingEscapesTheDelay() throws IOException {
    assertThat(DelayedScenario.meanRoundTripMs("rtt min/avg/max/mdev = 2.05/2.25/3.1/0.2 ms"))
        .isEqualTo(2.25);
    assertThatThrownBy(
            () -> DelayedScenario.meanRoundTripMs("rtt min/avg/max/mdev = 0.05/2.25/3.1/0.2 ms"))
        .hasMessageStartingWith("the delay was not in effect");
  }
}
