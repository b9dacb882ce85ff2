package io.ottla.http.codec;

import io.ottla.cluster.serving.append.Event;
import io.ottla.http.json.Ascii;
import io.ottla.http.json.Json;
import io.ottla.http.json.JsonScanner;
import io.ottla.http.json.JsonScanner.ScanResult;
import io.ottla.http.json.KeyPointer;
import io.ottla.http.json.Utf8;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;

/**
 * Parses each line as an event value, and optionally extracts the key from it. JSON {@code null} is
 * a tombstone. Immutable.
 */
public final class ValueLine implements LineParser {
  private final @Nullable KeyPointer keyPointer;
  private final boolean keyOptional;
  private final @Nullable Integer partition;

  /**
   * Creates a parser with configurable handling of missing keys.
   *
   * @param keyOptional if true, a value with no string or number at the pointer becomes an event
   *     without a key; if false, it is rejected
   */
  public ValueLine(
      @Nullable KeyPointer keyPointer, boolean keyOptional, @Nullable Integer partition) {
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
    return new Event(partition, keyBytes, value, List.of(), Event.NO_TIMESTAMP);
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
