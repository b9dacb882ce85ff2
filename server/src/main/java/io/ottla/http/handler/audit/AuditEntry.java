package io.ottla.http.handler.audit;

import com.fasterxml.jackson.annotation.JsonValue;
import java.time.Instant;

/**
 * An entry of the audit log. Its texts are as the log has them, and hold no secrets. Immutable.
 *
 * @param outcome whether the caller was refused; the log has it as the entry's message
 * @param caller the caller's name, or {@code -} if it is not known
 * @param credential the part of the caller's credentials that is no secret
 * @param remote the address of the client
 * @param fields the JSON of a change, or its beginning; empty if there is none
 * @param status the status of the answer
 */
public record AuditEntry(
    Instant time,
    AuditKind outcome,
    String caller,
    String credential,
    String remote,
    String method,
    String path,
    String fields,
    int status) {
  /** The two kinds of entries. */
  public enum AuditKind {
    /** An operator or administrator has changed something, or has tried to. */
    CHANGED("changed"),
    /** The request was refused because of its caller. */
    DENIED("denied");

    private final String text;

    AuditKind(String text) {
      this.text = text;
    }

    /** The name of this kind in the log and in answers. */
    @JsonValue
    public String text() {
      return text;
    }
  }
}
