package io.ottla.benchmarks.load;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Cycles endlessly through a fixed set of benchmark events. Not thread-safe.
 *
 * <p>The values are either the lines of a file or random letters, which compress poorly.
 */
public final class EventSource {
  private static final int RANDOM_EVENT_COUNT = 4_096;
  private static final String LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";

  private final List<String> values;
  private final List<String> keys;
  private final boolean keyed;
  private int nextIndex;

  private EventSource(List<String> values, List<String> keys, boolean keyed) {
    this.values = values;
    this.keys = keys;
    this.keyed = keyed;
  }

  /**
   * Creates a source from the lines of an NDJSON file. If {@code keyed}, the key of each event is
   * its {@code keyField} field.
   */
  public static EventSource fromFile(Path file, String keyField, boolean keyed) throws IOException {
    JsonMapper mapper = new JsonMapper();
    List<String> lines = Files.readAllLines(file);
    List<String> keys =
        lines.stream()
            .map(line -> mapper.readTree(line).path(keyField))
            .map(JsonNode::asString)
            .toList();
    return new EventSource(lines, keys, keyed);
  }

  /**
   * Creates a source whose values are JSON strings of random letters.
   *
   * @param valueBytes size of each value, including the quotes
   */
  public static EventSource random(int valueBytes, long seed, boolean keyed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<String> values =
        Stream.generate(() -> '"' + randomLetters(random, Math.max(0, valueBytes - 2)) + '"')
            .limit(RANDOM_EVENT_COUNT)
            .toList();
    List<String> keys =
        Stream.generate(() -> randomLetters(random, 8)).limit(RANDOM_EVENT_COUNT).toList();
    return new EventSource(values, keys, keyed);
  }

  private static String randomLetters(SplittableRandom random, int count) {
    StringBuilder letters = new StringBuilder(count);
    for (int i = 0; i < count; i++) {
      letters.append(LETTERS.charAt(random.nextInt(LETTERS.length())));
    }
    return letters.toString();
  }

  /** Returns the distinct values, as JSON text. */
  public List<String> values() {
    return List.copyOf(values);
  }

  /** Returns the mean value size in UTF-8 bytes. */
  public double meanValueBytes() {
    return values.stream()
        .mapToInt(value -> value.getBytes(StandardCharsets.UTF_8).length)
        .average()
        .orElseThrow();
  }

  /** Appends the JSON fields of the next event, without the enclosing braces. */
  void appendFields(StringBuilder json) {
    if (keyed) {
      json.append("\"key\":\"").append(keys.get(nextIndex)).append("\",");
    }
    json.append("\"value\":").append(values.get(nextIndex));
    nextIndex = (nextIndex + 1) % values.size();
  }
}
