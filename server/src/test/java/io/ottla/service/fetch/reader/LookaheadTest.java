package io.ottla.service.fetch.reader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.memory.FairPermits;
import io.ottla.storage.record.StoredRecord;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class LookaheadTest {
  private static final int COUNT = 8 * Lookahead.RECORDS_PER_HELPER;
  private static final List<StoredRecord> RECORDS =
      LongStream.range(0, COUNT)
          .mapToObj(offset -> new StoredRecord(offset, 0, null, null, List.of()))
          .toList();

  private final FairPermits processors = new FairPermits(4);
  private final AtomicInteger evaluations = new AtomicInteger();

  private Lookahead start(int from, Duration timeSlice) {
    var lookahead =
        new Lookahead(
            RECORDS,
            from,
            record -> {
              evaluations.incrementAndGet();
              return record.offset() % 2 == 1;
            });
    lookahead.start(() -> processors.tryAcquire(Duration.ZERO), timeSlice);
    return lookahead;
  }

  @Test
  void helpersEvaluateEachRecordAheadOfTheScanOnce() {
    try (Lookahead lookahead = start(10, Duration.ofDays(1))) {
      await().until(() -> processors.used() == 0);

      assertThat(IntStream.range(10, COUNT).filter(lookahead::hasRuledOut).toArray())
          .containsExactly(IntStream.range(10, COUNT).filter(i -> i % 2 == 1).toArray());
      assertThat(evaluations).hasValue(COUNT - 11);
    }
  }

  @Test
  void helpersStopAfterTheirTimeSlice() {
    try (Lookahead lookahead = start(0, Duration.ZERO)) {
      await().until(() -> processors.used() == 0);

      assertThat(lookahead.hasRuledOut(COUNT - 1)).isFalse();
      assertThat(evaluations).hasValue(0);
    }
  }

  @Test
  void closingReturnsAllProcessors() {
    start(0, Duration.ofDays(1)).close();

    assertThat(processors.used()).isZero();
  }
}
