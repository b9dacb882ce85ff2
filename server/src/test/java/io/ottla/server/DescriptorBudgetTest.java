package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DescriptorBudgetTest {
  @ParameterizedTest
  @ValueSource(ints = {192, 256, 300, 1_024, 4_096, 65_536, 1_048_576, Integer.MAX_VALUE})
  void budgetNeverExceedsDescriptorLimit(int limit) throws IOException {
    DescriptorBudget budget = DescriptorBudget.of(limit, 20_000, 16);

    long brokers = Math.min(16, Math.max(1, budget.groupReplicas() / 4));
    long allocated =
        budget.connections()
            + budget.kafkaConnections()
            + brokers * budget.filesPerBroker()
            + 4L * budget.groupReplicas();
    assertThat(allocated + 60).isLessThanOrEqualTo(limit);
    assertThat(budget.connections()).isBetween(20, 20_000);
    assertThat(budget.kafkaConnections()).isBetween(10, 20_000);
    assertThat(budget.filesPerBroker()).isBetween(4, 1_000);
    assertThat(budget.groupReplicas()).isGreaterThanOrEqualTo(12);
  }

  @Test
  void typicalLimitAllowsConfiguredConnections() throws IOException {
    assertThat(DescriptorBudget.of(65_536, 20_000, 16))
        .isEqualTo(new DescriptorBudget(20_000, 12_264, 1_000, 4_096));
  }

  @Test
  void rejectsTooLowLimitAndSuggestsUlimit() {
    assertThatThrownBy(() -> DescriptorBudget.of(191, 20_000, 16))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("191")
        .hasMessageContaining("ulimit -n");
  }
}
