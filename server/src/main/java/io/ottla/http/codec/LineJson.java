package io.ottla.http.codec;

import io.ottla.http.json.Json;
import tools.jackson.core.JsonParser;
import tools.jackson.core.json.JsonFactory;

/**
 * Creates JSON parsers for the many short lines of one request. Parsers from one factory use a
 * common symbol table of field names, which speeds them up but never shrinks. To bound its size,
 * the factory is replaced periodically, and a long line gets its own. Not thread-safe.
 */
final class LineJson {
  private static final int BYTES_PER_FACTORY = 64 * 1024;

  private JsonFactory factory = Json.newFactory();
  private long parsedBytes;

  /**
   * Returns a parser for {@code bytes[from, to)}. Its byte offsets are relative to {@code from}.
   */
  JsonParser parser(byte[] bytes, int from, int to) {
    if (to - from > BYTES_PER_FACTORY) {
      return Json.parser(bytes, from, to);
    }
    parsedBytes += to - from;
    if (parsedBytes > BYTES_PER_FACTORY) {
      factory = Json.newFactory();
      parsedBytes = (long) to - from;
    }
    return Json.parser(factory, bytes, from, to);
  }
}
