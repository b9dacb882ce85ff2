package io.ottla.http.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.ottla.cluster.serving.append.Event;
import io.ottla.http.json.Json;
import io.ottla.http.json.KeyPointer;
import io.ottla.http.json.RandomJson;
import io.ottla.platform.json.Utf8;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceException;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Tests the parsing of NDJSON lines as events and as values, using Jackson as the oracle. */
class LinesTest {
  private static final EventLine PARSER = new EventLine();
  private static final int LINE_COUNT = TestScale.of(1_000, 8_000);
  private static final ObjectMapper MAPPER = new ObjectMapper();
  private static final String MUTATION_CHARS = "{}[]\",:.-+e019 \t\\/ubnrtlsf\u0001\u007fé€";

  static LongStream seeds() {
    return LongStream.range(0, 4).map(i -> Seeds.current() + i);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void fastPathParsesSameEventAsFullParser(long seed) {
    Random random = new Random(seed);
    int fastPathCount = 0;
    int invalidCount = 0;
    for (int i = 0; i < LINE_COUNT; i++) {
      byte[] line = pad(random, mutate(random, randomEvent(random)));
      int from = Json.skipWhitespace(line, 3, line.length - 3);
      int to = Json.skipTrailingWhitespace(line, from, line.length - 3);
      Event scanned = EventLine.parseFast(line, from, to);
      Event parsed = parseOrNull(line, from, to);

      if (scanned != null) {
        assertThat(scanned).as("seed %d: %s", seed, new String(line, UTF_8)).isEqualTo(parsed);
        fastPathCount++;
      }
      invalidCount += parsed == null ? 1 : 0;
    }
    assertThat(fastPathCount).isGreaterThan(LINE_COUNT / 10);
    assertThat(invalidCount).isBetween(LINE_COUNT / 20, LINE_COUNT * 9 / 10);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void acceptsValueLineExactlyIfJacksonDoes(long seed) {
    Random random = new Random(seed);
    for (int i = 0; i < LINE_COUNT; i++) {
      String text = mutate(random, RandomJson.value(random, 0).replaceAll("[\r\n]", " "));
      byte[] line = pad(random, text);
      int from = Json.skipWhitespace(line, 3, line.length - 3);
      int to = Json.skipTrailingWhitespace(line, from, line.length - 3);
      boolean valid = isJson(line, from, to);
      if (from < to) {
        assertThat(isValueLine(line, from, to)).as("seed %d: %s", seed, text).isEqualTo(valid);
      }
    }
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void resolvesJsonPointerLikeJackson(long seed) {
    Random random = new Random(seed);
    int foundCount = 0;
    for (int i = 0; i < LINE_COUNT; i++) {
      String text = RandomJson.value(random, 0);
      JsonNode tree = MAPPER.readTree(text);
      String pointer = randomPointer(random, tree);
      JsonNode expected = tree.at(pointer);
      byte[] line = text.getBytes(UTF_8);
      KeyPointer keyPointer = KeyPointer.parse("key", pointer);

      if (expected.isString()) {
        assertThat(text(keyPointer.extractKey(line, 0, line.length, false)))
            .as("seed %d: %s in %s", seed, pointer, text)
            .isEqualTo(expected.asString());
        foundCount++;
      } else if (!expected.isNumber()) {
        assertThat(catchInvalid(keyPointer, text)).as("%s in %s", pointer, text).isNotNull();
      }
    }
    assertThat(foundCount).isGreaterThan(LINE_COUNT / 20);
  }

  private static String randomPointer(Random random, JsonNode tree) {
    StringBuilder pointer = new StringBuilder();
    JsonNode node = tree;
    while (node.isContainer() && !node.isEmpty() && random.nextInt(8) > 0) {
      if (node.isArray()) {
        int index = random.nextInt(node.size() + 1);
        pointer.append('/').append(index);
        node = node.path(index);
      } else {
        List<String> names = new ArrayList<>(node.propertyNames());
        String name = names.get(random.nextInt(names.size()));
        pointer.append('/').append(name.replace("~", "~0").replace("/", "~1"));
        node = node.get(name);
      }
    }
    return pointer.append(random.nextInt(10) == 0 ? "/x" : "").toString();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '\'',
      value = {
        "/a        | {\"a\":\"x\"}                       | x",
        "/a        | { \"b\" : [\"}\"] , \"a\" : 17 }    | 17",
        "/a        | {\"a\":-0.50e+3}                    | -0.50e+3",
        "/a        | {\"b\":{\"a\":1},\"a\":2}           | 2",
        "/a        | {\"a\":1,\"a\":2}                   | 1",
        "/a/1/b    | {\"a\":[0,{\"b\":\"\\u00e9\\n\"}]}  | 'é\n'",
        "/a~1b/~0  | {\"a/b\":{\"~\":\"y\"}}             | y",
        "/\\n      | {\"\\n\":1,\"\\\\n\":2}             | 2",
        "/é        | {\"\\u00e9\":1}                     | 1",
        "/         | {\"\":1}                            | 1",
        "/0        | {\"0\":1}                           | 1",
        "''        | 12                                  | 12"
      })
  void extractsKeyFromValue(String pointer, String line, String key) {
    byte[] bytes = line.getBytes(UTF_8);

    Event event =
        new ValueLine(KeyPointer.parse("key", pointer), /* keyOptional= */ false, 4)
            .parse(bytes, 0, bytes.length);

    assertThat(text(event.key())).isEqualTo(key);
    assertThat(text(event.value())).isEqualTo(line);
    assertThat(event.partition()).isEqualTo(4);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "/a   | {}",
        "/a   | {\"b\":1}",
        "/a   | {\"a\":null}",
        "/a   | {\"a\":true}",
        "/a   | {\"a\":{}}",
        "/a   | {\"a\":[]}",
        "/a/b | {\"a\":1}",
        "/a/- | {\"a\":[1]}",
        "/a/1 | {\"a\":[1]}",
        "/a/00| {\"a\":[1]}",
        "/a   | [1]",
        "/a   | null",
        "/a   | {\"a\":\"\\ud800\"}"
      })
  void rejectsLineWithoutValidKeyAtPointer(String pointer, String line) {
    ServiceException exception = catchInvalid(KeyPointer.parse("key", pointer), line);

    assertThat(exception.error().attributes()).contains(new ErrorDetail.Field("key"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "a/b", "/~", "/~2", "/a~", "#/a"})
  void rejectsInvalidJsonPointer(String pointer) {
    ServiceException exception =
        catchThrowableOfType(ServiceException.class, () -> KeyPointer.parse("key", pointer));

    assertThat(exception.error().attributes()).contains(new ErrorDetail.Field("key"));
  }

  @Test
  void nullValueIsTombstone() {
    byte[] line = "null{\"key\":\"k\",\"value\":null}".getBytes(UTF_8);

    Event value = new ValueLine(null, /* keyOptional= */ false, null).parse(line, 0, 4);
    Event event = new EventLine().parse(line, 4, line.length);

    assertThat(value.value()).isNull();
    assertThat(event.value()).isNull();
    assertThat(text(event.key())).isEqualTo("k");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{\"key_base64\":1}              | \"key_base64\" must be a base64 string",
        "{\"value\":1,\"value\":2}       | \"value\" is given twice",
        "{\"topic\":\"t\"}               | \"topic\" must be set on the request",
        "{\"sequence\":1}                | one sequence per request",
        "[]                              | Every event must be a JSON object",
        "{\"value\":1                    | The line is not valid JSON",
        "{\"value\":}                    | The line is not valid JSON at byte",
        "{} {}                           | Unexpected content after"
      })
  void describesErrorInInvalidLine(String line, String detail) {
    byte[] bytes = line.getBytes(UTF_8);

    ServiceException exception =
        catchThrowableOfType(
            ServiceException.class, () -> new EventLine().parse(bytes, 0, bytes.length));

    assertThat(exception.error().detail()).contains(detail);
  }

  @Test
  void fastPathAndFullParserHaveSameDepthLimit() {
    for (int depth : new int[] {Json.MAX_DEPTH - 1, Json.MAX_DEPTH}) {
      String value = "[".repeat(depth) + "]".repeat(depth);
      byte[] line = ("{\"value\":" + value + "}").getBytes(UTF_8);

      assertThat(EventLine.parseFast(line, 0, line.length) != null)
          .isEqualTo(parseOrNull(line, 0, line.length) != null)
          .isEqualTo(depth < Json.MAX_DEPTH);
    }
  }

  private static ServiceException catchInvalid(KeyPointer pointer, String text) {
    byte[] line = text.getBytes(UTF_8);
    return catchThrowableOfType(
        ServiceException.class, () -> pointer.extractKey(line, 0, line.length, false));
  }

  private static String randomEvent(Random random) {
    String value = RandomJson.value(random, 0).replaceAll("[\r\n]", " ");
    String key = RandomJson.value(random, 5).replaceAll("[\r\n]", " ");
    return switch (random.nextInt(10)) {
      case 8 ->
          "{\"timestamp\":"
              + (random.nextLong() >>> random.nextInt(64))
              + ",\"value\":"
              + value
              + "}";
      case 9 ->
          "{\"timestamp\":10,\"partition\":"
              + random.nextInt(2_000_000)
              + ",\"key\":\"k\",\"value\":"
              + value
              + "}";
      case 0 -> "{\"value\":" + value + "}";
      case 1 -> "{\"value\":" + value + ",\"key\":" + key + "}";
      case 2 -> "{ \"key\":" + key + ", \"value\" :" + value + " }";
      case 3 -> "{\"key\":\"k" + random.nextInt() + "é\",\"value\": " + value + " }";
      case 4 -> "{\"key\":" + key + ",\"value\":" + value + ",\"partition\":1}";
      case 5 -> "{\"value\":" + value + ",\"key\":\"é" + random.nextInt() + "\"}";
      case 6 -> "{\"value\":{\"a\":1,\"key\":\"k\"},\"key\":\"k\"}";
      default -> "{\"key\":\"u" + random.nextInt() + "\",\"value\":" + value + "}";
    };
  }

  private static String mutate(Random random, String text) {
    StringBuilder mutated = new StringBuilder(text);
    for (int remaining = random.nextInt(8) - 5; remaining > 0; remaining--) {
      int position = random.nextInt(mutated.length());
      char randomChar = MUTATION_CHARS.charAt(random.nextInt(MUTATION_CHARS.length()));
      switch (random.nextInt(3)) {
        case 0 -> mutated.setCharAt(position, randomChar);
        case 1 -> mutated.insert(position, randomChar);
        default -> mutated.deleteCharAt(position).append(' ');
      }
    }
    return mutated.toString();
  }

  /**
   * Pads the text on each side with three bytes that the parser must ignore, and occasionally
   * corrupts a byte of the text.
   */
  private static byte[] pad(Random random, String text) {
    byte[] bytes = ("\"1}" + text + "}\"1").getBytes(UTF_8);
    if (random.nextInt(20) == 0) {
      bytes[3 + random.nextInt(bytes.length - 6)] = (byte) random.nextInt(256);
    }
    return bytes;
  }

  private static Event parseOrNull(byte[] line, int from, int to) {
    try {
      return PARSER.parseFull(line, from, to);
    } catch (ServiceException e) {
      return null;
    }
  }

  private static boolean isValueLine(byte[] line, int from, int to) {
    try {
      return new ValueLine(null, /* keyOptional= */ false, null).parse(line, from, to) != null;
    } catch (ServiceException e) {
      return false;
    }
  }

  private static boolean isJson(byte[] bytes, int from, int to) {
    if (!Utf8.isValid(bytes, from, to)) {
      return false;
    }
    try (JsonParser parser = Json.parser(bytes, from, to)) {
      if (parser.nextToken() == null) {
        return false;
      }
      parser.skipChildren();
      parser.finishToken();
      return parser.nextToken() == null;
    } catch (JacksonException | IllegalStateException e) {
      return false;
    }
  }

  private static String text(ByteBuffer bytes) {
    return UTF_8.decode(bytes.duplicate()).toString();
  }
}
