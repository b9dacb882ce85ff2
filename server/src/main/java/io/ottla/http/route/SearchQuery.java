package io.ottla.http.route;

import io.ottla.broker.search.EventFilter;
import io.ottla.broker.search.SearchRequest;
import io.ottla.broker.search.ValueTest;
import io.ottla.groups.state.StartFrom;
import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.KeyPointer;
import io.ottla.http.json.PointedValue;
import io.ottla.http.json.Utf8;
import io.ottla.http.request.Request;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** Reads the parameters of a {@code GET /search}. Stateless. */
final class SearchQuery {
  private static final Set<String> KNOWN =
      Set.of(
          "topic",
          "cluster",
          "partition",
          "key",
          "text",
          "header",
          "pointer",
          "equals",
          "since",
          "until",
          "max_events",
          "cursor");
  private static final int DEFAULT_EVENTS = 100;
  private static final int MAX_EVENTS = 1_000;

  private SearchQuery() {}

  static SearchRequest read(Request request) throws InvalidJsonException {
    Fields fields = request.fields(KNOWN);
    OptionalLong since = time(fields, "since");
    OptionalLong until = time(fields, "until");
    if (since.isPresent() && until.isPresent() && since.getAsLong() > until.getAsLong()) {
      throw fields.invalid("since", "must not be later than \"until\"");
    }
    EventFilter filter =
        new EventFilter(
            bytes(fields, "key"),
            bytes(fields, "text"),
            fields.text("header"),
            value(fields),
            since,
            until);
    return new SearchRequest(
        fields.text("cluster"),
        fields.requiredText("topic"),
        fields.partition(),
        filter,
        codeOf(fields, since, until),
        fields.integer("max_events", 1, MAX_EVENTS).orElse(DEFAULT_EVENTS),
        fields.text("cursor"));
  }

  private static Optional<ByteBuffer> bytes(Fields fields, String name)
      throws InvalidJsonException {
    Optional<String> text = fields.text(name);
    return text.isPresent()
        ? Optional.of(ByteBuffer.wrap(Utf8.bytes(text.get(), name)))
        : Optional.empty();
  }

  private static Optional<ValueTest> value(Fields fields) throws InvalidJsonException {
    Optional<String> pointer = fields.text("pointer");
    Optional<String> expected = fields.text("equals");
    if (pointer.isEmpty()) {
      if (expected.isPresent()) {
        throw fields.invalid("equals", "needs a \"pointer\" to the value that it is compared with");
      }
      return Optional.empty();
    }
    return Optional.of(new PointedValue(KeyPointer.parse("pointer", pointer.get()), expected));
  }

  private static OptionalLong time(Fields fields, String name) throws InvalidJsonException {
    Optional<StartFrom> start = fields.startFrom(name);
    if (start.isEmpty()) {
      return OptionalLong.empty();
    }
    if (start.get() instanceof StartFrom.At(long timestampMs)) {
      return OptionalLong.of(timestampMs);
    }
    throw fields.invalid(
        name, "must be a time: milliseconds since 1970, or such as 2026-01-31T12:00:00Z");
  }

  /**
   * Returns a number by which a cursor knows its filters again. It is the same in every process.
   */
  private static int codeOf(Fields fields, OptionalLong since, OptionalLong until)
      throws InvalidJsonException {
    return List.of(
            fields.partition(),
            fields.text("key"),
            fields.text("text"),
            fields.text("header"),
            fields.text("pointer"),
            fields.text("equals"),
            since,
            until)
        .hashCode();
  }
}
