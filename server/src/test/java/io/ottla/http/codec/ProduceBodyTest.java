package io.ottla.http.codec;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.ottla.cluster.serving.append.Event;
import io.ottla.http.codec.ProduceBody.RequestParams;
import io.ottla.http.codec.ProduceBody.ResultFormat;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.produce.ProducerSequence;
import io.ottla.storage.record.Header;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ProduceBodyTest {
  @Test
  void readsASingleEvent() {
    ProduceBody.Parsed parsed =
        read("{\"topic\":\"liked\",\"key\":\"u42\",\"value\":{\"post\":99}}");

    assertThat(parsed.resultFormat()).isEqualTo(ResultFormat.SINGLE);
    assertThat(parsed.request().topic()).isEqualTo("liked");
    assertThat(parsed.request().cluster()).isEmpty();
    assertThat(parsed.request().timeout()).isEqualTo(Duration.ofSeconds(10));
    Event event = parsed.request().events().getFirst();
    assertThat(text(event.key())).isEqualTo("u42");
    assertThat(text(event.value())).isEqualTo("{\"post\":99}");
    assertThat(event.headers()).isEmpty();
    assertThat(event.partition()).isNull();
    assertThat(event.timestampMs()).isEqualTo(Event.NO_TIMESTAMP);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "#,'header_list':[],'events':[]",
        "'header_list':[],'events':null,#",
        "#,'key_base64':null,'value_text':null,'value_base64':null,'header_list':null",
        "'key_base64':null,'value_text':null,'value_base64':null,'header_list':null,#",
        "#,'delay_ms':0,'due_at':null",
        "'key':null,'value':null,'headers':{},'header_list':[],'events':[{#,'header_list':[]}]",
        "'events':[{'key':'k','value':7,'header_list':[{'name':'h','value':'x'}],'headers':{}}]",
        "'events':[{'key':'k','value':7,'header_list':[{'name':'h','value':'x','value_base64':null}]}]",
        "'events':[{'key':'k','value':7,'header_list':[{'name':'h','value':null,'value_base64':'eA=='}]}]"
      })
  void unsetFieldsDoNotAffectAnEvent(String fields) {
    String body = "{'topic':'t'," + fields.replace("#", "'key':'k','value':7,'headers':{'h':'x'}");

    Event event = read(body.replace('\'', '"') + "}").request().events().getFirst();

    assertThat(text(event.key())).isEqualTo("k");
    assertThat(text(event.value())).isEqualTo("7");
    assertThat(event.headers()).map(Header::name).containsExactly("h");
    assertThat(event.headers().getFirst().value()).asString(UTF_8).isEqualTo("x");
  }

  @Test
  void readsEveryFieldOfABatch() {
    ProduceBody.Parsed parsed =
        read(
            """
            {"events":[
               {"key":"a","value":1,"partition":2,"timestamp":1732,"headers":{"h":"x","i":"ü"}},
               {"key_base64":"/w==","value_base64":"AAE=","header_list":
                  [{"name":"h","value":"1"},{"name":"h","value_base64":"/w=="},{"name":"n","value":null}]},
               {}, {"value":null,"key":null,"headers":null,"partition":null,"timestamp":null}],
             "timeout_ms":1, "cluster":"c", "topic":"t"}
            """);

    assertThat(parsed.resultFormat()).isEqualTo(ResultFormat.EVENTS);
    assertThat(parsed.request().cluster()).contains("c");
    assertThat(parsed.request().timeout()).isEqualTo(Duration.ofMillis(1));
    assertThat(parsed.request().events()).hasSize(4);
    Event first = parsed.request().events().get(0);
    assertThat(first.partition()).isEqualTo(2);
    assertThat(first.timestampMs()).isEqualTo(1732);
    assertThat(first.headers().get(1).value()).isEqualTo("ü".getBytes(UTF_8));
    Event second = parsed.request().events().get(1);
    assertThat(text(second.key())).isEqualTo("\u00ff");
    assertThat(text(second.value())).isEqualTo("\u0000\u0001");
    assertThat(second.headers()).hasSize(3);
    assertThat(second.headers().get(1).value()).containsExactly(0xff);
    assertThat(second.headers().get(2).value()).isNull();
    for (Event tombstone : parsed.request().events().subList(2, 4)) {
      assertThat(tombstone.key()).isNull();
      assertThat(tombstone.value()).isNull();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "1",
        "-0",
        "1.50",
        "1e400",
        "123456789012345678901234567890123456789012345678901234567890",
        "true",
        "false",
        "\"\"",
        "\"a b\"",
        "\"\\u00e9\\n\\\"\\\\\"",
        "\"é€😀\"",
        "[]",
        "{}",
        "[ 1 ,\n2 ]",
        "{ \"a\" : { \"b\" : [ ] } , \"a\":1 }",
        "\"\\ud800\""
      })
  void preservesValueBytesVerbatim(String value) {
    for (String template :
        new String[] {
          "{\"topic\":\"t\",\"value\":%s}",
          "{\"value\":%s,\"topic\":\"t\"}",
          " {\t\"value\" :\r\n %s  , \"topic\" : \"t\" } ",
          "\ufeff{\"topic\":\"t\",\"events\":[ {\"value\": %s } ]}",
          "{\"topic\":\"ü\",\"events\":[{\"value\":0},{\"key\":\"ü\",\"value\":%s,\"timestamp\":1}]}"
        }) {
      Event last = read(template.formatted(value)).request().events().getLast();

      assertThat(last.value()).isEqualTo(ByteBuffer.wrap(value.getBytes(UTF_8)));
    }
  }

  @Test
  void readsProducerSequence() {
    String single = "{\"producer_id\":12,\"sequence\":0,\"topic\":\"t\",\"value\":1}";
    String batch =
        "{\"topic\":\"t\",\"sequence\":999999999999999999,\"results\":\"partitions\","
            + "\"events\":[{}],\"producer_id\":1}";

    ProduceBody.Parsed parsed = read(batch);

    assertThat(read(single).request().producer()).contains(new ProducerSequence(12, 0));
    assertThat(parsed.request().producer())
        .contains(new ProducerSequence(1, 999_999_999_999_999_999L));
    assertThat(parsed.resultFormat()).isEqualTo(ResultFormat.PARTITIONS);
    assertThat(read("{\"value\":1,\"topic\":\"t\",\"producer_id\":null}").request().producer())
        .isEmpty();
  }

  @Test
  void rejectsSequenceInsideEvent() {
    ServiceError error =
        parseError(
            "{\"topic\":\"t\",\"events\":[{},{\"sequence\":1}]}".getBytes(UTF_8),
            RequestParams.NONE);

    assertThat(error.attributes())
        .contains(new ErrorDetail.Field("sequence"), new ErrorDetail.Index(1));
  }

  @Test
  void readsKeysWithAndWithoutEscapes() {
    assertThat(text(readKey("\"\""))).isEmpty();
    assertThat(text(readKey("\"a\\u0062\\n\""))).isEqualTo("ab\n");
    assertThat(readKey("\"\\ud83d\\ude00é\"")).isEqualTo(ByteBuffer.wrap("😀é".getBytes(UTF_8)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "topic        | {}",
        "topic        | {\"value\":1}",
        "topic        | {\"topic\":null}",
        "topic        | {\"topic\":1}",
        "topic        | {\"topic\":[\"a\"]}",
        "topic        | {\"topic\":\"a\",\"topic\":\"a\"}",
        "topic        | {\"topic\":null,\"topic\":\"a\"}",
        "cluster      | {\"topic\":\"a\",\"cluster\":null,\"cluster\":null}",
        "results      | {\"topic\":\"a\",\"events\":[{}],\"results\":null,\"results\":\"events\"}",
        "timeout_ms   | {\"topic\":\"a\",\"timeout_ms\":null,\"timeout_ms\":5}",
        "sequence     | {\"topic\":\"a\",\"sequence\":null,\"sequence\":null}",
        "producer_id  | {\"topic\":\"a\",\"producer_id\":null,\"producer_id\":null}",
        "key          | {\"topic\":\"a\",\"key\":null,\"key\":\"x\"}",
        "value        | {\"topic\":\"a\",\"value\":null,\"value\":null}",
        "cluster      | {\"topic\":\"a\",\"cluster\":{}}",
        "timeout_ms   | {\"topic\":\"a\",\"timeout_ms\":0}",
        "timeout_ms   | {\"topic\":\"a\",\"timeout_ms\":60001}",
        "timeout_ms   | {\"topic\":\"a\",\"timeout_ms\":-1}",
        "timeout_ms   | {\"topic\":\"a\",\"timeout_ms\":1.5}",
        "timeout_ms   | {\"topic\":\"a\",\"timeout_ms\":\"1\"}",
        "timeout_ms   | {\"topic\":\"a\",\"timeout_ms\":99999999999999999999999}",
        "timeout_ms   | {\"topic\":\"a\",\"timeout_ms\":5,\"timeout_ms\":5}",
        "key_base64   | {\"topic\":\"a\",\"key_base64\":5}",
        "key          | {\"topic\":\"a\",\"key\":\"x\",\"key\":\"x\"}",
        "key          | {\"topic\":\"a\",\"key\":\"\\ud800\"}",
        "key          | {\"topic\":\"a\",\"key\":\"\\udc00x\"}",
        "key_base64   | {\"topic\":\"a\",\"key\":\"x\",\"key_base64\":\"eA==\"}",
        "key_base64   | {\"topic\":\"a\",\"key_base64\":\"?\"}",
        "key_base64   | {\"topic\":\"a\",\"key_base64\":7}",
        "value_base64 | {\"topic\":\"a\",\"value\":1,\"value_base64\":\"eA==\"}",
        "value_base64 | {\"topic\":\"a\",\"value_base64\":\"e\"}",
        "value        | {\"topic\":\"a\",\"value\":1,\"value\":2}",
        "headers      | {\"topic\":\"a\",\"headers\":[]}",
        "headers      | {\"topic\":\"a\",\"headers\":{\"a\":1}}",
        "headers      | {\"topic\":\"a\",\"headers\":{\"a\":\"1\",\"a\":\"2\"}}",
        "header_list  | {\"topic\":\"a\",\"header_list\":{}}",
        "header_list  | {\"topic\":\"a\",\"header_list\":[1]}",
        "header_list  | {\"topic\":\"a\",\"header_list\":[{\"name\":\"x\"}]}",
        "header_list  | {\"topic\":\"a\",\"header_list\":[{\"value\":\"x\"}]}",
        "header_list  | {\"topic\":\"a\",\"header_list\":[{\"name\":\"x\",\"value\":1}]}",
        "header_list  |"
            + " {\"topic\":\"a\",\"header_list\":[{\"name\":\"x\",\"value\":\"\",\"y\":1}]}",
        "header_list  |"
            + " {\"topic\":\"a\",\"headers\":{\"h\":\"1\"},\"header_list\":[{\"name\":\"h\",\"value\":null}]}",
        "due_at    | {\"topic\":\"a\",\"delay_ms\":0,\"due_at\":\"2026-01-31\"}",
        "timestamp    | {\"topic\":\"a\",\"timestamp\":-1}",
        "timestamp    | {\"topic\":\"a\",\"timestamp\":9300000000000000000}",
        "timestamp    | {\"topic\":\"a\",\"timestamp\":\"2026\"}",
        "partition    | {\"topic\":\"a\",\"partition\":-1}",
        "partition    | {\"topic\":\"a\",\"partition\":1.0}",
        "partition    | {\"topic\":\"a\",\"partition\":4294967296}",
        "sequence     | {\"topic\":\"a\",\"producer_id\":1}",
        "sequence     | {\"topic\":\"a\",\"producer_id\":1,\"sequence\":-1}",
        "sequence     | {\"topic\":\"a\",\"producer_id\":1,\"sequence\":1.5}",
        "sequence     | {\"topic\":\"a\",\"producer_id\":1,\"sequence\":1234567890123456789}",
        "sequence     | {\"topic\":\"a\",\"producer_id\":1,\"sequence\":1,\"sequence\":1}",
        "producer_id  | {\"topic\":\"a\",\"producer_id\":0,\"sequence\":1}",
        "producer_id  | {\"topic\":\"a\",\"producer_id\":\"1\",\"sequence\":1}",
        "results      | {\"topic\":\"a\",\"results\":\"partitions\"}",
        "results      | {\"topic\":\"a\",\"events\":[{}],\"results\":\"x\"}",
        "producer_id  | {\"topic\":\"a\",\"sequence\":1}",
        "colour       | {\"topic\":\"a\",\"colour\":1}",
        "events       | {\"topic\":\"a\",\"events\":[]}",
        "events       | {\"topic\":\"a\",\"events\":{}}",
        "events       | {\"topic\":\"a\",\"events\":[{}],\"events\":[{}]}",
        "value        | {\"topic\":\"a\",\"events\":[{}],\"value\":1}",
        "key          | {\"topic\":\"a\",\"key\":\"k\",\"events\":[{}]}"
      })
  void reportsInvalidField(String field, String body) {
    ServiceError error = parseError(body.getBytes(UTF_8));

    assertThat(error.code()).isEqualTo(ErrorCode.INVALID_REQUEST);
    assertThat(error.attributes())
        .contains(new ErrorDetail.Field(field))
        .noneMatch(ErrorDetail.Index.class::isInstance);
    assertThat(error.detail()).doesNotContain("Exception", "tools.", "io.ottla").endsWith(".");
  }

  @Test
  void reportsIndexOfInvalidEvent() {
    ServiceError unknownField =
        parseError(
            "{\"topic\":\"a\",\"events\":[{},{\"value\":1},{\"keys\":1},{}]}".getBytes(UTF_8));
    ServiceError notAnObject = parseError("{\"topic\":\"a\",\"events\":[{},7]}".getBytes(UTF_8));
    ServiceError malformed =
        parseError("{\"topic\":\"a\",\"events\":[{\"value\":tru}]}".getBytes(UTF_8));
    ServiceError topicInEvent =
        parseError("{\"topic\":\"a\",\"events\":[{\"topic\":\"a\"}]}".getBytes(UTF_8));

    assertThat(unknownField.attributes())
        .contains(new ErrorDetail.Field("keys"), new ErrorDetail.Index(2));
    assertThat(notAnObject.attributes())
        .contains(new ErrorDetail.Field("events"), new ErrorDetail.Index(1));
    assertThat(malformed.attributes()).contains(new ErrorDetail.Index(0));
    assertThat(topicInEvent.attributes())
        .contains(new ErrorDetail.Index(0), new ErrorDetail.Field("topic"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "[]",
        "1",
        "null",
        "\"a\"",
        "{",
        "{\"topic\"",
        "{\"topic\":",
        "{\"topic\":\"a\"",
        "{\"topic\":\"a\",}",
        "{topic:\"a\"}",
        "{'topic':'a'}",
        "{\"topic\":\"a\"} x",
        "{\"topic\":\"a\"}{}",
        "{\"topic\":\"a\",\"value\":NaN}",
        "{\"topic\":\"a\",\"value\":01}",
        "{\"topic\":\"a\",\"value\":+1}",
        "{\"topic\":\"a\",\"value\":1.}",
        "{\"topic\":\"a\",\"value\":.5}",
        "{\"topic\":\"a\",\"value\":\"\\x\"}",
        "{\"topic\":\"a\",\"value\":\"\n\"}",
        "{\"topic\":\"a\",\"key\":\"\t\"}",
        "{\"topic\":\"a\",\"key\":\"unclosed",
        "{\"topic\":\"a\",\"value\":\"unclosed",
        "{\"topic\":\"a\",\"value\":[1,2}",
        "{\"topic\":\"a\",\"value\":/* */1}",
        "{\"topic\":\"a\",\"value\":1,,}",
        "{\"topic\":\"a\",\"events\":[{}",
        "{\"topic\":\"a\",\"events\":[{},]}",
        "\u0000{\"topic\":\"a\"}",
        "a=b"
      })
  void rejectsBodyThatIsNotAValidJsonObject(String body) {
    ServiceError error = parseError(body.getBytes(UTF_8));

    assertThat(error.code()).isEqualTo(ErrorCode.INVALID_REQUEST);
    assertThat(error.detail()).doesNotContain("Exception", "tools.", "Json").endsWith(".");
  }

  @Test
  void rejectsInvalidUtf8() {

    String[] invalidSequences = {
      "\u00ff", "\u00c0\u00af", "\u00ed\u00a0\u0080", "\u00f5\u0080\u0080\u0080", "\u00e2\u0082"
    };
    for (String bytes : invalidSequences) {
      assertThat(
              parseError(("{\"topic\":\"a\",\"value\":\"" + bytes + "\"}").getBytes(ISO_8859_1))
                  .detail())
          .contains("UTF-8");
    }
    assertThatThrownBy(() -> read("{\"topic\":\"a\",\"value\":1}".getBytes(UTF_16LE)))
        .isInstanceOf(ServiceException.class);
  }

  @Test
  void rejectsExcessiveNestingEventsAndHeaders() {
    String deep =
        "{\"topic\":\"a\",\"value\":" + "[".repeat(1_000_000) + "]".repeat(1_000_000) + "}";
    String deepObjects = "{\"topic\":\"a\",\"value\":" + "{\"a\":".repeat(1_000_000);
    String tooManyEvents =
        "{\"topic\":\"a\",\"events\":[" + "{},".repeat(ProduceBody.MAX_EVENTS) + "{}]}";
    String tooManyHeaders =
        "{\"topic\":\"a\",\"header_list\":["
            + "{\"name\":\"\",\"value\":\"\"},".repeat(100_001)
            + "]}";

    assertThat(parseError(deep.getBytes(UTF_8)).detail()).contains("deeper");
    assertThat(parseError(deepObjects.getBytes(UTF_8)).detail()).contains("deeper");
    assertThat(parseError(tooManyEvents.getBytes(UTF_8)).code())
        .isEqualTo(ErrorCode.BATCH_TOO_LARGE);
    assertThat(parseError(tooManyHeaders.getBytes(UTF_8)).attributes())
        .contains(new ErrorDetail.Field("header_list"));
  }

  @Test
  void acceptsQueryFieldsUnlessRepeatedInBody() {
    RequestParams queryFields =
        new RequestParams(
            Optional.of("t"),
            Optional.of("c"),
            OptionalInt.of(7),
            new ProducerParams(OptionalLong.of(3), Optional.empty(), OptionalLong.of(0)),
            Optional.empty());
    byte[] body = "{\"value\":1}".getBytes(UTF_8);

    ProduceBody.Parsed parsed = ProduceBody.read(body, body.length, queryFields);

    assertThat(parsed.request().topic()).isEqualTo("t");
    assertThat(parsed.request().cluster()).contains("c");
    assertThat(parsed.request().timeout()).isEqualTo(Duration.ofMillis(7));
    for (String field :
        new String[] {"topic", "cluster", "timeout_ms", "producer_id", "sequence"}) {
      String value = field.equals("topic") || field.equals("cluster") ? "\"t\"" : "1";
      byte[] duplicate = ("{\"" + field + "\":" + value + "}").getBytes(UTF_8);
      assertThat(parseError(duplicate, queryFields).attributes())
          .contains(new ErrorDetail.Field(field));
    }
  }

  private static ByteBuffer readKey(String json) {
    return read("{\"topic\":\"t\",\"key\":" + json + "}").request().events().getFirst().key();
  }

  private static ProduceBody.Parsed read(String body) {
    return read(body.getBytes(UTF_8));
  }

  private static ProduceBody.Parsed read(byte[] body) {
    return ProduceBody.read(body, body.length, RequestParams.NONE);
  }

  private static ServiceError parseError(byte[] body) {
    return parseError(body, RequestParams.NONE);
  }

  private static ServiceError parseError(byte[] body, RequestParams queryFields) {
    ServiceException e =
        catchThrowableOfType(
            ServiceException.class, () -> ProduceBody.read(body, body.length, queryFields));
    assertThat(e).as(new String(body, 0, Math.min(100, body.length), UTF_8)).isNotNull();
    return e.error();
  }

  private static String text(ByteBuffer bytes) {
    return ISO_8859_1.decode(bytes.duplicate()).toString();
  }
}
