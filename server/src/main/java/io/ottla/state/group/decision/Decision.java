package io.ottla.state.group.decision;

import io.ottla.state.group.model.GroupRecord;
import java.util.List;

/**
 * The coordinator's decision: records to append, and the answer to give once they are applied.
 * Immutable.
 *
 * @param records to be appended in this order; often none
 * @param sequence the answer is valid only when all decisions up to this sequence are applied; 0
 *     when it waits for nothing
 */
public record Decision<T>(List<GroupRecord> records, long sequence, Ruling<T> outcome) {
  public Decision {
    records = List.copyOf(records);
  }

  /** The answer of a decision. */
  public sealed interface Ruling<T> {}

  /** A granted request, with a value. */
  public record Granted<T>(T value) implements Ruling<T> {}

  /** A refused request; there are no records. */
  public record Denied<T>(GroupError refusal) implements Ruling<T> {}

  /** Returns the decision to refuse a request. */
  public static <T> Decision<T> denied(GroupError refusal) {
    return new Decision<>(List.of(), 0, new Denied<>(refusal));
  }
}
