package io.ottla.broker.answer;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RefusalTest {
  @Test
  void aFactReplacesAnEarlierOneOfItsType() {
    Refusal refusal = Refusal.invalid("topic", "x").atIndex(1).inField("topics");

    assertThat(refusal.facts()).containsExactly(new Fact.Index(1), new Fact.Field("topics"));
  }
}
