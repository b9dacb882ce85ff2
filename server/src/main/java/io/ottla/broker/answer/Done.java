package io.ottla.broker.answer;

/** The answer of a use case that returns no value. */
public enum Done {
  DONE
}
