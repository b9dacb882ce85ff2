package io.ottla.content.schema;

/**
 * Ends an operation that has reached a limit. It is unchecked so that it passes through libraries,
 * and is translated before it leaves this package.
 */
sealed class LimitExceededException extends RuntimeException permits BoundedOutput.FullException {
  private static final long serialVersionUID = 1;

  LimitExceededException(String message) {
    super(message, null, false, false);
  }
}
