package io.ottla.http.codec;

import io.ottla.cluster.append.Event;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.KnownFields;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;

/**
 * Reads lines that {@code GET /events} has written, to publish their events again. An event's
 * former topic and offset are ignored, and so are lines without an event. {@link Placing} decides
 * whether its former partition counts. A line that says why a stream ended is refused, as events
 * are missing behind it. One owner at a time.
 */
public final class DumpLine implements LineParser {
  private static final KnownFields FIELDS =
      EventParser.FIELDS.and(Set.of("topic", "offset", "cursor", "skipped"));

  private final LineJson json = new LineJson();
  private final Placing placing;
  private final @Nullable Integer partition;

  /** True if the current line gives a reader's position and holds no event. */
  private boolean place;

  /** The ways to choose the partition of an event. */
  public enum Placing {
    /** The partition that the event's key leads to. */
    BY_KEY,
    /** The partition that the event came from. */
    SAME,
    /** One partition for all events. */
    FIXED
  }

  /**
   * Creates a parser that places events in this way.
   *
   * @param partition the partition for all events, if there is one
   */
  public DumpLine(Placing placing, @Nullable Integer partition) {
    this.placing = placing;
    this.partition = partition;
  }

  @Override
  public @Nullable Event parse(byte[] bytes, int from, int to) throws InvalidJsonException {
    place = false;
    Event event = EventLine.parseObject(json, FIELDS, this::take, bytes, from, to);
    return place
        ? null
        : switch (placing) {
          case SAME -> event;
          case BY_KEY, FIXED ->
              new Event(
                  partition,
                  event.key(),
                  event.value(),
                  event.headers(),
                  event.timestampMs(),
                  event.id(),
                  event.delayMs());
        };
  }

  private boolean take(String name, JsonParser parser) throws InvalidJsonException {
    switch (name) {
      case "topic", "offset" -> {}
      case "cursor", "skipped" -> place = true;
      case "error" ->
          throw InvalidJsonException.field(
              "error", "What was dumped ended with an error here: events are missing.");
      default -> {
        return false;
      }
    }
    parser.nextToken();
    parser.skipChildren();
    return true;
  }
}
