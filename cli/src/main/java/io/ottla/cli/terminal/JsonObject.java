package io.ottla.cli.terminal;

import java.util.List;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.io.JsonStringEncoder;

/** Builds a JSON object on one line, which {@link #toString} returns. Not thread-safe. */
public final class JsonObject {
  private final StringJoiner members = new StringJoiner(",", "{", "}");

  /** Returns the text as a quoted and escaped JSON string. */
  public static String quote(String text) {
    return '"' + new String(JsonStringEncoder.getInstance().quoteAsCharArray(text)) + '"';
  }

  /** Adds a null, a boolean or an integer. Any other value is added as a string. */
  public JsonObject put(String name, @Nullable Object value) {
    boolean isLiteral = value == null || value instanceof Boolean || value instanceof Number;
    return putJson(name, isLiteral ? String.valueOf(value) : quote(String.valueOf(value)));
  }

  /** Adds an array, whose elements are the JSON texts of the items. */
  public <T> JsonObject putArray(String name, List<T> items, Function<T, String> toJson) {
    return putJson(name, items.stream().map(toJson).collect(Collectors.joining(",", "[", "]")));
  }

  /** Adds a value that is already JSON text. */
  public JsonObject putJson(String name, String json) {
    members.add(quote(name) + ":" + json);
    return this;
  }

  @Override
  public String toString() {
    return members.toString();
  }
}
