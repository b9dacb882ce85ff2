package io.ottla.http.codec;

import io.ottla.cluster.serving.append.Event;
import io.ottla.http.json.Json;
import io.ottla.platform.json.JsonScanner;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.produce.ProduceStream.NumberedEvent;
import java.util.ArrayList;
import java.util.List;

/** Parses a JSON body that is either an array of events or a single event. */
public final class JsonItems {
  private JsonItems() {}

  /** Decides what becomes of an element that is not a valid event. */
  @FunctionalInterface
  public interface InvalidItems {
    /** Returns whether the element is skipped. Otherwise, the body is rejected. */
    boolean trySkip(int index, ServiceError error);
  }

  /** Returns whether {@code body[0, lengthBytes)} starts with a JSON array. */
  public static boolean isArray(byte[] body, int lengthBytes) {
    int from = LineParser.trimStart(body, 0, lengthBytes);
    return from < lengthBytes && body[from] == '[';
  }

  /**
   * Parses the events of a body, numbered by array index. The events reference the body's bytes
   * without copying them.
   *
   * @param parser converts an element to an event
   * @throws ServiceException if the body is invalid; includes {@code index} if one element caused
   *     the error
   */
  public static List<NumberedEvent> read(
      byte[] body, int lengthBytes, LineParser parser, InvalidItems invalid) {
    int from = LineParser.trimStart(body, 0, lengthBytes);
    int to = LineParser.trimEnd(body, from, lengthBytes);
    if (from == to) {
      throw new ServiceException(
          ErrorCode.INVALID_REQUEST, "The body must be a JSON array, but is empty.");
    }
    List<NumberedEvent> events = new ArrayList<>();
    if (body[from] != '[') {
      addEvent(events, 0, parser, invalid, body, from, to);
      return events;
    }
    JsonScanner scan = new JsonScanner(body, to, Json.MAX_DEPTH);
    int position = Json.skipWhitespace(body, from + 1, to);
    boolean hasNext = position < to && body[position] != ']';
    for (int index = 0; hasNext; index++) {
      int end = scan.findValueEnd(position, Json.MAX_DEPTH - 1);
      int next = end < 0 ? to : Json.skipWhitespace(body, end, to);
      if (next >= to || (body[next] != ',' && body[next] != ']')) {
        throw ValueLine.invalidJson("body", body, from, to);
      }
      addEvent(events, index, parser, invalid, body, position, end);
      hasNext = body[next] == ',';
      position = hasNext ? Json.skipWhitespace(body, next + 1, to) : next;
    }
    if (position != to - 1) {
      throw ValueLine.invalidJson("body", body, from, to);
    }
    return events;
  }

  private static void addEvent(
      List<NumberedEvent> events,
      int index,
      LineParser parser,
      InvalidItems invalid,
      byte[] body,
      int from,
      int to) {
    if (index == ProduceBody.MAX_EVENTS) {
      throw new ServiceException(
          ErrorCode.BATCH_TOO_LARGE,
          "A JSON body may contain at most "
              + ProduceBody.MAX_EVENTS
              + " events. Use NDJSON to send more.");
    }
    try {
      Event event = parser.parse(body, from, to);
      if (event != null) {
        events.add(new NumberedEvent(index, event));
      }
    } catch (ServiceException e) {
      if (!invalid.trySkip(index, e.error())) {
        throw e.error().atIndex(index).exception();
      }
    }
  }
}
