package io.ottla.http.handler;

import static io.ottla.security.authorization.Action.READ;

import io.ottla.http.codec.EventJson;
import io.ottla.http.codec.Fields;
import io.ottla.http.codec.Paging;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.json.Utf8;
import io.ottla.service.Services;
import io.ottla.service.search.CorruptOffsetRange;
import io.ottla.service.search.EventFilter;
import io.ottla.service.search.FoundEvent;
import io.ottla.service.search.SearchRequest;
import io.ottla.service.search.SearchResult;
import io.ottla.state.group.model.StartFrom;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** The route that searches a topic for events. Thread-safe. */
public final class SearchRoutes {
  private static final int INITIAL_BUFFER_BYTES = 16 * 1024;

  private final Services services;

  public SearchRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(Route.listing("/search", this::search).requires(READ));
  }

  /** {@code GET /search}: returns the events of a topic that match the filters, newest first. */
  private Reply search(Request request) {
    Fields fields = request.fields(SearchQuery.FIELDS);
    SearchRequest searchRequest = SearchQuery.parse(request, fields);
    return Reply.json(
        200, toJson(services.searchEvents(request.permissions()).search(searchRequest)));
  }

  private static JsonBuffer toJson(SearchResult result) {
    JsonBuffer out = new JsonBuffer(INITIAL_BUFFER_BYTES);
    out.raw("{\"topic\":").string(result.topic().name());
    out.raw(",\"cluster\":").string(result.cluster()).raw(",\"events\":[");
    boolean needsComma = false;
    for (FoundEvent match : result.events()) {
      out.raw(needsComma ? "," : "");
      EventJson.writeEvent(
          out, new EventJson.Source(result.topic(), match.partition()), match.event(), false);
      needsComma = true;
    }
    out.raw("],\"scanned_events\":").number(result.searchedOffsets());
    out.raw(",\"remaining_events\":").number(result.remainingOffsets());
    if (result.filterErrors() > 0) {
      out.raw(",\"filter_errors\":").number(result.filterErrors());
    }
    out.raw(",\"next_cursor\":");
    result.cursor().ifPresentOrElse(out::string, () -> out.raw("null"));
    if (!result.corruptRanges().isEmpty()) {
      writeCorruptRanges(out, result.corruptRanges());
    }
    return out.raw(result.fromLeaders() ? "}" : ",\"from_leader\":false}");
  }

  private static void writeCorruptRanges(JsonBuffer out, List<CorruptOffsetRange> ranges) {
    out.raw(",\"damaged\":[");
    boolean needsComma = false;
    for (CorruptOffsetRange range : ranges) {
      out.raw(needsComma ? ",{" : "{").raw("\"partition\":").number(range.partition());
      out.raw(",\"first_offset\":").number(range.fromOffset());
      out.raw(",\"last_offset\":").number(range.nextOffset() - 1).raw('}');
      needsComma = true;
    }
    out.raw(']');
  }

  /** Parses the parameters of {@code GET /search}. */
  private static final class SearchQuery {
    private static final Set<String> FIELDS =
        Set.of(
            "topic",
            "cluster",
            "partition",
            "key",
            "key_base64",
            "text",
            "loose",
            "header",
            "filter",
            "since",
            "until",
            "limit",
            "raw",
            "cursor");
    private static final int MAX_TEXT_BYTES = 1024;

    private SearchQuery() {}

    static SearchRequest parse(Request request, Fields fields) {
      OptionalLong since = parseTimestamp(fields, "since");
      OptionalLong until = parseTimestamp(fields, "until");
      if (since.isPresent() && until.isPresent() && since.getAsLong() > until.getAsLong()) {
        throw fields.invalid("since", "must not be later than \"until\"");
      }
      EventFilter filter =
          new EventFilter(
              fields.key(),
              parseText(fields),
              fields.bool("loose").orElse(false),
              fields.text("header"),
              since,
              until);
      return new SearchRequest(
          fields.text("cluster"),
          fields.requiredText("topic"),
          fields.partition(),
          filter,
          fields.hasPlainTextKey(),
          fields.filter(),
          filterHash(fields, since, until),
          Paging.parseLimit(fields),
          fields.text("cursor"),
          request.quota(),
          fields.bool("raw").orElse(false),
          request.memory().response());
    }

    private static Optional<ByteBuffer> parseText(Fields fields) {
      Optional<ByteBuffer> text =
          fields.has("text")
              ? Optional.of(ByteBuffer.wrap(Utf8.encode(fields.requiredText("text"), "text")))
              : Optional.empty();
      if (text.isPresent() && text.get().remaining() > MAX_TEXT_BYTES) {
        throw fields.invalid("text", "must have at most " + MAX_TEXT_BYTES + " bytes");
      }
      return text;
    }

    private static OptionalLong parseTimestamp(Fields fields, String name) {
      Optional<StartFrom> start = fields.startFrom(name);
      if (start.isEmpty()) {
        return OptionalLong.empty();
      }
      if (start.get() instanceof StartFrom.At(long timestampMs)) {
        return OptionalLong.of(timestampMs);
      }
      throw fields.invalid(
          name, "must be epoch milliseconds or a timestamp such as 2026-01-31T12:00:00Z");
    }

    /**
     * Returns a hash that ties a cursor to the filters it was created with. The hash is stable
     * across processes.
     */
    private static int filterHash(Fields fields, OptionalLong since, OptionalLong until) {
      return List.of(
                  fields.partition(),
                  fields.key(),
                  fields.text("text"),
                  fields.text("header"),
                  since,
                  until)
              .hashCode()
          + fields.text("filter").hashCode()
          + fields.bool("loose").hashCode();
    }
  }
}
