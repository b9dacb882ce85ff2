package io.ottla.cluster.api;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import java.io.IOException;
import java.util.Objects;

/** A request to a leader failed. The message names the cause, and the node if it is remote. */
public final class LeaderCallException extends IOException {
  private static final long serialVersionUID = 1L;

  private final ErrorCode code;

  /**
   * Wraps the cause of a failed request.
   *
   * @param code {@code NO_LEADER} if the node is unreachable or no longer the leader, {@code
   *     BUCKET_UNAVAILABLE} if it cannot read an offloaded segment, otherwise {@code
   *     NODE_CALL_FAILED}
   */
  public LeaderCallException(ErrorCode code, int node, IOException cause) {
    super("a request to the leader on node %s failed: %s".formatted(node, describe(cause)), cause);
    this.code = code;
  }

  /** Wraps the retriable error of a failed read barrier. */
  LeaderCallException(ServiceError error) {
    super(error.detail());
    this.code = error.code();
  }

  /** Returns the message of a transport failure. An unexpected end of stream has none. */
  public static String describe(Throwable failure) {
    return Objects.requireNonNullElse(failure.getMessage(), "the connection was closed");
  }

  /** Returns the retriable error to report to the client. */
  public ServiceError error() {
    return ServiceError.of(code, getMessage()).retrySoon();
  }
}
