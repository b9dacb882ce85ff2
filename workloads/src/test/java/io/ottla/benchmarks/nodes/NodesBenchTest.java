package io.ottla.benchmarks.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.benchmarks.nodes.ScalingResults.Measurement;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class NodesBenchTest {
  private final ScalingResults scores = new ScalingResults();

  @BeforeEach
  void addThreeNodeBaseline() {
    scores.add(new Measurement(3, "http", 1, 40, 3_000, 1));
    scores.add(new Measurement(3, "kafka", 1, 7, 7, 1));
  }

  @Test
  void comparesMediansOfSameProtocol() {
    scores.add(new Measurement(9, "http", 1, 90, 100, 1));
    scores.add(new Measurement(9, "http", 1, 9, 7_000, 1));
    scores.add(new Measurement(9, "http", 1, 10, 6_750, 1));

    assertThat(scores.cpuRatio(9, 3, "http")).isEqualTo(0.25);
    assertThat(scores.scalingEfficiency(9, 3, "http")).isEqualTo(0.75);
  }

  @Test
  void roundBelowTargetRateIsExcludedFromCpuRatio() {
    scores.add(new Measurement(9, "http", 0.89, 10, 9_000, 1));

    assertThat(scores.cpuRatio(9, 3, "http")).isNaN();
    assertThat(scores.scalingEfficiency(9, 3, "http")).isEqualTo(1);
  }

  @Test
  void rarelyThrottledRoundIsExcludedFromScalingEfficiency() {
    scores.add(new Measurement(9, "http", 1, 10, 9_000, 0.89));

    assertThat(scores.cpuRatio(9, 3, "http")).isEqualTo(0.25);
    assertThat(scores.scalingEfficiency(9, 3, "http")).isNaN();
  }

  @ParameterizedTest
  @ValueSource(strings = {"--rounds=0", "--seconds=-1", "--nodes=3,0", "--rate=9999999999"})
  void rejectsOutOfRangeCount(String option) {
    assertThatThrownBy(() -> new CommandLine(new NodesBench()).parseArgs(option))
        .hasMessageContainingAll(option.substring(0, option.indexOf('=')), "not an integer from 1");
  }
}
