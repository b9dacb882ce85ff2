package io.ottla.http.codec;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.codec.ProduceBody.ProduceFields;
import io.ottla.http.json.Json;
import io.ottla.platform.json.Utf8;
import io.ottla.platform.result.ServiceException;
import io.ottla.testkit.Seeds;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the fast path, {@link ProduceScanner}, yields the same fields as {@link
 * ProduceParser}.
 */
class ProduceScannerTest {
  private final long seed = Seeds.current();
  private final Random random = new Random(seed);

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"topic\":\"t\",\"value\":{\"a\":[1,2.5e3,\"x\\n\",true,null]}}",
        "{\"topic\":\"t\",\"key\":\"\",\"value\":null}",
        "{\"topic\":\"t\",\"cluster\":\"c\",\"timeout_ms\":5,\"producer_id\":4294967297,"
            + "\"sequence\":0,\"results\":\"partitions\",\"events\":[{\"partition\":0,"
            + "\"timestamp\":17,\"key\":\"k\",\"value\":1},{\"key\":\"x\"}]}",
        "{ \"topic\" : \"t\" ,\r\n \"events\" : [ { \"value\" : \"ü\" } , { \"key\" : \"ü\" } ] }"
      })
  void fastPathHandlesSimpleBodies(String body) {
    assertThat(fieldValues(scan(body))).isEqualTo(fieldValues(parse(body)));
  }

  @Test
  void fastPathMatchesFullParserOnRandomBodies() {
    int fastPathCount = 0;
    for (int i = 0; i < 60_000; i++) {
      byte[] bytes = mutate(randomBody().getBytes(StandardCharsets.UTF_8));
      if (!Utf8.isValid(bytes, 0, bytes.length)) {
        continue;
      }
      ProduceFields scanned = ProduceScanner.read(bytes, 0, bytes.length);
      if (scanned != null) {
        fastPathCount++;
        ProduceFields parsed = ProduceParser.read(bytes, 0, bytes.length);
        assertThat(fieldValues(scanned))
            .as("seed %d %s", seed, new String(bytes, StandardCharsets.UTF_8))
            .isEqualTo(fieldValues(parsed));
      }
    }
    assertThat(fastPathCount).isGreaterThan(5_000);
  }

  @Test
  void fastPathAndFullParserHaveSameDepthLimit() {
    for (int depth = Json.MAX_DEPTH - 5; depth < Json.MAX_DEPTH + 3; depth++) {
      String value = "[".repeat(depth) + "]".repeat(depth);
      for (String body :
          List.of(
              "{\"topic\":\"t\",\"value\":" + value + "}",
              "{\"topic\":\"t\",\"events\":[{\"value\":" + value + "}]}")) {
        boolean scanned = scan(body) != null;
        boolean parsed;
        try {
          parsed = parse(body) != null;
        } catch (ServiceException e) {
          parsed = false;
        }
        assertThat(scanned).as("depth %d", depth).isEqualTo(parsed);
      }
    }
  }

  private static List<Object> fieldValues(ProduceFields fields) {
    List<Object> values = new ArrayList<>();
    Collections.addAll(
        values, fields.topic, fields.cluster, fields.results, fields.fieldBesideEvents);
    Collections.addAll(values, fields.producerId, fields.sequence, fields.timeoutMs, fields.events);
    values.add(fields.events == null ? fields.singleEvent : null);
    return values;
  }

  private String randomBody() {
    List<String> fields = new ArrayList<>();
    fields.add("\"topic\":" + space() + pick("\"t\"", "\"\"", "null", "1", "\"\\u0041\""));
    maybeAdd(fields, "\"cluster\":" + pick("\"c\"", "null", "\"ü\""));
    maybeAdd(fields, "\"timeout_ms\":" + pick("1", "60000", "60001", "0", "null", "1.0", "01"));
    maybeAdd(fields, "\"producer_id\":" + pick("1", "0", "4294967297", "123456789012345678"));
    maybeAdd(fields, "\"sequence\":" + pick("0", "7", "1234567890123456789", "-1"));
    maybeAdd(fields, "\"results\":" + pick("\"events\"", "\"partitions\"", "null"));
    if (random.nextBoolean()) {
      List<String> events = new ArrayList<>();
      for (int i = random.nextInt(4); i >= 0; i--) {
        events.add("{" + String.join(",", randomEventFields()) + "}");
      }
      fields.add("\"events\":" + space() + "[" + String.join("," + space(), events) + "]");
    } else {
      fields.addAll(randomEventFields());
    }
    Collections.shuffle(fields, random);
    return space() + "{" + String.join(space() + ",", fields) + "}" + space();
  }

  private List<String> randomEventFields() {
    List<String> fields = new ArrayList<>();
    maybeAdd(fields, "\"key\":" + pick("\"k\"", "\"\"", "null", "\"ü€\"", "\"\\\"\"", "3"));
    maybeAdd(fields, "\"partition\":" + pick("0", "3", "1000000", "1000001", "null", "-0"));
    maybeAdd(fields, "\"timestamp\":" + pick("0", "1732000000000", "null", "1e3"));
    maybeAdd(
        fields,
        "\"value\":"
            + space()
            + pick(
                "1",
                "null",
                "\"text\"",
                "{\"a\":[true,{}],\"b\":\"\\u00e4\\\\\"}",
                "[ ]",
                "-1.5E+7",
                "tru",
                "{\"a\":1,}"));
    maybeAdd(fields, "\"headers\":{}");
    Collections.shuffle(fields, random);
    if (random.nextInt(20) == 0 && !fields.isEmpty()) {
      fields.add(fields.getFirst());
    }
    return fields;
  }

  private void maybeAdd(List<String> fields, String field) {
    if (random.nextInt(3) == 0) {
      fields.add(field);
    }
  }

  private String space() {
    return pick("", "", "", " ", "\n\t");
  }

  private String pick(String... choices) {
    // Favor the first choice, which the fast path supports.
    return random.nextBoolean() ? choices[0] : choices[random.nextInt(choices.length)];
  }

  private byte[] mutate(byte[] bytes) {
    switch (random.nextInt(8)) {
      case 0 -> bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(128);
      case 1 -> bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
      default -> {
        // Leave the bytes unchanged.
      }
    }
    return bytes;
  }

  private static ProduceFields scan(String body) {
    byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
    return ProduceScanner.read(bytes, 0, bytes.length);
  }

  private static ProduceFields parse(String body) {
    byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
    return ProduceParser.read(bytes, 0, bytes.length);
  }
}
