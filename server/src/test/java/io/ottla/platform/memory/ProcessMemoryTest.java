package io.ottla.platform.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.server.TestHeaps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProcessMemoryTest {
  private static final long DEFAULT_HEAP_BYTES = 512L << 20;
  private static final long DEFAULT_MEMORY_BYTES = 1280L << 20;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "docker/compose.yaml",
        "docker/three-nodes.yaml",
        "kubernetes/one-node.yaml",
        "kubernetes/three-nodes.yaml"
      })
  void exampleContainersAreLimitedToTheDefaultMemory(String file) throws IOException {
    String text = Files.readString(Path.of("../distribution", file));

    assertThat(Pattern.compile("(?:mem_limit|memory): (\\d+)[mM]").matcher(text).results())
        .extracting(limit -> Long.parseLong(limit.group(1)) << 20)
        .containsOnly(DEFAULT_MEMORY_BYTES);
  }

  @Test
  void machineWithLessThanTheSettingGetsAWarning() {
    assertThat(ProcessMemory.machineWarning(DEFAULT_HEAP_BYTES, DEFAULT_MEMORY_BYTES)).isEmpty();
    assertThat(ProcessMemory.machineWarning(DEFAULT_HEAP_BYTES, DEFAULT_MEMORY_BYTES - (3 << 20)))
        .get()
        .asString()
        .contains("neededBytes=" + DEFAULT_MEMORY_BYTES);
  }

  @Test
  void heapThatTheJvmHasRoundedUpGetsNoWarning() {
    assertThat(ProcessMemory.machineWarning(134L << 20, 400L << 20)).isEmpty();
    assertThat(ProcessMemory.machineWarning(342L << 20, 1024L << 20)).isEmpty();
    assertThat(ProcessMemory.machineWarning(134L << 20, 384L << 20)).isPresent();
  }

  @Test
  void heapThatTakesAllOfTheMemoryGetsAWarning() {
    assertThat(ProcessMemory.settingWarning(DEFAULT_HEAP_BYTES, DEFAULT_MEMORY_BYTES)).isEmpty();
    assertThat(ProcessMemory.settingWarning(DEFAULT_MEMORY_BYTES, DEFAULT_MEMORY_BYTES))
        .get()
        .asString()
        .contains("expectedHeapBytes=" + DEFAULT_HEAP_BYTES);
  }

  @Test
  void memoryThatIsNamedForBrokersHostsThem() {
    for (int brokers = 4; brokers < 200; brokers++) {
      long heapBytes = TestHeaps.heapBytes(ProcessMemory.mibForBrokers(brokers));
      assertThat(MemoryBudget.ofHeap(heapBytes).maxBrokers()).isGreaterThanOrEqualTo(brokers);
    }
  }
}
