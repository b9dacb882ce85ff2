package io.ottla.content.schema;

/**
 * Abandons a validation when its patterns turn out to be expensive. Even a small value can keep a
 * carrier thread busy with a large pattern. The caller then waits for a permit and starts again, so
 * that it holds neither the parsed value nor the schema while it waits. Thread-safe.
 */
public final class QuickValidation {
  private static final long MAX_PATTERN_STEPS = 500_000;
  private static final ScopedValue<Boolean> IS_ACTIVE = ScopedValue.newInstance();

  /** The validation has ended without a verdict. */
  public static final class AbandonedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private AbandonedException() {
      super(null, null, false, false);
    }
  }

  private QuickValidation() {}

  /**
   * Runs an operation that validates or encodes a value. It must not parse a schema.
   *
   * @throws AbandonedException if it needs a permit
   */
  public static <T> T attempt(ScopedValue.CallableOp<T, SchemaViolationException> operation)
      throws SchemaViolationException {
    return ScopedValue.where(IS_ACTIVE, true).call(operation);
  }

  static void checkPatternSteps(long steps) {
    if (steps > MAX_PATTERN_STEPS && IS_ACTIVE.isBound()) {
      throw new AbandonedException();
    }
  }
}
