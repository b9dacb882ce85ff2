package io.ottla.security.tls;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns from 30 days before a certificate expires. Any thread may call {@link #describe}, but only
 * one {@link #logDaily}.
 */
public final class ExpiryWarning {
  private static final Logger LOG = LoggerFactory.getLogger(ExpiryWarning.class);
  private static final Duration THRESHOLD = Duration.ofDays(30);
  private static final Duration LOG_INTERVAL = Duration.ofDays(1);

  private final String name;
  private Instant lastLoggedAt = Instant.EPOCH;

  /**
   * Creates a warning.
   *
   * @param name the subject of its sentence, such as "the peer certificate"
   */
  public ExpiryWarning(String name) {
    this.name = name;
  }

  /** Returns the warning, or empty if it is too early for one. */
  public Optional<String> describe(Instant expiresAt, Instant now) {
    if (expiresAt.isAfter(now.plus(THRESHOLD))) {
      return Optional.empty();
    }
    return Optional.of(
        "%s %s at %s: replace its files"
            .formatted(name, expiresAt.isBefore(now) ? "expired" : "expires", expiresAt));
  }

  /** Logs the warning, at most once a day. */
  public void logDaily(Instant expiresAt, Instant now) {
    Optional<String> warning = describe(expiresAt, now);
    if (warning.isPresent() && now.isAfter(lastLoggedAt.plus(LOG_INTERVAL))) {
      lastLoggedAt = now;
      LOG.warn("{}", warning.get());
    }
  }
}
