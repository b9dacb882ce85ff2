package io.ottla.benchmarks.race;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ProducerLoadTest {
  /**
   * With warm-up records, the Kafka producer performance tool prints a second, steady-state
   * summary.
   */
  @Test
  void parsesSteadyStateSummary() {
    ProducerLoad.ProduceResult result =
        ProducerLoad.parseResult(
            """
            9000 records sent, 1986.535702 records/sec (0.38 MB/sec), 9.10 ms avg latency,\
             611.00 ms max latency, 5 ms 50th, 65 ms 95th, 118 ms 99th, 400 ms 99.9th.
            4000 steady state records sent, 1998.001998 records/sec (0.50 MB/sec), 1.90 ms avg\
             latency, 24.00 ms max latency, 1 ms 50th, 5 ms 95th, 10 ms 99th, 20 ms 99.9th.
            """);

    assertThat(result.perSecond()).isEqualTo(1998.001998);
    assertThat(result.p50Ms()).isEqualTo(1);
    assertThat(result.p99Ms()).isEqualTo(10);
    assertThat(result.maxMs()).isEqualTo(24);
  }
}
