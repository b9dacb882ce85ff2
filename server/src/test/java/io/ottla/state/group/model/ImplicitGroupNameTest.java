package io.ottla.state.group.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ImplicitGroupNameTest {
  @Test
  void onlyThePrefixFollowedByANumberHasAConsumerId() {
    assertThat(Group.implicitConsumerId("consumer-42")).hasValue(42);
    assertThat(
            List.of("g", "consumer-", "consumer--1", "consumer-1x", "consumer-" + "9".repeat(19)))
        .allMatch(name -> Group.implicitConsumerId(name).isEmpty());
  }
}
