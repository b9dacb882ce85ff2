package io.ottla.http.codec;

import io.ottla.http.json.Json;
import tools.jackson.core.JsonParser;
import tools.jackson.core.json.JsonFactory;

/**
 * Makes parsers of the many short texts of one request. The parsers of one factory share a table of
 * the names that they have met. This table makes them faster, but only grows. So there is a new
 * factory now and then, and a long text has its own factory. One owner at a time.
 */
final class LineJson {
  private static final int BYTES_PER_FACTORY = 64 * 1024;

  private JsonFactory factory = Json.factory();
  private long parsedBytes;

  /** Returns a parser of {@code bytes[from, to)}. Its byte offsets count from {@code from}. */
  JsonParser parser(byte[] bytes, int from, int to) {
    if (to - from > BYTES_PER_FACTORY) {
      return Json.parser(bytes, from, to);
    }
    parsedBytes += to - from;
    if (parsedBytes > BYTES_PER_FACTORY) {
      factory = Json.factory();
      parsedBytes = (long) to - from;
    }
    return Json.parser(factory, bytes, from, to);
  }
}
