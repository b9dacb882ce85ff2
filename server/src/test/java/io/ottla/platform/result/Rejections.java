package io.ottla.platform.result;

import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.function.Executable;

/** Assertions on calls that a service rejects. */
public final class Rejections {
  private Rejections() {}

  /** Asserts that the call is rejected, and returns the error. */
  public static ServiceError errorOf(Executable call) {
    return assertThrows(ServiceException.class, call).error();
  }
}
