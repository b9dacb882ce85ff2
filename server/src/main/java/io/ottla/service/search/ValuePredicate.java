package io.ottla.service.search;

/** A predicate on an event's value. Implementations must be thread-safe. */
@FunctionalInterface
public interface ValuePredicate {
  /** Returns whether the value in {@code bytes[from, to)} matches. Must not modify the array. */
  boolean matches(byte[] bytes, int from, int to);
}
