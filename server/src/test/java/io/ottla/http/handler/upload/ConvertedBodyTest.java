package io.ottla.http.handler.upload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.http.file.CsvRecords;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import java.io.ByteArrayInputStream;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ConvertedBodyTest {
  @Test
  void aRecordThatCanNeverFitBesideTheRequestsOtherBuffersIsTooLarge() {
    var pool = new MemoryPool(16 << 20);
    assertThat(pool.tryReserve(300 * 1024)).isTrue();

    try (var memory = new MemoryReservation(pool)) {
      assertThatThrownBy(
              () -> {
                for (long bytes = 0; bytes < 8 << 20; bytes += 8192) {
                  ConvertedBody.reserve(memory, pool, bytes);
                }
              })
          .isInstanceOfSatisfying(
              ServiceException.class,
              e -> assertThat(e.code()).isEqualTo(ErrorCode.RECORD_TOO_LARGE));
    }
  }

  @Test
  void aRecordWithinTheDefaultLimitFitsTheSmallestPoolAndLeavesRoomForItsLine() {
    var pool = new MemoryPool(6 << 20);

    try (var memory = new MemoryReservation(pool)) {
      ConvertedBody.reserve(memory, pool, 1 << 20);

      assertThat(pool.tryReserve(3 << 20)).isTrue();
    }
  }

  @Test
  void whatTheNamesAddToTheRowsIsCharged() {
    byte[] csv = ("n".repeat(256) + "\n" + "1\n".repeat(100)).getBytes(UTF_8);
    var records =
        new CsvRecords(
            new ByteArrayInputStream(csv), _ -> {}, CsvRecords.Options.parse(null, ""), Map.of());
    var charged = new AtomicLong();
    var body = new ConvertedBody(records, (_, _) -> false, charged::addAndGet);

    long jsonBytes = 0;
    byte[] line = new byte[1024];
    for (int row = 0; row < 100; row++) {
      jsonBytes += body.read(line, 0, line.length) - 1;
    }

    assertThat(csv.length + charged.get()).isEqualTo(jsonBytes);
  }
}
