package io.ottla.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.ottla.client.Header;
import io.ottla.client.producer.ProducerRecord;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecordsTest {
  @ParameterizedTest
  @ValueSource(strings = {"{bad", "", " ", "{} {}", "hello", "null", " null\n", "{\"a\":}"})
  void ofJsonRejectsInvalidJson(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ProducerRecord.ofJson("t", "k", text))
        .withMessageStartingWith("Invalid JSON value: ");
  }

  @Test
  void ofJsonStripsSurroundingWhitespace() {
    byte[] value = ProducerRecord.ofJson("t", "k", "\n {\"a\" : 1.00}\n").value();

    assertThat(value).asString(StandardCharsets.UTF_8).isEqualTo("{\"a\" : 1.00}");
  }

  @Test
  void dueTimeReplacesDelayAndEarlierDueTime() {
    ProducerRecord record =
        ProducerRecord.ofJson("t", "k", "{}")
            .withDueAt(Instant.ofEpochMilli(5))
            .withDelay(Duration.ofHours(1))
            .withDueAt(Instant.ofEpochMilli(7));

    assertThat(record.delayMs()).isZero();
    assertThat(record.headers()).hasToString("[ottla-due=7]");
  }

  @Test
  void toStringShowsAbbreviatedKeyAndValue() {
    byte[] longValue = "é".repeat(300).getBytes(StandardCharsets.UTF_8);
    ConsumerRecord record =
        new ConsumerRecord(
            "t",
            1,
            17,
            5,
            new byte[] {(byte) 0xff, 0},
            longValue,
            List.of(Header.of("a", "b")),
            "uid-17",
            null,
            null,
            null);

    assertThat(record)
        .hasToString(
            "ConsumerRecord[topic=t, partition=1, offset=17, timestamp=5, key=2 bytes, value="
                + "é".repeat(100)
                + "… (600 bytes), headers=[a=b]]");
    assertThat(ProducerRecord.ofJson("t", "u42", "{}"))
        .hasToString(
            "ProducerRecord[topic=t, partition=null, timestamp=null, key=u42, value={},"
                + " headers=[]]");
  }
}
