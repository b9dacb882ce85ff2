package io.ottla.content;

import io.ottla.content.Filter.Verdict;

/** A condition on events that a {@link FilterIndex} can index. Implementations are immutable. */
public interface EventPredicate {
  /** Evaluates this condition. Does not block. */
  Verdict evaluate(EventContent event);

  /** Returns equalities that hold for every event that matches. */
  RequiredEqualities requiredEqualities();
}
