package io.ottla.http.codec;

import io.ottla.cluster.append.Event;
import io.ottla.http.json.Ascii;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.Json;
import io.ottla.http.json.JsonScan;
import io.ottla.http.json.JsonScan.Finding;
import io.ottla.http.json.KeyPointer;
import io.ottla.http.json.Utf8;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;

/**
 * Reads lines that are values, whose key may stand within them. A {@code null} is a tombstone.
 * Immutable.
 */
public final class ValueLine implements LineParser {
  private final @Nullable KeyPointer key;
  private final boolean mayHaveNone;
  private final @Nullable Integer partition;

  /**
   * Creates a parser of lines for one partition, or for the partitions of their keys.
   *
   * @param key the place of the key in a value; null if there are no keys
   * @param partition the partition; null if it is chosen by key, or round-robin
   */
  public ValueLine(@Nullable KeyPointer key, @Nullable Integer partition) {
    this(key, false, partition);
  }

  /**
   * Creates a parser of lines that may lack a key.
   *
   * @param mayHaveNone whether a value without a string or a number at that place is an event
   *     without a key; else it is refused
   */
  public ValueLine(@Nullable KeyPointer key, boolean mayHaveNone, @Nullable Integer partition) {
    this.key = key;
    this.mayHaveNone = mayHaveNone;
    this.partition = partition;
  }

  @Override
  public Event parse(byte[] bytes, int from, int to) throws InvalidJsonException {
    if (JsonScan.scan(bytes, from, to) == Finding.NOT_JSON) {
      throw notJson("line", bytes, from, to);
    }
    ByteBuffer keyBytes = key == null ? null : key.textIn(bytes, from, to, mayHaveNone);
    // Only null begins with an "n".
    ByteBuffer value = bytes[from] == 'n' ? null : Ascii.slice(bytes, from, to);
    return new Event(partition, keyBytes, value, List.of(), Event.NO_TIMESTAMP);
  }

  /**
   * Returns the exception for bytes that are not a JSON value.
   *
   * @param what the name of these bytes in the message
   */
  static InvalidJsonException notJson(String what, byte[] bytes, int from, int to) {
    if (!Utf8.isValid(bytes, from, to)) {
      return InvalidJsonException.body("The " + what + " is not valid UTF-8.");
    }
    try (JsonParser parser = Json.parser(bytes, from, to)) {
      parser.nextToken();
      parser.skipChildren();
      parser.finishToken();
      if (parser.nextToken() != null) {
        return InvalidJsonException.body("Nothing may follow the " + what + "'s JSON value.");
      }
    } catch (JacksonException | IllegalStateException e) {
      return new InvalidJsonException(Json.refusal(what, e));
    }
    return InvalidJsonException.body("The " + what + " is not valid JSON.");
  }
}
