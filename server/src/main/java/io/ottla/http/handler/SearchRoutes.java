package io.ottla.http.handler;

import static io.ottla.http.routing.RequestHandler.orProblem;
import static io.ottla.security.authorization.Action.CONSUME;

import io.ottla.http.codec.EventJson;
import io.ottla.http.codec.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.json.KeyPointer;
import io.ottla.http.json.PointedValue;
import io.ottla.http.json.Utf8;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.service.Services;
import io.ottla.service.search.CorruptOffsetRange;
import io.ottla.service.search.EventFilter;
import io.ottla.service.search.FoundEvent;
import io.ottla.service.search.SearchRequest;
import io.ottla.service.search.SearchResult;
import io.ottla.service.search.ValuePredicate;
import io.ottla.state.group.model.StartFrom;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** The route of searches. Thread-safe. */
public final class SearchRoutes {
  private static final int USUAL_BYTES = 16 * 1024;

  private final Services use;

  public SearchRoutes(Services use) {
    this.use = use;
  }

  public List<Route> routes() {
    return List.of(Route.listing("/search", this::search).needs(CONSUME));
  }

  /** {@code GET /search}: the events of a topic that meet some conditions, the newest first. */
  private Reply search(Request request) throws InvalidJsonException, ProblemException {
    SearchRequest wanted = SearchQuery.read(request);
    return Reply.json(200, json(orProblem(use.searchEvents(request.rights()).search(wanted))));
  }

  private static JsonBuffer json(SearchResult result) {
    JsonBuffer out = new JsonBuffer(USUAL_BYTES);
    out.raw("{\"topic\":").string(result.topic()).raw(",\"events\":[");
    boolean comma = false;
    for (FoundEvent found : result.events()) {
      out.raw(comma ? "," : "");
      EventJson.writeEvent(out, result.topic(), found.partition(), found.event());
      comma = true;
    }
    out.raw("],\"scanned_events\":").number(result.searchedOffsets());
    out.raw(",\"remaining_events\":").number(result.remainingOffsets());
    if (result.cursor().isPresent()) {
      out.raw(",\"cursor\":").string(result.cursor().get());
    }
    if (!result.corruptRanges().isEmpty()) {
      writeDamaged(out, result.corruptRanges());
    }
    return out.raw(result.fromLeaders() ? "}" : ",\"leader\":false}");
  }

  private static void writeDamaged(JsonBuffer out, List<CorruptOffsetRange> damaged) {
    out.raw(",\"damaged\":[");
    boolean comma = false;
    for (CorruptOffsetRange range : damaged) {
      out.raw(comma ? ",{" : "{").raw("\"partition\":").number(range.partition());
      out.raw(",\"from\":").number(range.fromOffset());
      out.raw(",\"to\":").number(range.nextOffset()).raw('}');
      comma = true;
    }
    out.raw(']');
  }

  /** Reads the parameters of a {@code GET /search}. Stateless. */
  private static final class SearchQuery {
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

    private static Optional<ValuePredicate> value(Fields fields) throws InvalidJsonException {
      Optional<String> pointer = fields.text("pointer");
      Optional<String> expected = fields.text("equals");
      if (pointer.isEmpty()) {
        if (expected.isPresent()) {
          throw fields.invalid(
              "equals", "needs a \"pointer\" to the value that it is compared with");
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
}
