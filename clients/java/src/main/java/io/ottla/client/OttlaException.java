package io.ottla.client;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A failure, in the words of the server if it answered, otherwise in the client's. Immutable.
 *
 * <p>A {@code code} is stable and meant for programs. Besides the server's codes there are the
 * client's own: {@code connection_failed}, {@code request_timeout}, {@code untrusted_server},
 * {@code certificates_unusable}, {@code bad_answer}, {@code class_missing}, {@code interrupted},
 * {@code delivery_timeout}, {@code buffer_full}, {@code record_too_large}, {@code invalid_record},
 * {@code producer_failed}, {@code closed} and {@code wakeup}.
 */
public final class OttlaException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The HTTP status of the answer; 0 if there was no answer. */
  private final int status;

  /** The machine-readable code of the failure. */
  private final String code;

  /** The members of the server's problem document, or of one that the client made. */
  private final LinkedHashMap<String, Object> problem;

  /** A statement whether records that failed may be in the log all the same. */
  public enum Appended {
    /** The records are not in the log, and will not be. */
    NO,
    /** The records may be in the log. */
    UNKNOWN
  }

  private OttlaException(int status, Map<String, Object> problem, @Nullable Throwable cause) {
    super(sentence(status, problem), cause);
    this.status = status;
    this.code = problem.get("code") instanceof String named ? named : "http_" + status;
    this.problem = new LinkedHashMap<>(problem);
  }

  /**
   * {@return a failure that the client itself found; it is not retriable}
   *
   * @param code a short name of the failure, as in problem documents
   * @param message one sentence for a person
   */
  public static OttlaException of(String code, String message) {
    return of(0, Map.of("code", code, "detail", message));
  }

  /**
   * {@return a failure that the client itself found, with its cause; it is not retriable}
   *
   * @param code a short name of the failure, as in problem documents
   * @param message one sentence for a person
   * @param cause the cause
   */
  public static OttlaException of(String code, String message, Throwable cause) {
    return new OttlaException(0, Map.of("code", code, "detail", message), cause);
  }

  /**
   * {@return a failure of a request whose answer is missing or cannot be read; it is retriable}
   *
   * @param code a short name of the failure, as in problem documents
   * @param message one sentence for a person
   * @param cause the cause; null if there is none
   */
  public static OttlaException noAnswer(String code, String message, @Nullable Throwable cause) {
    return new OttlaException(0, Map.of("code", code, "detail", message, "retriable", true), cause);
  }

  /**
   * Reads a failure from a problem document, or from an {@code error} within an answer.
   *
   * @param status the HTTP status of the answer
   * @param problem the members of the document
   * @return the failure
   */
  public static OttlaException of(int status, Map<String, Object> problem) {
    return new OttlaException(status, problem, null);
  }

  private static String sentence(int status, Map<String, Object> problem) {
    if (problem.get("detail") instanceof String detail) {
      return detail;
    }
    if (problem.get("title") instanceof String title) {
      return title;
    }
    return problem.get("code") instanceof String code
        ? "The server answered " + code + "."
        : "The server answered with status " + status + ".";
  }

  /**
   * Returns the same failure with a statement whether its records may be in the log.
   *
   * @param known the statement
   * @return a new exception whose cause is this one
   */
  public OttlaException with(Appended known) {
    OttlaException e = new OttlaException(status, problem, this);
    e.problem.put("appended", known == Appended.NO ? false : "unknown");
    return e;
  }

  /** {@return the HTTP status; 0 if there was no answer} */
  public int status() {
    return status;
  }

  /** {@return the server's code, or one of the client's own} */
  public String code() {
    return code;
  }

  /**
   * Returns whether the same call may succeed later.
   *
   * @return the server's word; without one, true if the answer is missing, unreadable or has a
   *     status of 500 or more
   */
  public boolean retriable() {
    return problem.get("retriable") instanceof Boolean retriable ? retriable : status >= 500;
  }

  /**
   * {@return whether the records of this failure may be in the log; empty if no records were to be
   * produced}
   */
  public Optional<Appended> appended() {
    return Optional.ofNullable(problem.get("appended"))
        .map(said -> said.equals(false) ? Appended.NO : Appended.UNKNOWN);
  }

  /** {@return the problem document's members, as maps, lists, strings, numbers and booleans} */
  public Map<String, Object> attributes() {
    return Collections.unmodifiableMap(problem);
  }
}
