package io.ottla.torture.combined;

import io.ottla.driver.Api;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/**
 * An atomic write: a publish of one event, or a transaction. Immutable.
 *
 * @param processor the subscriber whose input the transaction commits, or null if it has no input
 * @param inputs the names of the jobs that the transaction accepts, or whose offsets it commits
 */
record Write(List<Event> events, @Nullable Subscriber processor, List<String> inputs) {
  /** What the client knows about a write. */
  enum Outcome {
    /** The client has not asked for a commit, or the server has definitely rejected it. */
    NOT_COMMITTED,
    UNKNOWN,
    COMMITTED
  }

  /** Creates a write without input. */
  static Write of(List<Event> events) {
    return new Write(events, null, List.of());
  }

  /** Returns a body for {@code POST /transaction}, without a lease or cursor. */
  ObjectNode toJson() {
    ObjectNode json = Api.object();
    json.putArray("events").addAll(events.stream().map(Event::toJson).toList());
    return json;
  }
}
