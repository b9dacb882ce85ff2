package io.ottla.http.handler.event;

import io.ottla.http.codec.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.service.consumer.poll.PollEvents;
import io.ottla.service.consumer.poll.PollEvents.PollRequest;
import io.ottla.service.consumer.poll.PollEvents.PollResult.NamedPartition;
import io.ottla.service.fetch.FetchRequest;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.state.group.model.StartFrom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;

/** The parameters of a {@code GET /events}. Immutable. */
final class EventsQuery {
  /**
   * The parameter that replaces the header of that name, for libraries that cannot set the header.
   */
  private static final String LAST_EVENT_ID = "lastEventId";

  private static final Set<String> KNOWN =
      Set.of(
          "topic",
          "topic_id",
          "cluster",
          "partition",
          "offset",
          "from",
          "until",
          "consumer_id",
          "group",
          "client_id",
          "cursor",
          "max_events",
          "max_bytes",
          "wait_ms",
          "auto_commit",
          "auto_commit_interval_ms",
          "session_timeout_ms",
          "paused",
          "follow",
          "cursors",
          "text",
          LAST_EVENT_ID);
  private static final List<String> OF_CONSUMERS =
      List.of(
          "consumer_id",
          "group",
          "client_id",
          "cursor",
          "auto_commit",
          "auto_commit_interval_ms",
          "session_timeout_ms",
          "paused");
  private static final Set<String> KNOWN_OF_PARTITION = Set.of("topic", "partition");
  private static final int DEFAULT_EVENTS = 500;
  private static final int MAX_EVENTS = 100_000;
  private static final int DEFAULT_BYTES = 1024 * 1024;
  private static final int MAX_BYTES = 16 * 1024 * 1024;

  private static final int DEFAULT_COMMIT_INTERVAL_MS = 1_000;
  private static final int MAX_COMMIT_INTERVAL_MS = 3_600_000;
  private static final int MIN_SESSION_TIMEOUT_MS = 1_000;
  private static final int MAX_SESSION_TIMEOUT_MS = 3_600_000;

  private static final int STREAM_EVENTS = 10_000;

  /**
   * The approximate size of what a stream holds for a client that stalls. A larger size would
   * hardly be faster.
   */
  private static final int STREAM_BYTES = 128 * 1024;

  private final Fields fields;
  private final EventsForm form;
  private final String lastEventId;
  private final Request request;

  private EventsQuery(Fields fields, EventsForm form, String lastEventId, Request request) {
    this.fields = fields;
    this.form = form;
    this.lastEventId = lastEventId;
    this.request = request;
  }

  static EventsQuery read(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(KNOWN);
    EventsForm form = EventsForm.of(request.accept(), fields);
    String inQuery = fields.text(LAST_EVENT_ID).orElse("");
    if (form != EventsForm.SERVER_SENT_EVENTS) {
      if (!inQuery.isEmpty()) {
        throw InvalidJsonException.field(
            LAST_EVENT_ID, "\"lastEventId\" belongs to answers in text/event-stream.");
      }
      return new EventsQuery(fields, form, "", request);
    }
    String inHeader = request.lastEventId().trim();
    return new EventsQuery(fields, form, inHeader.isEmpty() ? inQuery : inHeader, request);
  }

  EventsForm form() {
    return form;
  }

  /** Returns whether the client wants lines with cursors between the events. */
  boolean wantsCursors() throws InvalidJsonException {
    boolean wanted = fields.bool("cursors").orElse(false);
    if (wanted && form != EventsForm.LINES && form != EventsForm.LINE_STREAM) {
      throw InvalidJsonException.field(
          "cursors", "\"cursors\" belongs to answers in application/x-ndjson.");
    }
    return wanted;
  }

  /** Returns whether the client wants values that are text, but not JSON, as text. */
  boolean wantsText() throws InvalidJsonException {
    return fields.bool("text").orElse(false);
  }

  /** Returns whether this query reads a partition without a consumer. */
  boolean isOfPartition() {
    return fields.has("partition") || fields.has("offset");
  }

  private ReadLimits limits() throws InvalidJsonException {
    boolean follows = form.follows();
    int maxBytes =
        fields.integer("max_bytes", 1, MAX_BYTES).orElse(follows ? STREAM_BYTES : DEFAULT_BYTES);
    return new ReadLimits(
        fields
            .integer("max_events", 1, MAX_EVENTS)
            .orElse(follows ? STREAM_EVENTS : DEFAULT_EVENTS),
        follows ? Math.min(maxBytes, DEFAULT_BYTES) : maxBytes,
        fields.maxWait(),
        request.memory().answer());
  }

  FetchRequest fetchRequest() throws InvalidJsonException {
    if (!fields.has("partition")) {
      throw InvalidJsonException.field(
          "partition", "\"offset\" needs a \"partition\": every partition counts its own.");
    }
    for (String field : OF_CONSUMERS) {
      if (fields.has(field)) {
        throw InvalidJsonException.field(
            field,
            "\"partition\" reads without a consumer, so that \"" + field + "\" has no meaning.");
      }
    }
    OptionalLong offset = fields.longInteger("offset", 0, Long.MAX_VALUE);
    Optional<StartFrom> from = fields.startFrom("from");
    if (offset.isPresent() && from.isPresent()) {
      throw InvalidJsonException.field("from", "\"from\" stands instead of \"offset\".");
    }
    if (!lastEventId.isEmpty()) {
      offset = OptionalLong.of(offsetOf(lastEventId));
      from = Optional.empty();
    }
    if (offset.isEmpty() && from.isEmpty()) {
      from = Optional.of(new StartFrom.Earliest());
    }
    if (fields.has("until") && form == EventsForm.SERVER_SENT_EVENTS) {
      throw fields.invalid(
          "until", "does not work with text/event-stream; use application/x-ndjson");
    }
    return new FetchRequest(
        fields.text("cluster"),
        fields.requiredText("topic"),
        topicId(),
        fields.partition().getAsInt(),
        offset.isPresent() ? Optional.of(offset.getAsLong()) : Optional.empty(),
        from,
        fields.startFrom("until"),
        limits());
  }

  private Optional<UUID> topicId() throws InvalidJsonException {
    Optional<String> text = fields.text("topic_id");
    try {
      Optional<UUID> id = text.map(UUID::fromString);
      if (id.map(UUID::toString).equals(text.map(given -> given.toLowerCase(Locale.ROOT)))) {
        return id;
      }
    } catch (IllegalArgumentException e) {
      // refused below
    }
    throw fields.invalid("topic_id", "must be the id of a topic, as answers have it");
  }

  private static long offsetOf(String lastEventId) throws InvalidJsonException {
    try {
      long offset = Long.parseLong(lastEventId);
      if (offset >= 0) {
        return offset;
      }
    } catch (NumberFormatException e) {
      // refused below
    }
    throw InvalidJsonException.field(
        "Last-Event-ID", "\"Last-Event-ID\" must be the id of one of this stream's events.");
  }

  PollRequest pollRequest() throws InvalidJsonException {
    if (fields.has("topic_id")) {
      throw InvalidJsonException.field(
          "topic_id", "\"topic_id\" needs a \"partition\": a consumer's cursor has it already.");
    }
    if (fields.has("until")) {
      throw fields.invalid("until", "needs a \"partition\": a consumer reads without an end");
    }
    OptionalLong consumerId = fields.longInteger("consumer_id", 1, Long.MAX_VALUE);
    Optional<String> topic = fields.text("topic");
    Optional<String> cursor = fields.text("cursor");
    if (!lastEventId.isEmpty()) {
      cursor = Optional.of(lastEventId);
    }
    if (topic.isEmpty() && consumerId.isEmpty() && lastEventId.isEmpty()) {
      throw fields.missing("topic");
    }
    int intervalMs =
        fields
            .integer("auto_commit_interval_ms", 0, MAX_COMMIT_INTERVAL_MS)
            .orElse(DEFAULT_COMMIT_INTERVAL_MS);
    int sessionTimeoutMs =
        fields
            .integer("session_timeout_ms", MIN_SESSION_TIMEOUT_MS, MAX_SESSION_TIMEOUT_MS)
            .orElse((int) PollEvents.DEFAULT_SESSION_TIMEOUT.toMillis());
    return new PollRequest(
        fields.text("cluster"),
        topic,
        consumerId.isPresent() ? Optional.of(consumerId.getAsLong()) : Optional.empty(),
        fields.text("group"),
        fields.startFrom("from").orElse(new StartFrom.Earliest()),
        cursor,
        new PollRequest.AutoCommit(fields.bool("auto_commit"), Duration.ofMillis(intervalMs)),
        Duration.ofMillis(sessionTimeoutMs),
        limits(),
        paused(),
        request.memberClient(fields));
  }

  private Set<NamedPartition> paused() throws InvalidJsonException {
    Set<NamedPartition> paused = new HashSet<>();
    for (Fields one : fields.objects("paused", KNOWN_OF_PARTITION)) {
      OptionalInt partition = one.partition();
      if (partition.isEmpty()) {
        throw one.missing("partition");
      }
      paused.add(new NamedPartition(one.requiredText("topic"), partition.getAsInt()));
    }
    if (!paused.isEmpty() && form.follows()) {
      throw fields.invalid("paused", "has no meaning for a stream");
    }
    return paused;
  }

  /** The forms in which events are answered. */
  enum EventsForm {
    /** One JSON document. */
    JSON,
    /** One event per line, for the events that are there already. */
    LINES,
    /** One event per line, as events come. */
    LINE_STREAM,
    /** Server-sent events, as events come. */
    SERVER_SENT_EVENTS;

    private static final Map<EventsForm, Set<String>> NAMES =
        Map.of(
            JSON, Set.of("application/json"),
            LINES,
                Set.of(
                    "application/x-ndjson",
                    "application/ndjson",
                    "application/jsonl",
                    "application/x-jsonlines"),
            SERVER_SENT_EVENTS, Set.of("text/event-stream"));

    /** The order of preference for a client that accepts several forms equally. */
    private static final List<EventsForm> USUAL = List.of(JSON, LINES, SERVER_SENT_EVENTS);

    private static final List<EventsForm> USUAL_TO_FOLLOW =
        List.of(LINES, SERVER_SENT_EVENTS, JSON);

    /**
     * An element of the {@code Accept} header.
     *
     * @param type a range such as {@code text/*}, in lower case
     * @param quality a number from 0 to 1; 0 means that the type is not wanted
     */
    private record MediaRange(String type, double quality) {
      static MediaRange of(String element) {
        String[] parts = element.split(";", -1);
        double quality = 1;
        for (int i = 1; i < parts.length; i++) {
          String parameter = parts[i].trim();
          if (parameter.startsWith("q=")) {
            quality = qualityOf(parameter.substring(2));
          }
        }
        return new MediaRange(parts[0].trim(), quality);
      }

      private static double qualityOf(String text) {
        try {
          return Double.parseDouble(text);
        } catch (NumberFormatException e) {
          return 0;
        }
      }

      /**
       * Returns 0 if this range does not include the type; else a number that is higher for a
       * narrower range.
       */
      int fit(String name) {
        if (type.equals(name)) {
          return 3;
        }
        if (type.endsWith("/*") && name.startsWith(type.substring(0, type.length() - 1))) {
          return 2;
        }
        return type.equals("*/*") ? 1 : 0;
      }
    }

    /** Returns whether the answer goes on as events come. */
    boolean follows() {
      return this == LINE_STREAM || this == SERVER_SENT_EVENTS;
    }

    /**
     * Returns the form with the highest quality. If several forms have it, the first in the header
     * wins. A range for one type counts before a range for all types.
     *
     * <p>Helidon's {@code ServerRequestHeaders.bestAccepted} does not know the client's order. It
     * lets a range for all types bring back a type of quality 0, and refuses a header with an empty
     * element.
     *
     * @param accept the header (RFC 9110, 12.5.1); empty for any form
     */
    static EventsForm of(String accept, Fields fields)
        throws InvalidJsonException, ProblemException {
      boolean follow = fields.bool("follow").orElse(false);
      List<MediaRange> ranges = new ArrayList<>();
      for (String element : accept.toLowerCase(Locale.ROOT).split(",", -1)) {
        if (!element.isBlank()) {
          ranges.add(MediaRange.of(element));
        }
      }
      EventsForm chosen = ranges.isEmpty() ? (follow ? LINES : JSON) : null;
      MediaRange best = new MediaRange("", 0);
      for (EventsForm form : follow ? USUAL_TO_FOLLOW : USUAL) {
        MediaRange range = rangeOf(form, ranges);
        boolean better =
            range.quality() > best.quality()
                || (range.quality() == best.quality()
                    && range.quality() > 0
                    && ranges.indexOf(range) < ranges.indexOf(best));
        if (better) {
          best = range;
          chosen = form;
        }
      }
      if (chosen == null) {
        throw new ProblemException(
            Problem.of(
                406,
                "not_acceptable",
                "Events are answered as application/json, application/x-ndjson or"
                    + " text/event-stream."));
      }
      return chosen.following(follow, fields);
    }

    /** Returns the narrowest range that includes a form; a range of quality 0 if none does. */
    private static MediaRange rangeOf(EventsForm form, List<MediaRange> ranges) {
      MediaRange closest = new MediaRange("", 0);
      int closestFit = 0;
      for (MediaRange range : ranges) {
        for (String name : NAMES.get(form)) {
          if (range.fit(name) > closestFit) {
            closest = range;
            closestFit = range.fit(name);
          }
        }
      }
      return closest;
    }

    private EventsForm following(boolean follow, Fields fields) throws InvalidJsonException {
      return switch (this) {
        case JSON -> {
          if (follow) {
            throw InvalidJsonException.field(
                "follow", "\"follow\" needs application/x-ndjson or text/event-stream.");
          }
          yield JSON;
        }
        case LINES, LINE_STREAM -> follow ? LINE_STREAM : LINES;
        case SERVER_SENT_EVENTS -> {
          if (fields.has("follow") && !follow) {
            throw InvalidJsonException.field("follow", "text/event-stream always follows.");
          }
          yield SERVER_SENT_EVENTS;
        }
      };
    }
  }
}
