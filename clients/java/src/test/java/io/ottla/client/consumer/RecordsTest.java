package io.ottla.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.ottla.client.Header;
import io.ottla.client.ServerAddress;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.client.producer.RecordMetadata;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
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
  void consumerRecordsAreEqualOnlyIfEveryFieldIs() {
    assertValueEquality(() ->
        List.of(
            ConsumerRecord.builder("u", 0, 0).uid("a").build(),
            ConsumerRecord.builder("t", 1, 0).uid("a").build(),
            ConsumerRecord.builder("t", 0, 1).uid("a").build(),
            builder().build(),
            builder().uid("b").build(),
            builder().timestamp(1).build(),
            builder().key(new byte[1]).build(),
            builder().value(new byte[1]).build(),
            builder().headers(List.of(Header.of("a", "b"))).build(),
            builder().schemaId(1).build(),
            builder().keySchemaId(1).build(),
            builder().decodeError("why").build()));
  }

  private static ConsumerRecord.Builder builder() {
    return ConsumerRecord.builder("t", 0, 0).uid("a");
  }

  @Test
  void producerRecordsAreEqualOnlyIfEveryFieldIs() {
    ProducerRecord record = ProducerRecord.ofJson("t", "k", "1");

    assertValueEquality(() ->
        List.of(
            ProducerRecord.ofJson("t", "k", "1"),
            ProducerRecord.ofJson("u", "k", "1"),
            ProducerRecord.ofJson("t", "l", "1"),
            ProducerRecord.ofJson("t", "k", "2"),
            record.withPartition(0),
            record.withTimestamp(0),
            record.withHeader(Header.of("a", "b")),
            record.withId("a"),
            record.withDelay(Duration.ofSeconds(1)),
            record.withSchemaId(1),
            record.withKeySchemaId(1)));
  }

  @Test
  void copyKeepsEveryOtherField() {
    ProducerRecord record =
        ProducerRecord.ofJson("t", "k", "1")
            .withDelay(Duration.ofSeconds(1))
            .withSchemaId(2)
            .withKeySchemaId(3)
            .withTimestamp(4)
            .withHeader(Header.of("a", "b"))
            .withId("a")
            .withPartition(5);

    assertThat(record.withPartition(5))
        .isEqualTo(record)
        .returns(1000L, ProducerRecord::delayMs)
        .returns(2, ProducerRecord::schemaId)
        .returns(3, ProducerRecord::keySchemaId);
  }

  @Test
  void metadataIsEqualOnlyIfEveryFieldIs() {
    assertValueEquality(() ->
        List.of(
            new RecordMetadata("c", "t", 0, 0, 0, false),
            new RecordMetadata("d", "t", 0, 0, 0, false),
            new RecordMetadata("c", "u", 0, 0, 0, false),
            new RecordMetadata("c", "t", 1, 0, 0, false),
            new RecordMetadata("c", "t", 0, 1, 0, false),
            new RecordMetadata("c", "t", 0, 0, 1, false),
            new RecordMetadata("c", "t", 0, 0, 0, true)));
  }

  @Test
  void addressesAreEqualOnlyIfEveryFieldIs() {
    Path file = Path.of("a.pem");

    assertValueEquality(() ->
        List.of(
            ServerAddress.of("http://a"),
            ServerAddress.of("http://b"),
            ServerAddress.of("http://a,http://b"),
            ServerAddress.of("http://a").withToken("t"),
            ServerAddress.of("http://a").withCertificates(file),
            ServerAddress.of("http://a").withClientCertificate(file, null),
            ServerAddress.of("http://a").withClientCertificate(file, file)));
  }

  /** Asserts that each value equals its counterpart from a second call, and no other value. */
  private static void assertValueEquality(Supplier<List<Object>> distinctValues) {
    List<Object> values = distinctValues.get();
    List<Object> copies = distinctValues.get();

    for (int i = 0; i < values.size(); i++) {
      assertThat(copies).filteredOn(values.get(i)::equals).singleElement().isSameAs(copies.get(i));
      assertThat(values.get(i)).hasSameHashCodeAs(copies.get(i));
    }
  }

  @Test
  void toStringShowsAbbreviatedKeyAndValue() {
    byte[] longValue = "é".repeat(300).getBytes(StandardCharsets.UTF_8);
    ConsumerRecord record =
        ConsumerRecord.builder("t", 1, 17)
            .timestamp(5)
            .key(new byte[] {(byte) 0xff, 0})
            .value(longValue)
            .headers(List.of(Header.of("a", "b")))
            .uid("uid-17")
            .build();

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
