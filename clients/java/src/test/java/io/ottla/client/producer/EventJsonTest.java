package io.ottla.client.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.client.Header;
import io.ottla.client.OttlaException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class EventJsonTest {
  private static final byte[] INVALID_UTF8 = {(byte) 0xff, 1};

  @Test
  void embedsJsonValueVerbatim() {
    assertThat(encode(ProducerRecord.ofJson("t", "k", "{ \"a\" : 1.0 }")))
        .isEqualTo("\"timestamp\":7,\"key\":\"k\",\"value\":{ \"a\" : 1.0 }}");
  }

  @Test
  void encodesNonJsonAsBase64() {
    assertThat(encode(record(null, utf8("hello")))).contains("\"value_base64\":\"aGVsbG8=\"");
    assertThat(encode(record(null, utf8("null")))).contains("\"value_base64\":\"bnVsbA==\"");
    assertThat(encode(record(null, new byte[0]))).contains("\"value_base64\":\"\"");
    assertThat(encode(record(INVALID_UTF8, INVALID_UTF8)))
        .isEqualTo("\"timestamp\":7,\"key_base64\":\"/wE=\",\"value_base64\":\"/wE=\"}");
  }

  @Test
  void writesExplicitNullForTombstone() {
    assertThat(encode(record(utf8("k"), null)))
        .isEqualTo("\"timestamp\":7,\"key\":\"k\",\"value\":null}");
  }

  @Test
  void escapesKeys() {
    assertThat(encode(record(utf8("\"\\\u0001é"), null))).contains("\"key\":\"\\\"\\\\\\u0001é\"");
  }

  @Test
  void encodesTextHeadersWithUniqueNamesAsObject() {
    ProducerRecord record =
        record(null, null).withHeader(Header.of("a", "1")).withHeader(Header.of("b", "é"));

    assertThat(encode(record)).endsWith(",\"headers\":{\"a\":\"1\",\"b\":\"é\"}}");
  }

  @Test
  void encodesDuplicateBinaryOrNullHeadersAsList() {
    ProducerRecord record =
        record(null, null)
            .withHeader(Header.of("a", "1"))
            .withHeader(new Header("a", INVALID_UTF8))
            .withHeader(new Header("a", null));

    assertThat(encode(record))
        .endsWith(
            ",\"header_list\":[{\"name\":\"a\",\"value\":\"1\"},"
                + "{\"name\":\"a\",\"value_base64\":\"/wE=\"},{\"name\":\"a\",\"value\":null}]}");
  }

  @Test
  void preservesExplicitTimestampAndRejectsNegative() {
    assertThat(encode(record(null, null).withTimestamp(0)))
        .isEqualTo("\"timestamp\":0,\"value\":null}");
    assertThatThrownBy(() -> encode(record(null, null).withTimestamp(-1)))
        .isInstanceOf(OttlaException.class)
        .hasMessageContaining("timestamp");
  }

  @Test
  void idMustBe1To256BytesOfValidUtf8() {
    assertThat(encode(record(null, null).withId("é".repeat(128)))).contains("\"id\":\"éé");
    for (String id : List.of("", "é".repeat(129), "\ud83d")) {
      assertThatThrownBy(() -> encode(record(null, null).withId(id)))
          .hasFieldOrPropertyWithValue("code", "invalid_record");
    }
  }

  private static ProducerRecord record(byte[] key, byte[] value) {
    return new ProducerRecord("t", null, null, key, value, List.of(), null);
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String encode(ProducerRecord record) {
    return new String(
        new PendingRecord(
                record.timestamp() == null ? record.withTimestamp(7) : record, (_, _) -> {})
            .encodedFields,
        StandardCharsets.UTF_8);
  }
}
