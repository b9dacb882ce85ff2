package io.ottla.kafka.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.result.ErrorCode;
import java.util.EnumSet;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class ErrorCodesTest {
  @Test
  void onlyCodesOfTheHttpApiHaveNoKafkaError() {
    assertThat(ErrorCode.values())
        .filteredOn(code -> ErrorCodes.of(code) == Errors.UNKNOWN_SERVER_ERROR)
        .containsExactlyElementsOf(EnumSet.range(ErrorCode.BAD_REQUEST, ErrorCode.INTERNAL_ERROR));
  }
}
