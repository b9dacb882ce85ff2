package io.ottla.state.group.decision;

import io.ottla.state.group.model.GroupRecord;
import java.util.List;

/**
 * A group coordinator's output for one request: the records to append, and the outcome to return
 * once they are applied. Until then the decision is <em>pending</em>. Immutable.
 *
 * @param records the records to append, in order; often empty
 * @param sequence the outcome is valid only once all decisions up to this sequence are applied; 0
 *     if it is valid immediately
 */
public record Decision<T>(List<GroupRecord> records, long sequence, Outcome<T> outcome) {
  public Decision {
    records = List.copyOf(records);
  }

  /** The result or error of a request. */
  public sealed interface Outcome<T> {}

  /** A successful request and its result. */
  public record Granted<T>(T value) implements Outcome<T> {}

  /** A rejected request, which produces no records. */
  public record Denied<T>(GroupError error) implements Outcome<T> {}

  /** Returns a decision that rejects the request. */
  public static <T> Decision<T> denied(GroupError error) {
    return new Decision<>(List.of(), 0, new Denied<>(error));
  }
}
