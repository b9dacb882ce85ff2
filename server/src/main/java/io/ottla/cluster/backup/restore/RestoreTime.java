package io.ottla.cluster.backup.restore;

import io.ottla.platform.result.ServiceException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** Validates the time that selects a restore point. Stateless. */
public final class RestoreTime {
  /** How far the clock that a time was read from may be ahead of this one. */
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);

  private RestoreTime() {}

  /**
   * Rejects a time in the future. It usually has the wrong zone offset, and would select the newest
   * restore point, including the change that the restore is meant to undo.
   */
  public static void check(Optional<Instant> at, Instant now) {
    if (at.isPresent() && at.get().isAfter(now.plus(MAX_CLOCK_SKEW))) {
      throw ServiceException.invalid(
          "at",
          "the time %s is in the future, as it is now %s: check its zone offset"
              .formatted(at.get(), now.truncatedTo(ChronoUnit.SECONDS)));
    }
  }
}
