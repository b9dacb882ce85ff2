package io.ottla.client.wire;

import io.ottla.client.Internal;
import io.ottla.client.OttlaException;
import java.net.http.HttpHeaders;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.DateTimeParseException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * A fully buffered HTTP response, and its classification by the table in {@code
 * docs/internals/retries.md}.
 *
 * @param source the URL that was asked, and the proxy if there is one, for messages
 * @param body the body, which is not copied
 * @param retryAfter how long a retry should wait; zero if only the backoff applies
 */
@SuppressWarnings("ArrayRecordComponent")
@Internal
public record Response(
    String source, int status, HttpHeaders headers, byte[] body, Duration retryAfter) {
  /** The attribute of an {@link OttlaException} that has {@link #retryAfter}. */
  static final String RETRY_AFTER_MS = "retry_after_ms";

  private static final Duration MAX_RETRY_AFTER = Duration.ofMinutes(1);

  /** The three formats of RFC 9110, section 5.6.7. */
  private static final DateTimeFormatter HTTP_DATE =
      new DateTimeFormatterBuilder()
          .appendOptional(DateTimeFormatter.RFC_1123_DATE_TIME)
          .appendPattern("[EEEE, dd-MMM-uu HH:mm:ss 'GMT'][EEE MMM ppd HH:mm:ss uuuu]")
          .toFormatter(Locale.US)
          .withZone(ZoneOffset.UTC);

  private static final int NO_CONTENT = 204;
  private static final int CONTENT_TOO_LARGE = 413;

  /**
   * Parses a {@code Retry-After} header, in seconds or as a date.
   *
   * @return at most a minute; zero if the header is missing, malformed or in the past
   */
  static Duration parseRetryAfter(HttpHeaders headers, Instant now) {
    String text = headers.firstValue("Retry-After").orElse("0").strip();
    try {
      Duration delay =
          text.matches("\\d{1,18}")
              ? Duration.ofSeconds(Long.parseLong(text))
              : Duration.between(now, ZonedDateTime.parse(text, HTTP_DATE));
      if (delay.isNegative()) {
        return Duration.ZERO;
      }
      return delay.compareTo(MAX_RETRY_AFTER) < 0 ? delay : MAX_RETRY_AFTER;
    } catch (DateTimeParseException e) {
      return Duration.ZERO;
    }
  }

  Response withoutRetryAfter() {
    return new Response(source, status, headers, body, Duration.ZERO);
  }

  /** Returns this response, or throws {@link #malformed} unless its status is {@code 204}. */
  public Response requireNoContent() {
    if (status != NO_CONTENT) {
      throw malformed("The response has a body, but should have none.", null);
    }
    return this;
  }

  /** Converts this error response to an exception. */
  OttlaException toException() {
    Map<String, Object> problem = ottlasProblem();
    return problem == null
        ? toBadResponse("It comes from a gateway or proxy, or from another kind of server.")
        : withRetryAfter(problem);
  }

  /** Returns the error for a response that Ottla did not write, or that was damaged. */
  OttlaException toBadResponse(String reason) {
    String location =
        headers.firstValue("Location").map(url -> " and a redirect to " + url).orElse("");
    boolean isTooLarge = status == CONTENT_TOO_LARGE;
    return withRetryAfter(
        Map.of(
            "code",
            "bad_response",
            "detail",
            "Unexpected response from "
                + source
                + ", with status "
                + status
                + location
                + ". "
                + reason,
            "retriable",
            !isTooLarge,
            "may_be_appended",
            !isTooLarge));
  }

  private OttlaException withRetryAfter(Map<String, Object> problem) {
    Map<String, Object> fields = new LinkedHashMap<>(problem);
    if (!retryAfter.isZero()) {
      fields.put(RETRY_AFTER_MS, retryAfter.toMillis());
    }
    return OttlaException.of(status, fields);
  }

  /** Returns the body if it is one of Ottla's problem documents, and otherwise null. */
  @Nullable Map<String, Object> ottlasProblem() {
    try {
      Map<String, Object> problem = json();
      return problem.get("code") instanceof String && problem.get("retriable") instanceof Boolean
          ? problem
          : null;
    } catch (OttlaException notJson) {
      return null;
    }
  }

  /** Parses the body as a JSON object. */
  @SuppressWarnings("unchecked")
  Map<String, Object> json() {
    if (parse() instanceof Map<?, ?> members) {
      return (Map<String, Object>) members;
    }
    throw malformed("The response is not a JSON object.", null);
  }

  /** Parses the body as a JSON array. */
  List<?> jsonArray() {
    if (parse() instanceof List<?> elements) {
      return elements;
    }
    throw malformed("The response is not a JSON array.", null);
  }

  /** Parses the body as any JSON value; see {@link Json}. */
  public @Nullable Object parse() {
    try {
      return Json.read(body);
    } catch (JacksonException e) {
      throw malformed("The response is not valid JSON.", e);
    }
  }

  /** Returns the retriable error for a response that cannot be understood. */
  public static OttlaException malformed(String message, @Nullable Throwable cause) {
    return OttlaException.noResponse("bad_response", message, cause);
  }
}
