package io.ottla.http.handler.schedule;

import io.ottla.http.codec.Fields;
import io.ottla.http.json.KnownFields;
import io.ottla.platform.json.Utf8;
import io.ottla.security.authorization.Owner;
import io.ottla.service.schedule.ScheduleUpdate;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Parses the settings of a schedule, in requests and in manifests. Stateless. */
public final class ScheduleFields {
  /** The fields that define what a schedule publishes, and when. */
  public static final KnownFields DEFINITION =
      KnownFields.of(Set.of("cron", "time_zone", "topic", "key", "headers"))
          .withJsonField("value")
          .withSynonyms("time_zone", Set.of("timezone", "tz"));

  private static final int MAX_HEADERS = 20;

  private ScheduleFields() {}

  /** Parses the fields. A null key, value or {@code headers} removes the present one. */
  public static ScheduleUpdate parse(Fields fields, Optional<Owner> owner) {
    Optional<String> key = fields.text("key");
    key.ifPresent(text -> checkText(fields, "key", text));
    String value = fields.json("value").orElse("null");
    Predicate<String> isGiven = name -> fields.has(name) || fields.isNull(name);
    return new ScheduleUpdate(
        fields.text("cron"),
        fields.text("time_zone"),
        fields.text("topic"),
        present -> isGiven.test("key") ? key : present,
        isGiven.test("value") ? Optional.of(value) : Optional.empty(),
        isGiven.test("headers") ? Optional.of(parseHeaders(fields)) : Optional.empty(),
        fields.bool("paused"),
        owner);
  }

  private static Map<String, String> parseHeaders(Fields fields) {
    Map<String, String> headers = new HashMap<>();
    for (Map.Entry<String, Optional<String>> header : fields.scalars("headers").entrySet()) {
      String name = header.getKey();
      // Such headers would set due times, or ids that are not deduplicated.
      if (name.toLowerCase(Locale.ROOT).startsWith("ottla-")) {
        throw fields.invalid("headers", "must not have names that start with ottla-");
      }
      String value =
          header.getValue().orElseThrow(() -> fields.invalid("headers", "must not contain null"));
      checkText(fields, "headers", name + " " + value);
      headers.put(name, value);
    }
    if (headers.size() > MAX_HEADERS) {
      throw fields.invalid("headers", "must have at most " + MAX_HEADERS + " entries");
    }
    return headers;
  }

  /** In JSON, a control character takes three times the memory that a schedule is charged. */
  private static void checkText(Fields fields, String field, String text) {
    Utf8.encode(text, field);
    if (text.chars().anyMatch(Character::isISOControl)) {
      throw fields.invalid(field, "must not contain control characters");
    }
  }
}
