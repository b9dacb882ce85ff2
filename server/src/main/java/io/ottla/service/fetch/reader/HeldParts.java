package io.ottla.service.fetch.reader;

import io.ottla.platform.memory.FairPermits;
import io.ottla.platform.memory.HeldBatches;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * Limits the requests that keep a part of a batch while they wait, for example for a processor to
 * evaluate a filter, and have no reservation for it. Thread-safe.
 */
public final class HeldParts {
  private static final FairPermits PERMITS = new FairPermits(HeldBatches.JOB_READS.permits());
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private HeldParts() {}

  /**
   * Runs a read that holds one part at a time, or throws {@code OVERLOADED} if it cannot start
   * within 30 seconds. Not reentrant.
   */
  public static <T> T call(Supplier<T> read) {
    try (var permit = PERMITS.tryAcquire(TIMEOUT).orElse(null)) {
      if (permit == null) {
        throw ServiceError.of(ErrorCode.OVERLOADED, "too many requests are examining events")
            .retrySoon()
            .exception();
      }
      return read.get();
    }
  }
}
