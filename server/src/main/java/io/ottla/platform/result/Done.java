package io.ottla.platform.result;

/** The result value of a service call that has nothing to return. */
public enum Done {
  DONE
}
