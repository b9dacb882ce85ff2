package io.ottla.content.filter;

/** A condition on events that a {@link FilterIndex} can index. Implementations are immutable. */
public interface EventPredicate {
  /** Returns equalities that hold for every event that matches. */
  RequiredEqualities requiredEqualities();
}
