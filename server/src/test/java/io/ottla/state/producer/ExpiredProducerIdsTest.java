package io.ottla.state.producer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ExpiredProducerIdsTest {
  /** Every second producer has written to another group, so no two ids are adjacent. */
  @Test
  void httpProducersTakeBoundedMemoryAndNeverFenceOthers() {
    var expired = new ExpiredProducerIds();

    for (long id = 10; id <= 20_000; id += 2) {
      expired.addHttp(List.of(id));
    }
    expired.addHttp(List.of(2L));

    assertThat(expired.http().heapBytes()).isLessThan(150_000);
    assertThat(List.of(2L, 19_000L, 20_000L)).allMatch(expired.http()::contains);
    assertThat(List.of(1L, 11L, 19_999L)).noneMatch(expired.http()::contains);
  }
}
