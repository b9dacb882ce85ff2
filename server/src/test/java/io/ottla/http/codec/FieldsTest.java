package io.ottla.http.codec;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.ottla.http.json.KnownFields;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.group.model.StartFrom;
import java.util.Map;
import java.util.Set;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FieldsTest {
  private static final Set<String> FIELD_NAMES = Set.of("text", "number", "flag", "from", "list");

  /** Reads one field. */
  private interface Getter {
    Object get(Fields fields);
  }

  @Test
  void readsSameValuesFromQueryAndBody() {
    Fields body = body("{\"text\":\"a\",\"number\":7,\"flag\":false,\"from\":\"latest\"}");
    Fields query = query(Map.of("text", "a", "number", "7", "flag", "false", "from", "latest"));

    for (Fields fields : new Fields[] {body, query}) {
      assertThat(fields.requiredText("text")).isEqualTo("a");
      assertThat(fields.integer("number", 0, 9)).hasValue(7);
      assertThat(fields.number("number")).hasValue(7);
      assertThat(fields.bool("flag")).contains(false);
      assertThat(fields.startFrom("from")).contains(new StartFrom.Latest());
    }
  }

  @Test
  void treatsNullAsAbsent() {
    Fields fields =
        body("{\"text\":null,\"number\":null,\"flag\":null,\"from\":null,\"list\":null}");

    assertThat(fields.has("text")).isFalse();
    assertThat(fields.text("text")).isEmpty();
    assertThat(fields.integer("number", 0, 9)).isEmpty();
    assertThat(fields.bool("flag")).isEmpty();
    assertThat(fields.startFrom("from")).isEmpty();
    assertThat(fields.objects("list", FIELD_NAMES)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "10",
        "-1",
        "7.0",
        "7e0",
        "\"7\"",
        "true",
        "[7]",
        "{}",
        "99999999999999999999999999999999"
      })
  void rejectsInvalidOrOutOfRangeIntegerInBody(String json) {
    assertRejected(
        body("{\"number\":" + json + "}"), "number", fields -> fields.integer("number", 0, 9));
  }

  @ParameterizedTest
  @ValueSource(strings = {"10", "", "-", "7.0", "0x7", "7 ", "seven", "99999999999999999999999999"})
  void rejectsInvalidOrOutOfRangeIntegerInQuery(String text) {
    assertRejected(
        query(Map.of("number", text)), "number", fields -> fields.integer("number", 0, 9));
  }

  @ParameterizedTest
  @ValueSource(strings = {"NaN", "Infinity", "1d", "0x1p3", " 1", "1e999", "", "1."})
  void rejectsInvalidNumber(String text) {
    assertRejected(query(Map.of("number", text)), "number", fields -> fields.number("number"));
  }

  @Test
  void rejectsWrongTypes() {
    assertRejected(body("{\"text\":1}"), "text", fields -> fields.text("text"));
    assertRejected(body("{\"flag\":\"true\"}"), "flag", fields -> fields.bool("flag"));
    assertRejected(query(Map.of("flag", "yes")), "flag", fields -> fields.bool("flag"));
    assertRejected(body("{\"list\":{}}"), "list", fields -> fields.objects("list", FIELD_NAMES));
    assertRejected(body("{\"list\":[1]}"), "list", fields -> fields.objects("list", FIELD_NAMES));
    assertRejected(
        body("{\"list\":[{},{\"bad\":1}]}"),
        "list[1].bad",
        fields -> fields.objects("list", FIELD_NAMES));
    assertRejected(
        body("{\"list\":[{\"text\":1}]}"),
        "list[0].text",
        fields -> fields.objects("list", FIELD_NAMES).getFirst().text("text"));
    assertRejected(body("{}"), "text", fields -> fields.requiredText("text"));
  }

  @Test
  void rejectsUnknownAndDuplicateFields() {
    assertFieldError("colour", () -> readBody("{\"colour\":1}"));
    assertFieldError("colour", () -> readBody("{\"colour\":null}"));
    assertFieldError(
        "colour",
        () ->
            Fields.read(
                Map.of("colour", "1"),
                new byte[0],
                0,
                KnownFields.of(FIELD_NAMES),
                MemoryReservation.unbounded()));
    assertFieldError("text", () -> readBody("{\"text\":\"a\",\"text\":\"a\"}"));
    assertFieldError(
        "list[0].text", () -> readBody("{\"list\":[{\"text\":\"a\",\"text\":\"b\"}]}"));
    assertFieldError(
        "text",
        () -> {
          byte[] json = "{\"text\":\"a\"}".getBytes(UTF_8);
          Fields.read(
              Map.of("text", "a"),
              json,
              json.length,
              KnownFields.of(FIELD_NAMES),
              MemoryReservation.unbounded());
        });
  }

  @Test
  void parsesTimestamps() {
    assertThat(parseStartFrom("1732000000000")).isEqualTo(new StartFrom.At(1732000000000L));
    assertThat(parseStartFrom("2026-01-01T00:00:00Z")).isEqualTo(new StartFrom.At(1767225600000L));
    assertThat(parseStartFrom("2026-01-01T02:00:00+02:00"))
        .isEqualTo(new StartFrom.At(1767225600000L));
    assertThat(parseStartFrom("2026-01-01T02:00:00 02:00"))
        .isEqualTo(new StartFrom.At(1767225600000L));
    assertThat(parseStartFrom("earliest")).isEqualTo(new StartFrom.Earliest());
    assertThat(body("{\"from\":5}").startFrom("from")).contains(new StartFrom.At(5));
    for (String bad : new String[] {"", "-1", "5.5", "soon", "2026-01-01T00:00:00"}) {
      assertRejected(query(Map.of("from", bad)), "from", fields -> fields.startFrom("from"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"[]", "1", "null", "{", "{}{}", "\"a\"", "{\"text\":}", "\u00ff"})
  void rejectsBodyThatIsNotAnObject(String json) {
    byte[] bytes = json.getBytes(ISO_8859_1);

    ServiceException e =
        catchThrowableOfType(
            ServiceException.class,
            () ->
                Fields.read(
                    Map.of(),
                    bytes,
                    bytes.length,
                    KnownFields.of(FIELD_NAMES),
                    MemoryReservation.unbounded()));

    assertThat(e.error().detail())
        .containsAnyOf("The body", "Unexpected content after")
        .doesNotContain("Exception");
  }

  @Test
  void rejectsDeeplyNestedBody() {
    String deep = "{\"list\":" + "[".repeat(100_000);

    ServiceException e = catchThrowableOfType(ServiceException.class, () -> readBody(deep));

    assertThat(e.error().detail()).contains("deeper");
  }

  private static StartFrom parseStartFrom(String text) {
    return query(Map.of("from", text)).startFrom("from").orElseThrow();
  }

  private static void assertRejected(Fields fields, String field, Getter getter) {
    assertFieldError(field, () -> getter.get(fields));
  }

  private static void assertFieldError(String field, ThrowingCallable call) {
    ServiceException e = catchThrowableOfType(ServiceException.class, call);
    assertThat(e).as(field).isNotNull();
    assertThat(e.error().attributes()).contains(new ErrorDetail.Field(field));
  }

  private static Fields body(String json) {
    try {
      return readBody(json);
    } catch (ServiceException e) {
      throw new AssertionError(e);
    }
  }

  private static Fields readBody(String json) {
    byte[] bytes = json.getBytes(UTF_8);
    return Fields.read(
        Map.of(), bytes, bytes.length, KnownFields.of(FIELD_NAMES), MemoryReservation.unbounded());
  }

  private static Fields query(Map<String, String> parameters) {
    try {
      return Fields.read(
          parameters, new byte[0], 0, KnownFields.of(FIELD_NAMES), MemoryReservation.unbounded());
    } catch (ServiceException e) {
      throw new AssertionError(e);
    }
  }
}
