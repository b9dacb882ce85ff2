package io.ottla.client.wire;

import io.ottla.client.Internal;
import io.ottla.client.OttlaException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.function.Consumer;

/**
 * The failed attempts of one call. Logs the first failure and each change of its cause, and
 * computes the waits; see {@code docs/internals/retries.md}. Not thread-safe.
 */
@Internal
public final class Retries {
  /** The default deadline of a call. */
  public static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(2);

  /** The deadline of the calls of a running worker or consumer. */
  public static final Duration NO_TIMEOUT = ChronoUnit.FOREVER.getDuration();

  /** The time that the last requests of a stopped worker or consumer share. */
  public static final Duration STOP_TIMEOUT = Duration.ofSeconds(8);

  private final Backoff backoff;
  private final Consumer<String> warnings;
  private int failures;
  private String lastCause = "";

  public Retries(Backoff backoff, Consumer<String> warnings) {
    this.backoff = backoff;
    this.warnings = warnings;
  }

  /** Records a failure that will be retried, and returns how long to wait before that. */
  public long onFailure(OttlaException failure) {
    String cause = failure.status() + " " + failure.code();
    if (!cause.equals(lastCause)) {
      lastCause = cause;
      warnings.accept("Retrying: " + failure.getMessage() + " (" + failure.code() + ")");
    }
    return backoff.delayNanos(++failures, failure);
  }
}
