package io.ottla.http.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.json.JsonScanner;
import io.ottla.platform.json.JsonScanner.ScanResult;
import io.ottla.testkit.Seeds;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;

/** Compares {@link JsonScanner} with Jackson's parser on valid, nearly valid and invalid JSON. */
class JsonScannerTest {
  private static final int ITERATIONS = 3_000;
  private static final String MUTATION_CHARS =
      "{}[]\",:.-+eE0123456789 \t\r\n\\/ubfnrtruefalsnl\u0001\u007fé€";

  static LongStream seeds() {
    return LongStream.range(0, 4).map(i -> Seeds.current() + i);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void acceptsSameInputsAsJackson(long seed) {
    Random random = new Random(seed);
    int validCount = 0;
    for (int i = 0; i < ITERATIONS; i++) {
      StringBuilder text = new StringBuilder(RandomJson.value(random, 0));
      for (int remaining = random.nextInt(4); remaining > 0; remaining--) {
        mutate(text, random);
      }
      byte[] bytes = text.toString().getBytes(UTF_8);
      boolean expected = jacksonAccepts(bytes);
      assertThat(isValue(bytes, bytes.length)).as("seed %d: %s", seed, text).isEqualTo(expected);
      validCount += expected ? 1 : 0;
    }
    assertThat(validCount).isBetween(ITERATIONS / 10, ITERATIONS * 9 / 10);
  }

  private static void mutate(StringBuilder text, Random random) {
    int position = random.nextInt(text.length() + 1);
    char randomChar = MUTATION_CHARS.charAt(random.nextInt(MUTATION_CHARS.length()));
    if (random.nextBoolean() || position == text.length()) {
      text.insert(position, randomChar);
    } else if (random.nextBoolean()) {
      text.setCharAt(position, randomChar);
    } else if (text.length() > 1) {
      text.deleteCharAt(position);
    }
  }

  private static boolean jacksonAccepts(byte[] bytes) {
    try (JsonParser parser = Json.parser(bytes, 0, bytes.length)) {
      if (parser.nextToken() == null) {
        return false;
      }
      parser.skipChildren();
      return parser.nextToken() == null;
    } catch (JacksonException | IllegalStateException e) {
      return false;
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {499, 500, 501, 600})
  void hasSameDepthLimitAsJackson(int depth) {
    for (String text :
        new String[] {
          "[".repeat(depth) + "]".repeat(depth), "{\"a\":".repeat(depth) + "1" + "}".repeat(depth)
        }) {
      byte[] bytes = text.getBytes(UTF_8);

      assertThat(isValue(bytes, bytes.length))
          .isEqualTo(jacksonAccepts(bytes))
          .isEqualTo(depth <= 500);
    }
  }

  @Test
  void neverReadsPastEnd() {
    byte[] bytes = "{\"a\":[1,\"\\u00e9\",true,null,{\"b\":-1.5e+3}]}".getBytes(UTF_8);
    for (int to = 0; to < bytes.length; to++) {
      assertThat(isValue(bytes, to)).as("truncated at %d", to).isFalse();
    }
    assertThat(isValue(bytes, bytes.length)).isTrue();
  }

  @Test
  void detectsLineBreaksBetweenTokens() {
    assertThat(scan("{\"a\":\n1}")).isEqualTo(ScanResult.MULTI_LINE);
    assertThat(scan("[1,2\r]")).isEqualTo(ScanResult.MULTI_LINE);
    assertThat(scan("{\"a\": \"\\n\\r\", \"b\":[ ]}")).isEqualTo(ScanResult.ONE_LINE);
  }

  @Test
  void rejectsInvalidUtf8() {
    byte[] bytes = "[\"eight bytes and é\"]".getBytes(UTF_8);
    assertThat(isValue(bytes, bytes.length)).isTrue();
    for (int i = 2; i < bytes.length - 2; i++) {
      byte[] corrupt = bytes.clone();
      corrupt[i] = (byte) 0xff;
      assertThat(isValue(corrupt, corrupt.length)).as("byte %d", i).isFalse();
    }
  }

  private static ScanResult scan(String text) {
    byte[] bytes = text.getBytes(UTF_8);
    return JsonScanner.scan(bytes, 0, bytes.length);
  }

  private static boolean isValue(byte[] bytes, int to) {
    return JsonScanner.scan(bytes, 0, to) != ScanResult.NOT_JSON;
  }
}
