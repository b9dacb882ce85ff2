package io.ottla.content.filter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the scanner with the parser. In documents, an apostrophe stands for a quote. */
class FieldScannerTest {
  private static final List<String> NAMES = List.of("a", "a", "b", "b", "é", "", "ab");
  private static final List<String> SCALARS =
      List.of(
          ("0 -0 7 -7 1.5 -0.0 1e3 2E-2 1e400 0.1234567890123456 999999999999999999"
               + " 9223372036854775807 9223372036854775808 -9223372036854775808"
               + " 123456789012345678901234567890 true false null '' 'x' 'é🙂' '\\n\\'' '\\ud800'"
               + " '\\u0078'")
              .split(" ", -1));
  private static final byte[] DAMAGE = "{}[]\",:\\ 0-.e\0\né".getBytes(UTF_8);
  private static final List<Filter> FILTERS =
      Stream.of(
              "value.a > 1",
              "value.a.b == 'x' || has(value.b)",
              "value.a.b.a <= 0 || value['é'] == null",
              "7 in value.b || size(value.a.a) > 1",
              "value[''] == true || value.ab.startsWith('é')")
          .map(Filter::compile)
          .toList();

  private final Random random = new Random(1);

  @Tag("merge")
  @Test
  void randomDocumentsHaveTheValuesSizesAndVerdictsOfAFullParse() {
    int documents = 20_000;
    int scannedCount = 0;
    for (int i = 0; i < documents; i++) {
      byte[] document = damage(object(0).replace('\'', '"').getBytes(UTF_8));
      Projection projection = projection(0);
      String description = new String(document, UTF_8) + " with " + projection;

      SizedValue scanned = FieldScanner.scan(document, projection);

      if (scanned != null) {
        scannedCount++;
        assertThat(CelValues.ofBytes(document)).as(description).isInstanceOf(String.class);
        assertThat(ValueParser.parse(new String(document, UTF_8), projection))
            .as(description)
            .contains(scanned);
      }
      Filter filter = pick(FILTERS);
      EventContent parsed = eventOf(document);
      assertThat(parsed.entireValue()).isPresent();
      assertThat(filter.evaluate(eventOf(document)))
          .as("%s on %s", filter, description)
          .isEqualTo(filter.evaluate(parsed));
    }
    assertThat(scannedCount).isBetween(documents / 3, documents * 9 / 10);
  }

  @Test
  void theLimitOnElementsAppliesToAllFieldsTogether() {
    var projection = new Projection(false, Map.of("a", Projection.ENTIRE, "b", Projection.ENTIRE));
    String half = "[" + "1,".repeat(ValueParser.MAX_ELEMENTS / 2 - 3) + "1]";
    String largest = "{\"a\":%s,\"b\":%s,\"b\":1}".formatted(half, half);

    assertThat(Optional.ofNullable(FieldScanner.scan(largest.getBytes(UTF_8), projection)))
        .map(SizedValue::elements)
        .contains(ValueParser.MAX_ELEMENTS);
    assertThat(eventOf(largest.replace("}", ",\"a\":1}").getBytes(UTF_8)).value(projection))
        .isEmpty();
  }

  private static EventContent eventOf(byte[] value) {
    return new EventContent("t", new StoredRecord(0, 0, null, ByteBuffer.wrap(value), List.of()));
  }

  private String object(int depth) {
    return Stream.generate(() ->
            padded("'" + (random.nextInt(50) == 0 ? "\\u0061" : pick(NAMES)) + "'")
                + ":"
                + value(depth + 1))
        .limit(random.nextInt(5))
        .collect(Collectors.joining(",", padded("{"), padded("}")));
  }

  private String value(int depth) {
    int kind = depth > 5 ? 99 : random.nextInt(100);
    if (kind == 0) {
      int levels = 499 - depth + random.nextInt(4); // around the limit
      return "[".repeat(levels) + "]".repeat(levels);
    }
    return padded(
        kind < 35
            ? object(depth)
            : kind < 45 ? "[" + value(depth + 1) + "," + value(depth + 1) + "]" : pick(SCALARS));
  }

  private String padded(String token) {
    return random.nextInt(8) == 0 ? " \t" + token + "\r\n" : token;
  }

  /** Replaces a byte of some documents, or appends one. */
  private byte[] damage(byte[] document) {
    if (random.nextInt(3) > 0) {
      return document;
    }
    int position = random.nextInt(document.length + 1);
    byte[] damaged = Arrays.copyOf(document, Math.max(document.length, position + 1));
    damaged[position] = DAMAGE[random.nextInt(DAMAGE.length)];
    return damaged;
  }

  private Projection projection(int depth) {
    if (depth > 0 && random.nextInt(5) < depth) {
      return random.nextBoolean() ? Projection.ENTIRE : Projection.SHALLOW;
    }
    Map<String, Projection> fields = new HashMap<>();
    for (int i = 0; i < 3; i++) {
      fields.put(pick(NAMES), projection(depth + 1));
    }
    return new Projection(false, fields);
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
