package io.ottla.http.event;

import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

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

  private static final List<EventsForm> USUAL_TO_FOLLOW = List.of(LINES, SERVER_SENT_EVENTS, JSON);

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
  static EventsForm of(String accept, Fields fields) throws InvalidJsonException, ProblemException {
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
