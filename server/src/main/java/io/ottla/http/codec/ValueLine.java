package io.ottla.http.codec;

import io.ottla.cluster.serving.append.Event;
import io.ottla.http.json.IsoTime;
import io.ottla.http.json.Json;
import io.ottla.http.json.KeyPointer;
import io.ottla.platform.json.Ascii;
import io.ottla.platform.json.JsonScanner;
import io.ottla.platform.json.JsonScanner.ScanResult;
import io.ottla.platform.json.Utf8;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;

/**
 * Parses each line as an event value, and optionally takes the key, id and timestamp from its
 * fields. JSON {@code null} is a tombstone. Immutable.
 */
public final class ValueLine implements LineParser {
  /**
   * Milliseconds from 1973 to 2286. Any other number is more likely in another unit, or the digits
   * of a date and time, such as 202601311200.
   */
  private static final Pattern EPOCH_MILLIS =
      Pattern.compile("(?!20[0-3]\\d(0[1-9]|1[0-2])[0-3]\\d[0-2]\\d[0-5]\\d$)[1-9]\\d{11,12}");

  private final @Nullable KeyPointer keyPointer;
  private final boolean keyOptional;
  private final @Nullable Integer partition;
  private final @Nullable KeyPointer idPointer;
  private final @Nullable KeyPointer timestampPointer;

  /** Creates a parser whose events have neither an id nor a timestamp. */
  public ValueLine(
      @Nullable KeyPointer keyPointer, boolean keyOptional, @Nullable Integer partition) {
    this(keyPointer, keyOptional, partition, null, null);
  }

  /**
   * Creates a parser with configurable handling of missing keys.
   *
   * @param keyOptional if true, a value with no string or number at the pointer becomes an event
   *     without a key; if false, it is rejected
   */
  public ValueLine(
      @Nullable KeyPointer keyPointer,
      boolean keyOptional,
      @Nullable Integer partition,
      @Nullable KeyPointer idPointer,
      @Nullable KeyPointer timestampPointer) {
    this.idPointer = idPointer;
    this.timestampPointer = timestampPointer;
    this.keyPointer = keyPointer;
    this.keyOptional = keyOptional;
    this.partition = partition;
  }

  @Override
  public Event parse(byte[] bytes, int from, int to) {
    if (JsonScanner.scan(bytes, from, to) == ScanResult.NOT_JSON) {
      throw invalidJson("line", bytes, from, to);
    }
    ByteBuffer keyBytes =
        keyPointer == null ? null : keyPointer.extractKey(bytes, from, to, keyOptional);
    // The only JSON value that starts with 'n' is null.
    ByteBuffer value = bytes[from] == 'n' ? null : Ascii.slice(bytes, from, to);
    long timestampMs =
        timestampPointer == null
            ? Event.NO_TIMESTAMP
            : timestampAt(timestampPointer, bytes, from, to);
    var event = new Event(partition, keyBytes, value, List.of(), timestampMs);
    return idPointer == null ? event : event.withId(idAt(idPointer, bytes, from, to));
  }

  private static String idAt(KeyPointer pointer, byte[] bytes, int from, int to) {
    ByteBuffer id = pointer.extractKey(bytes, from, to, /* keyOptional= */ true);
    if (id == null || !id.hasRemaining() || id.remaining() > Event.MAX_ID_BYTES) {
      throw ServiceException.invalid(
          "id", "The id at " + pointer + " must be a string or number of 1 to 256 bytes.");
    }
    return StandardCharsets.UTF_8.decode(id).toString();
  }

  private static long timestampAt(KeyPointer pointer, byte[] bytes, int from, int to) {
    ByteBuffer field = pointer.locate(bytes, from, to);
    String text = field == null ? "" : KeyPointer.textOf(field).strip();
    if (EPOCH_MILLIS.matcher(text).matches()) {
      return Long.parseLong(text);
    }
    return IsoTime.parse(text)
        .map(Instant::toEpochMilli)
        .filter(timestampMs -> timestampMs >= 0)
        .orElseThrow(() ->
            ServiceException.invalid(
                "timestamp",
                ("The timestamp at %s is \"%s\". It must be a time with a zone, such as"
                     + " 2026-01-31T12:00:00Z, or milliseconds since 1970, such as 1769860800000.")
                    .formatted(pointer, ServiceError.abbreviate(text))));
  }

  /**
   * Returns an exception that explains why the bytes are not a single JSON value.
   *
   * @param subject what the message calls the input, such as {@code "line"}
   */
  static ServiceException invalidJson(String subject, byte[] bytes, int from, int to) {
    if (!Utf8.isValid(bytes, from, to)) {
      return new ServiceException(
          ErrorCode.INVALID_REQUEST, "The " + subject + " is not valid UTF-8.");
    }
    try (JsonParser parser = Json.parser(bytes, from, to)) {
      parser.nextToken();
      parser.skipChildren();
      parser.finishToken();
      if (parser.nextToken() != null) {
        return new ServiceException(
            ErrorCode.INVALID_REQUEST,
            "The " + subject + " has unexpected content after its JSON value.");
      }
    } catch (JacksonException | IllegalStateException e) {
      return Json.parseError(subject, e).exception();
    }
    return new ServiceException(
        ErrorCode.INVALID_REQUEST, "The " + subject + " is not valid JSON.");
  }
}
