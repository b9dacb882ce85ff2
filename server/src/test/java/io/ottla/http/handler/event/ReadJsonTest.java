package io.ottla.http.handler.event;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.service.fetch.reader.ReadLimits;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ReadJsonTest {
  @Test
  void cursorsTakeThePlaceOfSomeEventsIfThoseHaveUsedAllMemory() {
    var exhausted = new MemoryReservation(new MemoryPool(1));
    var limits = new ReadLimits(100_000, 1 << 20, Duration.ZERO, exhausted);

    assertThat(ReadJson.reserveCursors(10_000, 64, limits)).isEqualTo(8000);
    assertThat(ReadJson.reserveCursors(2, 10_000, limits)).isEqualTo(1);
  }
}
