package io.ottla.platform.result;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ServiceErrorTest {
  @Test
  void aFactReplacesAnEarlierOneOfItsType() {
    ServiceError refusal = ServiceError.invalid("topic", "x").atIndex(1).inField("topics");

    assertThat(refusal.facts())
        .containsExactly(new ErrorDetail.Index(1), new ErrorDetail.Field("topics"));
  }
}
