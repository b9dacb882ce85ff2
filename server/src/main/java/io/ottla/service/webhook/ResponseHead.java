package io.ottla.service.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.state.webhook.LoggedAttempt;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The status line and headers of an endpoint's response (RFC 9112). Immutable.
 *
 * @param text the lines, each terminated by a line feed
 */
record ResponseHead(int status, String text) {
  private static final int MAX_HEADER_BYTES = 32 * 1024;
  private static final int MAX_BODY_BYTES = LoggedAttempt.MAX_TEXT_CHARS;
  private static final int MAX_CHUNK_LINE_CHARS = 256;
  private static final Pattern STATUS_LINE = Pattern.compile("HTTP/1\\.[01] ([1-5]\\d\\d)");
  private static final Pattern RETRY_AFTER = Pattern.compile("(?im)^retry-after:(.*)$");
  private static final Pattern CONTENT_LENGTH =
      Pattern.compile("(?im)^content-length:[ \\t]*(\\d{1,18})");
  private static final Pattern CHUNKED = Pattern.compile("(?im)^transfer-encoding:.*chunked");
  private static final Pattern CHUNK_SIZE = Pattern.compile("\\p{XDigit}{1,15}");

  /** Reads up to the body of the final response, and skips informational ones. */
  static ResponseHead read(InputStream in) throws IOException {
    StringBuilder headers = new StringBuilder();
    int next = in.read();
    for (int bytesRead = 0;
        next >= 0 && bytesRead < MAX_HEADER_BYTES;
        bytesRead++, next = in.read()) {
      if (next != '\r' && headers.append((char) next).indexOf("\n\n", headers.length() - 2) >= 0) {
        Matcher statusLine = STATUS_LINE.matcher(headers);
        if (!statusLine.lookingAt()) {
          break;
        }
        int status = Integer.parseInt(statusLine.group(1));
        if (status >= 200) {
          return new ResponseHead(status, headers.toString());
        }
        headers.setLength(0);
      }
    }
    throw new IOException("the endpoint did not send a valid HTTP response");
  }

  /** Returns the delay in {@code Retry-After}, capped at one day; 0 if it is absent or invalid. */
  long retryAfterMs() {
    Matcher header = RETRY_AFTER.matcher(text);
    String value = header.find() ? header.group(1).strip() : "0";
    try {
      Duration delay =
          value.matches("\\d{1,12}")
              ? Duration.ofSeconds(Long.parseLong(value))
              : Duration.between(
                  Instant.now(), DateTimeFormatter.RFC_1123_DATE_TIME.parse(value, Instant::from));
      return Math.clamp(delay.toMillis(), 0, Duration.ofDays(1).toMillis());
    } catch (DateTimeParseException e) {
      return 0;
    }
  }

  /** Returns whether the end of the body can be detected before the connection is closed. */
  boolean isBodyDelimited() {
    return CHUNKED.matcher(text).find() || CONTENT_LENGTH.matcher(text).find();
  }

  /** Reads the start of the body as UTF-8. If reading fails, returns what has arrived. */
  String readStartOfBody(InputStream in) {
    if (status == 204 || status == 304) {
      return "";
    }
    var body = new ByteArrayOutputStream();
    try {
      if (CHUNKED.matcher(text).find()) {
        copyChunks(in, body);
      } else {
        Matcher length = CONTENT_LENGTH.matcher(text);
        copy(in, length.find() ? Long.parseLong(length.group(1)) : MAX_BODY_BYTES, body);
      }
    } catch (IOException e) {
      // The status alone determines the outcome.
    }
    return body.toString(UTF_8);
  }

  private static void copyChunks(InputStream in, ByteArrayOutputStream body) throws IOException {
    for (long sizeBytes = readChunkSize(in); sizeBytes > 0; sizeBytes = readChunkSize(in)) {
      copy(in, sizeBytes, body);
      if (body.size() == MAX_BODY_BYTES) {
        return;
      }
      in.skipNBytes("\r\n".length());
    }
  }

  /** Returns 0 for the last chunk, and for a malformed one. */
  private static long readChunkSize(InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0 || line.length() == MAX_CHUNK_LINE_CHARS) {
        return 0;
      }
      line.append((char) next);
    }
    Matcher size = CHUNK_SIZE.matcher(line);
    return size.lookingAt() ? Long.parseLong(size.group(), 16) : 0;
  }

  private static void copy(InputStream in, long sizeBytes, ByteArrayOutputStream body)
      throws IOException {
    for (long copied = 0; copied < sizeBytes && body.size() < MAX_BODY_BYTES; copied++) {
      int next = in.read();
      if (next < 0) {
        return;
      }
      body.write(next);
    }
  }
}
