package io.ottla.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Builds and splits the inputs of a {@link FuzzTarget}. Stateless. */
public final class FuzzInputs {
  /**
   * Separates the parts of an input, such as a schema and a value. ASCII calls it the record
   * separator.
   */
  public static final String SEPARATOR = "\u001e";

  private FuzzInputs() {}

  /** Encodes texts in UTF-8, with double quotes in place of single ones. */
  public static List<byte[]> texts(String... texts) {
    return Stream.of(texts).map(text -> text.replace('\'', '"').getBytes(UTF_8)).toList();
  }

  /**
   * Splits an input at its first separators into exactly {@code count} parts. Missing ones are
   * empty.
   */
  public static List<byte[]> split(byte[] input, int count) {
    String[] parts = new String(input, ISO_8859_1).split(SEPARATOR, count);
    return IntStream.range(0, count)
        .mapToObj(i -> i < parts.length ? parts[i].getBytes(ISO_8859_1) : new byte[0])
        .toList();
  }

  /** Reads lines of the form {@code name:value}, and skips others. */
  public static Map<String, String> headers(byte[] lines) {
    return new String(lines, ISO_8859_1)
        .lines()
        .map(line -> line.split(":", 2))
        .filter(pair -> pair.length == 2)
        .collect(
            Collectors.toMap(
                pair -> pair[0], pair -> pair[1], (first, _) -> first, LinkedHashMap::new));
  }

  /** Copies the remaining bytes of a buffer. */
  public static byte[] bytesOf(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(buffer.position(), bytes);
    return bytes;
  }

  /** Fails the input unless a property of the parser's result holds. */
  public static void require(boolean holds, String property) {
    if (!holds) {
      throw new AssertionError("expected that " + property);
    }
  }
}
