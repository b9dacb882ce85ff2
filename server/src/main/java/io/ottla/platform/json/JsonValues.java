package io.ottla.platform.json;

import io.ottla.platform.memory.HeapLimit;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.json.JsonMapper;

/** Measures JSON without building its values. Malformed text causes Jackson's errors. Stateless. */
public final class JsonValues {
  private static final int VALUE_HEAP_BYTES = 64;

  private JsonValues() {}

  /** Counts the remaining scalars, arrays and objects of a parser. */
  public static long count(JsonParser parser) {
    long count = 0;
    for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
      if (token.isScalarValue() || token.isStructStart()) {
        count++;
      }
    }
    return count;
  }

  /** Charges the {@link HeapLimit} for parsing a document. */
  public static void charge(byte[] json) {
    if (HeapLimit.isEnforced()) {
      try (JsonParser parser = JsonMapper.shared().createParser(json)) {
        HeapLimit.charge(count(parser) * VALUE_HEAP_BYTES);
      }
    }
  }
}
