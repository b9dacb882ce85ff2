package io.ottla.state.limit;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import java.util.Locale;

/**
 * The reason why state was not allowed to grow. All amounts are in the kind's unit. Immutable.
 *
 * @param holder identifies the holder; see {@link StateKind.HolderType}
 * @param held the holder's usage
 * @param used the usage of all holders in the Raft group
 * @param requested the growth that was rejected
 */
public record LimitExceeded(
    @JsonProperty("kind") StateKind kind,
    @JsonProperty("holder") String holder,
    @JsonProperty("held") long held,
    @JsonProperty("used") long used,
    @JsonProperty("requested") long requested,
    @JsonProperty("limit") long limit) {
  private static final int RETRY_AFTER_SECONDS = 10;

  /** Returns the error for the client. It names no holder, because that could be another client. */
  public ServiceError toError() {
    ServiceError error = ServiceError.of(kind.errorCode(), message());
    if (canNeverFit()) {
      return error.permanent();
    }
    if (kind.errorCode() == ErrorCode.TOO_MANY_IDS) {
      return error.retrySoon(); // Ids leave their minimum window continuously.
    }
    return kind.errorCode().retriable() ? error.retryAfterSeconds(RETRY_AFTER_SECONDS) : error;
  }

  /** Returns whether the request would be rejected even if nothing else were stored. */
  public boolean canNeverFit() {
    return requested > FairShare.available(0, 0, limit);
  }

  /** Returns a description of the limit, the usage and the remedy. */
  public String message() {
    String unit = kind.unit() == StateKind.Unit.BYTES ? " bytes" : "";
    String usage =
        "%d of %d%s are in use, and %d more are needed".formatted(used, limit, unit, requested);
    if (used + requested <= limit) {
      usage +=
          ", but this %s holds %d and the rest is reserved for others"
              .formatted(kind.holderType().name().toLowerCase(Locale.ROOT), held);
    }
    return "the limit on %s is reached: %s; %s, or raise the server's --memory"
        .formatted(kind.publicName(), usage, kind.remedy());
  }
}
