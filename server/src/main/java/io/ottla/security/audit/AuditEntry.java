package io.ottla.security.audit;

import com.fasterxml.jackson.annotation.JsonValue;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;

/**
 * An audit log entry. It contains no secrets or events. Immutable.
 *
 * @param outcome used as the log message
 * @param cluster empty if the operation applies to none, or failed before it was determined
 * @param resource the name of the topic, queue, token or other object; may be empty
 * @param fields the values that took effect, by their names in the HTTP API. After a failure, those
 *     that were known by then
 * @param error an error code of the HTTP API, or the name of a Kafka error if no service rejected
 *     the request; empty on success
 * @param caller the principal's name, or {@code -} if unknown
 * @param credential the non-secret identifier of the credentials
 * @param remote the client's address
 * @param protocol {@code http} or {@code kafka}, or {@code file} if no request caused the entry
 * @param method the HTTP method, or the name of the Kafka API
 * @param path the HTTP path, without the query; empty for Kafka
 */
public record AuditEntry(
    Instant time,
    AuditOutcome outcome,
    OperationType operation,
    String cluster,
    String resource,
    Map<String, String> fields,
    String error,
    String caller,
    String credential,
    String remote,
    String protocol,
    String method,
    String path) {
  /** The outcome of an audited operation. */
  public enum AuditOutcome {
    /** Administrative state was changed. */
    CHANGED,
    /** A secret was sent to the caller, or to an address that it chose. */
    REVEALED,
    /** The operation was rejected or not confirmed. In the latter case, it may take effect. */
    FAILED,
    /** The request failed authentication or authorization. */
    DENIED;

    /** Returns the name used in the log and in HTTP responses. */
    @JsonValue
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
