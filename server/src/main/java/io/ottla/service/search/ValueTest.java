package io.ottla.service.search;

/** A condition for the value of an event. Thread-safe. */
@FunctionalInterface
public interface ValueTest {
  /** Returns whether the value {@code bytes[from, to)} meets the condition. Changes no byte. */
  boolean holds(byte[] bytes, int from, int to);
}
