package io.ottla.client;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An error returned by the server or detected by the client. Immutable.
 *
 * <p>Error codes are stable, so programs can match on them. In addition to the server's codes, the
 * client uses {@code no_response} (the connection failed or the request timed out), {@code
 * bad_response} (the response is malformed, or comes from a gateway or proxy), {@code tls_failed},
 * {@code certificates_unusable}, {@code token_failed}, {@code class_missing}, {@code interrupted},
 * {@code delivery_timeout}, {@code buffer_full}, {@code record_too_large}, {@code invalid_record},
 * {@code producer_failed}, {@code worker_failed}, {@code source_failed}, {@code erasure_partial},
 * {@code closed} and {@code wakeup}.
 */
@Stable
public final class OttlaException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The HTTP status; 0 if the error originated in the client. */
  private final int status;

  /** The machine-readable error code. */
  private final String code;

  /**
   * The fields of the problem document (RFC 9457), received from the server or built by the client.
   */
  private final LinkedHashMap<String, Object> problem;

  private OttlaException(int status, Map<String, Object> problem, @Nullable Throwable cause) {
    super(messageOf(status, problem), cause);
    this.status = status;
    this.code = problem.get("code") instanceof String problemCode ? problemCode : "bad_response";
    this.problem = new LinkedHashMap<>(problem);
  }

  /**
   * {@return a non-retriable client-side error}
   *
   * @param code the machine-readable error code
   * @param message a human-readable sentence
   */
  @Experimental
  public static OttlaException of(String code, String message) {
    return of(0, Map.of("code", code, "detail", message));
  }

  /**
   * {@return a non-retriable client-side error with a cause}
   *
   * @param code the machine-readable error code
   * @param message a human-readable sentence
   * @param cause the cause
   */
  @Experimental
  public static OttlaException of(String code, String message, Throwable cause) {
    return new OttlaException(0, Map.of("code", code, "detail", message), cause);
  }

  /**
   * {@return a retriable error for a missing or unreadable response}
   *
   * @param code the machine-readable error code
   * @param message a human-readable sentence
   * @param cause the cause; may be null
   */
  @Experimental
  public static OttlaException noResponse(String code, String message, @Nullable Throwable cause) {
    return new OttlaException(0, Map.of("code", code, "detail", message, "retriable", true), cause);
  }

  /**
   * Creates an exception from a problem document, or from an {@code error} object in a response.
   *
   * @param status the HTTP status of the response
   * @param problem the fields of the document
   * @return the exception
   */
  @Experimental
  public static OttlaException of(int status, Map<String, Object> problem) {
    return new OttlaException(status, problem, null);
  }

  private static String messageOf(int status, Map<String, Object> problem) {
    if (problem.get("detail") instanceof String detail) {
      return detail;
    }
    if (problem.get("title") instanceof String title) {
      return title;
    }
    return problem.get("code") instanceof String code
        ? "The server returned error " + code + "."
        : "The server returned status " + status + ".";
  }

  /**
   * Returns a copy of this exception with the given append status.
   *
   * @param mayBeAppended whether the records may have been appended
   * @return a new exception whose cause is this one
   */
  @Experimental
  public OttlaException withMayBeAppended(boolean mayBeAppended) {
    OttlaException e = new OttlaException(status, problem, this);
    e.problem.put("may_be_appended", mayBeAppended);
    return e;
  }

  /** {@return the HTTP status, or 0 if the error originated in the client} */
  public int status() {
    return status;
  }

  /** {@return the machine-readable error code} */
  public String code() {
    return code;
  }

  /**
   * Returns whether retrying the call may succeed.
   *
   * @return the server's {@code retriable} flag; also true if the response is missing or
   *     unreadable, or comes from a gateway and is no {@code 413}
   */
  public boolean retriable() {
    return Boolean.TRUE.equals(problem.get("retriable"));
  }

  /**
   * {@return whether the records of a failed send may have been appended, or may still be} It is
   * false only if that has been ruled out, so it is true for an error that does not say.
   */
  public boolean mayBeAppended() {
    return !Boolean.FALSE.equals(problem.get("may_be_appended"));
  }

  /**
   * {@return the fields of the problem document, as maps, lists, strings, numbers and booleans} If
   * the response asks for a delay with {@code Retry-After}, {@code retry_after_ms} has it.
   */
  public Map<String, Object> attributes() {
    return Collections.unmodifiableMap(problem);
  }
}
