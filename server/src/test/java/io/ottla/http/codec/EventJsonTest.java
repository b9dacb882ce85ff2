package io.ottla.http.codec;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.serving.append.Event;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.json.RandomJson;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.storage.record.DecodedValue;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.StoredRecord;
import io.ottla.testkit.Seeds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Tests JSON encoding and decoding of events, using Jackson's tree model as the oracle. */
class EventJsonTest {
  private static final ObjectMapper MAPPER = new ObjectMapper();
  private static final int ITERATIONS = 200;
  private static final Topic TOPIC =
      new Topic(new UUID(0, 0xab), "liked", List.of(1, 2), TopicConfig.defaults(1), 0);

  @Test
  void writesEventInDocumentedFormat() {
    StoredRecord event = new StoredRecord(17, 1732, utf8("u42"), utf8("{\"post\":99}"), List.of());

    assertThat(toJson(event))
        .isEqualTo(
            "{\"topic\":\"liked\",\"partition\":1,\"offset\":17,\"timestamp\":1732,"
                + "\"key\":\"u42\",\"value\":{\"post\":99},\"headers\":{},"
                + "\"uid\":\"00000000000000ab-1-17-8874cf5b\"}");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "1",
        "-1.5e3",
        "true",
        "\"\"",
        "[]",
        "{\"a\": [1, {}]}",
        "\"é😀\"",
        "{\"a\":1,\"a\":2}"
      })
  void writesJsonValueVerbatim(String value) {
    assertThat(toJson(new StoredRecord(0, 0, null, utf8(value), List.of())))
        .contains("\"value\":" + value + ",");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "", " ", "null", " 1", "1 ", "\n{}", "{}\n", "01", "+1", ".5", "nul", "True", "{", "[1,]",
        "{\"a\"}", "\"", "\"\t\"", "'a'", "1 2", "{}{}", "\ufeff1", "NaN", "-", "/**/1", "\u0000"
      })
  void writesOtherValuesAsBase64(String value) {
    JsonNode event = MAPPER.readTree(toJson(new StoredRecord(0, 0, null, utf8(value), List.of())));

    assertThat(event.has("value")).isFalse();
    assertThat(Base64.getDecoder().decode(event.get("value_base64").asString()))
        .isEqualTo(value.getBytes(UTF_8));
  }

  @Test
  void writesDeeplyNestedValueAsBase64() {
    String deep = "[".repeat(600) + "]".repeat(600);

    assertThat(toJson(new StoredRecord(0, 0, null, utf8(deep), List.of())))
        .contains("value_base64");
  }

  @Test
  void distinguishesNullFromEmptyKeyAndValue() {
    assertThat(toJson(new StoredRecord(0, 0, null, null, List.of())))
        .contains("\"key\":null,\"value\":null");
    assertThat(toJson(new StoredRecord(0, 0, utf8(""), utf8(""), List.of())))
        .contains("\"key\":\"\",\"value_base64\":\"\"");
  }

  @Test
  void writesHeadersAsObjectAndFallsBackToList() {
    Header text = new Header("a", "ü\"".getBytes(UTF_8));
    Header binary = new Header("b", new byte[] {(byte) 0xff});
    Header nullValued = new Header("c", null);

    assertThat(headersJson(text)).contains("\"headers\":{\"a\":\"ü\\\"\"}");
    assertThat(headersJson(text, text))
        .contains("\"header_list\":[{\"name\":\"a\",\"value\":\"ü\\\"\"},{\"name\":\"a\",");
    assertThat(headersJson(binary, nullValued))
        .contains(
            "\"header_list\":[{\"name\":\"b\",\"value_base64\":\"/w==\"},"
                + "{\"name\":\"c\",\"value\":null}]");
  }

  @Test
  void writesBatchResultsByEvent() {
    ServiceError inDoubt = ServiceError.of(ErrorCode.NOT_COMMITTED, "x").possiblyAppended();
    ServiceError rejected = ServiceError.of(ErrorCode.NO_LEADER, "x").notAppended();
    JsonBuffer out = new JsonBuffer(16);

    EventJson.writeBatchResult(
        out,
        new ProduceResult(
            "c1",
            "t",
            List.of(
                new EventResult.Committed(1, 18, 5),
                new EventResult.Failed(0, inDoubt),
                new EventResult.Failed(1, rejected))));

    assertThat(out.toString())
        .isEqualTo(
            "{\"topic\":\"t\",\"cluster\":\"c1\",\"committed\":false,\"events\":[{\"partition\":1,\"offset\":18},"
                + "{\"error\":{\"status\":503,\"code\":\"not_committed\",\"retriable\":true,\"may_be_appended\":true}},"
                + "{\"error\":{\"status\":503,\"code\":\"no_leader\",\"retriable\":true,\"may_be_appended\":false}}]}");
  }

  @Test
  void writesBatchResultsByPartition() {
    ServiceError rejected = ServiceError.of(ErrorCode.NO_LEADER, "x").notAppended();
    JsonBuffer partial = new JsonBuffer(16);
    JsonBuffer complete = new JsonBuffer(16);

    PartitionsJson.write(
        partial,
        new ProduceResult(
            "c1",
            "t",
            List.of(
                new EventResult.Committed(10, 18, 5),
                new EventResult.Failed(2, rejected),
                new EventResult.Committed(10, 19, 5),
                new EventResult.Failed(2, rejected),
                new EventResult.Committed(0, 7, 5))));
    PartitionsJson.write(
        complete, new ProduceResult("c1", "t", List.of(new EventResult.Committed(1, 18, 5))));

    assertThat(partial.toString())
        .isEqualTo(
            "{\"topic\":\"t\",\"cluster\":\"c1\",\"committed\":false,\"count\":3,\"partitions\":{"
                + "\"0\":{\"first_offset\":7,\"last_offset\":7,\"count\":1},"
                + "\"2\":{\"error\":{\"status\":503,\"code\":\"no_leader\",\"retriable\":true,\"may_be_appended\":false}},"
                + "\"10\":{\"first_offset\":18,\"last_offset\":19,\"count\":2}}}");
    assertThat(complete.toString()).contains("\"committed\":true,\"count\":1,");
  }

  @ParameterizedTest
  @CsvSource({
    "0",
    "-1",
    "9",
    "10",
    "99999",
    "100000",
    "9223372036854775807",
    "-9223372036854775808",
    "1000000000000000000",
    "999999999999999999"
  })
  void writesNumbers(long number) {
    assertThat(new JsonBuffer(0).number(number).toString()).isEqualTo(Long.toString(number));
  }

  @Test
  void stringsRoundTripThroughJackson() {
    Random random = seededRandom();
    for (int iteration = 0; iteration < ITERATIONS; iteration++) {
      String text = RandomJson.text(random);

      assertThat(MAPPER.readTree(new JsonBuffer(0).string(text).toString()).asString())
          .isEqualTo(text);
    }
  }

  @Test
  void parsesSameEventsAsJackson() {
    Random random = seededRandom();
    for (int iteration = 0; iteration < ITERATIONS; iteration++) {
      List<RandomJson.ExpectedEvent> expected = new ArrayList<>();
      byte[] body = RandomJson.batch(random, expected).getBytes(UTF_8);

      List<Event> events =
          ProduceBody.read(body, body.length, ProduceBody.RequestParams.NONE).request().events();

      JsonNode tree = MAPPER.readTree(new String(body, UTF_8)).get("events");
      assertThat(events).hasSize(tree.size());
      for (int i = 0; i < events.size(); i++) {
        assertMatchesTree(events.get(i), tree.get(i), expected.get(i).valueText());
      }
    }
  }

  @Test
  void eventsRoundTripThroughParserAndWriter() {
    Random random = seededRandom();
    for (int iteration = 0; iteration < ITERATIONS; iteration++) {
      byte[] body = RandomJson.batch(random, new ArrayList<>()).getBytes(UTF_8);
      JsonNode tree = MAPPER.readTree(body).get("events");
      List<Event> events =
          ProduceBody.read(body, body.length, ProduceBody.RequestParams.NONE).request().events();
      for (int i = 0; i < events.size(); i++) {
        Event event = events.get(i);
        JsonNode rendered =
            MAPPER.readTree(
                toJson(new StoredRecord(i, 5, event.key(), event.value(), event.headers())));

        assertThat(rendered.hasNonNull("value")).isEqualTo(tree.get(i).hasNonNull("value"));
        if (rendered.hasNonNull("value")) {
          assertThat(rendered.get("value")).isEqualTo(tree.get(i).get("value"));
        }
        assertThat(rendered.hasNonNull("key")).isEqualTo(tree.get(i).hasNonNull("key"));
        assertThat(rendered.path("key").asString(""))
            .isEqualTo(tree.get(i).path("key").asString(""));
      }
    }
  }

  @Test
  void corruptBodyIsParsedOrRejectedWithoutUnexpectedException() {
    Random random = seededRandom();
    for (int iteration = 0; iteration < 5 * ITERATIONS; iteration++) {
      byte[] body = RandomJson.batch(random, new ArrayList<>()).getBytes(UTF_8);
      int position = random.nextInt(body.length);
      switch (random.nextInt(3)) {
        case 0 -> body[position] = (byte) random.nextInt(256);
        case 1 -> body = Arrays.copyOf(body, position);
        default ->
            System.arraycopy(body, 0, body, position, Math.min(position, body.length - position));
      }
      try {
        ProduceBody.Parsed parsed =
            ProduceBody.read(body, body.length, ProduceBody.RequestParams.NONE);
        // Any body that is accepted must also be accepted by Jackson, with the same topic. RFC 8259
        // allows unpaired surrogates in names, but Jackson does not, so they become other escapes.
        String text = new String(body, UTF_8).replaceAll("(?<=\\\\u)[dD][89a-fA-F]", "00");
        JsonNode tree = MAPPER.readTree(text);
        assertThat(parsed.request().topic()).isEqualTo(tree.get("topic").asString());
      } catch (ServiceException e) {
        assertThat(e.error().detail()).endsWith(".");
      }
    }
  }

  private static void assertMatchesTree(Event event, JsonNode tree, String valueText) {
    if (valueText == null) {
      assertThat(event.value()).isNull();
    } else {
      assertThat(UTF_8.decode(event.value().duplicate()).toString()).isEqualTo(valueText);
      assertThat(MAPPER.readTree(valueText)).isEqualTo(tree.get("value"));
    }
    if (tree.path("key").isString()) {
      assertThat(UTF_8.decode(event.key().duplicate()).toString())
          .isEqualTo(tree.get("key").asString());
    } else {
      assertThat(event.key()).isNull();
    }
    assertThat(event.headers()).hasSize(tree.path("headers").size());
    for (Header header : event.headers()) {
      assertThat(new String(header.value(), UTF_8))
          .isEqualTo(tree.get("headers").get(header.name()).asString());
    }
  }

  @Test
  void writesTextWithTooManyEscapesAsBase64() {
    String control = "\1".repeat(110_000);
    var half = new Header("h", "\1".repeat(55_000).getBytes(UTF_8));

    assertThat(toJson(new StoredRecord(0, 0, utf8(control), null, List.of(half, half))))
        .contains("\"key_base64\":", "\"value_base64\":")
        .doesNotContain("\\u0001");
    assertThat(headersJson(half)).contains("\"headers\":{\"h\":\"\\u0001");
  }

  @Test
  void reportsAnUndecodedKeyOnlyIfItsSchemaIsRegistered() {
    var event = new StoredRecord(0, 0, utf8("k"), utf8("1"), List.of());

    assertThat(toJson(event.withDecoded(new DecodedValue.Failed("too large", true), null)))
        .contains("\"key\":\"k\",\"value\":1,\"decode_error\":\"too large\"");
    assertThat(toJson(event.withDecoded(new DecodedValue.Failed("unknown", false), null)))
        .doesNotContain("decode_error");
  }

  private static Random seededRandom() {
    long seed = Seeds.current();
    System.out.println("seed: -Dottla.seed=" + seed);
    return new Random(seed);
  }

  private static String headersJson(Header... headers) {
    return toJson(new StoredRecord(0, 0, null, null, List.of(headers)));
  }

  private static String toJson(StoredRecord event) {
    JsonBuffer out = new JsonBuffer(0);
    EventJson.writeEvent(out, new EventJson.Source(TOPIC, 1), event, false);
    return out.toString();
  }

  private static ByteBuffer utf8(String text) {
    byte[] padded =
        ("xx" + new String(text.getBytes(UTF_8), ISO_8859_1) + "y").getBytes(ISO_8859_1);
    return ByteBuffer.wrap(padded, 2, padded.length - 3).asReadOnlyBuffer();
  }
}
