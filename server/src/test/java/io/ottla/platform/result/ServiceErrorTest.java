package io.ottla.platform.result;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ServiceErrorTest {
  @Test
  void detailReplacesEarlierDetailOfSameType() {
    ServiceError error = ServiceError.invalid("topic", "x").atIndex(1).inField("topics");

    assertThat(error.attributes())
        .containsExactly(new ErrorDetail.Index(1), new ErrorDetail.Field("topics"));
  }
}
