package io.ottla.security.audit;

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
 * @param protocol {@code http} or {@code kafka}
 * @param method the HTTP method, or the name of the Kafka API
 * @param path the HTTP path; empty for Kafka
 * @param fields the details of a change, possibly truncated; empty if there are none
 * @param status the HTTP status code, or the name of the Kafka error, which is {@code NONE} on
 *     success
 */
public record AuditEntry(
    Instant time,
    AuditOutcome outcome,
    String caller,
    String credential,
    String remote,
    String protocol,
    String method,
    String path,
    String fields,
    String status) {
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
