package io.ottla.http.problem;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.json.JsonDocument;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.Plan;
import io.ottla.platform.result.ServiceError;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * An HTTP error as a problem details document (RFC 9457), with Ottla's extension members.
 * Immutable.
 *
 * @param code a stable, machine-readable error code
 * @param retriable whether the same request may succeed later
 * @param detail a human-readable explanation
 * @param mayBeAppended whether events may have been appended; empty to omit the member
 * @param attributes additional members in output order: numbers, strings, booleans, and lists and
 *     maps of these
 */
public record Problem(
    int status,
    String code,
    boolean retriable,
    String detail,
    Optional<Boolean> mayBeAppended,
    Map<String, Object> attributes) {

  private static final String RETRY_AFTER = "retry_after_seconds";
  private static final long NON_RETRIABLE_RETRY_AFTER_SECONDS = 60;

  /** The key of the internal attribute that holds the forwarding target. It is never serialized. */
  private static final String FORWARD_TO = "";

  /** Converts an error to its response document. */
  public static Problem of(ServiceError error) {
    int status = statusOf(error.code());
    Map<String, Object> members = new LinkedHashMap<>();
    for (ErrorDetail errorDetail : error.attributes()) {
      addDetail(members, errorDetail);
      if (errorDetail instanceof ErrorDetail.HttpStatus(int specialStatus)) {
        status = specialStatus;
      }
    }
    return new Problem(
        status,
        nameOf(error.code()),
        error.isRetriable(),
        error.detail(),
        error.mayBeAppended(),
        members);
  }

  /** Returns the name of an error code in the HTTP API. */
  public static String nameOf(ErrorCode code) {
    return code.name().toLowerCase(Locale.ROOT);
  }

  /**
   * Adds an error detail as a member. The switch is exhaustive, so that a new detail type must be
   * given a name here.
   */
  private static void addDetail(Map<String, Object> members, ErrorDetail errorDetail) {
    switch (errorDetail) {
      case ErrorDetail.ForwardToNode target -> members.put(FORWARD_TO, target);
      case ErrorDetail.Field(String name) -> members.put("field", name);
      case ErrorDetail.Index(int index) -> members.put("index", index);
      case ErrorDetail.Line(long line) -> members.put("line", line);
      case ErrorDetail.Column(int column) -> members.put("column", column);
      case ErrorDetail.Pointer(String pointer) -> members.put("pointer", pointer);
      case ErrorDetail.Id(String id) -> members.put("id", id);
      case ErrorDetail.Candidates(List<String> clusters) -> members.put("candidates", clusters);
      case ErrorDetail.Partition(int partition) -> members.put("partition", partition);
      case ErrorDetail.Protocol(String protocol) -> members.put("protocol", protocol);
      case ErrorDetail.StartOffset(long offset) -> members.put("start_offset", offset);
      case ErrorDetail.EndOffset(long offset) -> members.put("end_offset", offset);
      case ErrorDetail.LastStableOffset(long offset) -> members.put("last_stable_offset", offset);
      case ErrorDetail.RetryAfter(int seconds) -> members.put(RETRY_AFTER, seconds);
      case ErrorDetail.AllowedMethods(List<String> methods) -> members.put("allow", methods);
      case ErrorDetail.Reasons(List<String> reasons) -> members.put("reasons", reasons);
      case ErrorDetail.Planned(Plan plan) -> members.put("plan", JsonDocument.toMap(plan));
      case ErrorDetail.Isolated _ -> members.put("isolated", true);
      case ErrorDetail.ConfluentCode(int code) -> members.put("error_code", code);
      case ErrorDetail.HttpStatus _, ErrorDetail.Permanent _ -> {}
    }
  }

  /** Returns a copy with an additional member. */
  public Problem with(String name, Object value) {
    Map<String, Object> copy = new LinkedHashMap<>(attributes);
    copy.put(name, value);
    return new Problem(status, code, retriable, detail, mayBeAppended, copy);
  }

  /**
   * Returns this problem with {@code may_be_appended} set to {@code outcome}, unless it is already
   * set.
   */
  public Problem withDefaultMayBeAppended(boolean outcome) {
    return mayBeAppended.isPresent()
        ? this
        : new Problem(status, code, retriable, detail, Optional.of(outcome), attributes);
  }

  /** Returns the value of the {@code Retry-After} header in seconds, or 0 to omit the header. */
  public long retryAfterSeconds() {
    if (attributes.get(RETRY_AFTER) instanceof Number seconds) {
      return Math.max(1, seconds.longValue());
    }
    return switch (status) {
      case 503 -> 1;
      case 429 -> retriable ? 1 : NON_RETRIABLE_RETRY_AFTER_SECONDS;
      default -> 0;
    };
  }

  /** Returns the problem as a JSON document. */
  public JsonBuffer toJson() {
    JsonBuffer out = new JsonBuffer(256);
    out.raw("{\"type\":").string("urn:ottla:problem:" + code);
    out.raw(",\"title\":").string(title());
    out.raw(",\"status\":").number(status);
    out.raw(",\"detail\":").string(detail);
    out.raw(",\"code\":").string(code);
    out.raw(retriable ? ",\"retriable\":true" : ",\"retriable\":false");
    attributes.forEach((name, value) -> {
      if (!name.equals(FORWARD_TO)) {
        out.raw(',').string(name).raw(':');
        out.value(value);
      }
    });
    mayBeAppended.ifPresent(outcome -> out.raw(",\"may_be_appended\":" + outcome));
    return out.raw('}');
  }

  /** Returns the node to which the request must be forwarded instead of failing, if any. */
  public Optional<ErrorDetail.ForwardToNode> forwardTo() {
    return Optional.ofNullable((ErrorDetail.ForwardToNode) attributes.get(FORWARD_TO));
  }

  private String title() {
    String title = code.replace('_', ' ');
    return title.isEmpty() ? title : Character.toUpperCase(title.charAt(0)) + title.substring(1);
  }

  /**
   * Maps an error code to its HTTP status, which is that of its category unless HTTP defines one.
   */
  public static int statusOf(ErrorCode code) {
    return switch (code) {
      case METHOD_NOT_ALLOWED -> 405;
      case NOT_ACCEPTABLE -> 406;
      case REQUEST_TIMEOUT -> 408;
      case URI_TOO_LONG -> 414;
      case UNSUPPORTED_MEDIA_TYPE, UNSUPPORTED_ENCODING -> 415;
      case HEADERS_TOO_LARGE -> 431;
      case UNSUPPORTED_TRANSFER_ENCODING -> 501;
      case HTTP_VERSION_NOT_SUPPORTED -> 505;
      default -> statusOf(code.category());
    };
  }

  private static int statusOf(ErrorCode.Category category) {
    return switch (category) {
      case MALFORMED -> 400;
      case NOT_AUTHENTICATED -> 401;
      case NOT_PERMITTED -> 403;
      case NOT_FOUND -> 404;
      case CONFLICT -> 409;
      case DELETED -> 410;
      case TOO_LARGE -> 413;
      case UNPROCESSABLE -> 422;
      case LIMIT_REACHED -> 429;
      case CORRUPTION, INTERNAL -> 500;
      case UNAVAILABLE -> 503;
      case NO_DISK_SPACE -> 507;
    };
  }
}
