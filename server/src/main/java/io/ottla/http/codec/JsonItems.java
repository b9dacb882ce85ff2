package io.ottla.http.codec;

import io.ottla.cluster.append.Event;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.Json;
import io.ottla.http.json.JsonScan;
import io.ottla.http.json.Utf8;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.produce.ProduceStream.NumberedEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads a JSON body whose elements are events: an array, or a single value that is one event. */
public final class JsonItems {
  private JsonItems() {}

  /** Returns whether {@code body[0, lengthBytes)} begins like an array. */
  public static boolean isArray(byte[] body, int lengthBytes) {
    int from = LineParser.begin(body, 0, lengthBytes, true);
    return from < lengthBytes && body[from] == '[';
  }

  /**
   * Reads the events of a body, numbered by their index. They keep pointing into the body.
   *
   * @param parser makes an event of each element
   * @param check returns the reason for which the topic refuses an event; null if it takes the
   *     event
   * @throws InvalidJsonException with {@code index} if the error is in one element
   */
  public static List<NumberedEvent> read(
      byte[] body,
      int lengthBytes,
      LineParser parser,
      Function<Event, @Nullable ServiceError> check)
      throws InvalidJsonException {
    int from = LineParser.begin(body, 0, lengthBytes, true);
    int to = LineParser.end(body, from, lengthBytes);
    if (from == to) {
      throw InvalidJsonException.body("The body must be a JSON array, and is empty.");
    }
    if (!Utf8.isValid(body, from, to)) {
      throw InvalidJsonException.body("The body is not valid UTF-8.");
    }
    List<NumberedEvent> events = new ArrayList<>();
    if (body[from] != '[') {
      add(events, 0, parser, check, body, from, to);
      return events;
    }
    JsonScan scan = new JsonScan(body, to, Json.MAX_DEPTH);
    int at = Json.afterSpace(body, from + 1, to);
    boolean more = at < to && body[at] != ']';
    for (int index = 0; more; index++) {
      int end = scan.end(at, Json.MAX_DEPTH - 1);
      int next = end < 0 ? to : Json.afterSpace(body, end, to);
      if (next >= to || (body[next] != ',' && body[next] != ']')) {
        throw ValueLine.notJson("body", body, from, to);
      }
      add(events, index, parser, check, body, at, end);
      more = body[next] == ',';
      at = more ? Json.afterSpace(body, next + 1, to) : next;
    }
    if (at != to - 1) {
      throw ValueLine.notJson("body", body, from, to);
    }
    return events;
  }

  private static void add(
      List<NumberedEvent> events,
      int index,
      LineParser parser,
      Function<Event, @Nullable ServiceError> check,
      byte[] body,
      int from,
      int to)
      throws InvalidJsonException {
    if (index == ProduceBody.MAX_EVENTS) {
      throw new InvalidJsonException(
          ServiceError.of(
              ErrorCode.BATCH_TOO_LARGE,
              "More than " + ProduceBody.MAX_EVENTS + " events in one body; lines may be more."));
    }
    try {
      Event event = parser.parse(body, from, to);
      ServiceError refusal = event == null ? null : check.apply(event);
      if (refusal != null) {
        throw new InvalidJsonException(refusal);
      }
      if (event != null) {
        events.add(new NumberedEvent(index, event));
      }
    } catch (InvalidJsonException e) {
      throw new InvalidJsonException(e.refusal().atIndex(index));
    }
  }
}
