package io.ottla.http.handler.audit;

import com.fasterxml.jackson.annotation.JsonValue;
import java.time.Instant;

/**
 * An audit log entry. The values are exactly those that are logged, and contain no secrets.
 * Immutable.
 *
 * @param outcome whether the request was denied; used as the log message
 * @param caller the principal's name, or {@code -} if unknown
 * @param credential the non-secret identifier of the credentials
 * @param remote the client's address
 * @param fields the JSON body of a change, possibly truncated; empty if there is none
 * @param status the response status
 */
public record AuditEntry(
    Instant time,
    AuditOutcome outcome,
    String caller,
    String credential,
    String remote,
    String method,
    String path,
    String fields,
    int status) {
  /** The outcome of an audited request. */
  public enum AuditOutcome {
    /** An operator or administrator made or attempted a change. */
    CHANGED("changed"),
    /** The request failed authentication or authorization. */
    DENIED("denied");

    private final String text;

    AuditOutcome(String text) {
      this.text = text;
    }

    /** Returns the name used in the log and in HTTP responses. */
    @JsonValue
    public String text() {
      return text;
    }
  }
}
