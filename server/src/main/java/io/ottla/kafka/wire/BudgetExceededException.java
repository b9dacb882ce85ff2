package io.ottla.kafka.wire;

/**
 * Thrown when a request needs more than its {@link RequestBudget} allows. Only the connection
 * catches it, and then closes, because most APIs have no error for this that clients would retry.
 */
public final class BudgetExceededException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Creates an exception with the reason to log. */
  public BudgetExceededException(String reason) {
    super(reason);
  }
}
