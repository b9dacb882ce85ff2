package io.ottla.platform.result;

/** The answer of a use case that returns no value. */
public enum Done {
  DONE
}
