package io.ottla.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class OttlaExceptionTest {
  @Test
  void onlyAnExplicitFalseRulesOutAnAppend() {
    assertThat(OttlaException.of(503, Map.of("may_be_appended", false)).mayBeAppended()).isFalse();
    assertThat(OttlaException.of(503, Map.of("may_be_appended", true)).mayBeAppended()).isTrue();
    assertThat(OttlaException.of(503, Map.of("may_be_appended", "no")).mayBeAppended()).isTrue();
    assertThat(OttlaException.of(502, Map.of()).mayBeAppended()).isTrue();
  }
}
