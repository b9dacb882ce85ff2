package io.ottla.content.schema;

/**
 * Limits the work and recursion of one operation. A step is roughly the work of visiting one value.
 * Counting steps instead of time gives the same verdict on every node. Not thread-safe.
 */
final class Budget {
  /** The maximum nesting depth of a value that is validated or converted. */
  static final int MAX_VALUE_DEPTH = 100;

  /** The most steps that any value gets. */
  static final int MAX_STEPS = 4_000_000;

  private static final int BASE_STEPS = 10_000;
  private static final int STEPS_PER_INPUT_BYTE = 16;
  private static final int COPIED_BYTES_PER_STEP = 16;

  private final String subject;
  private final long maxSteps;
  private final int maxDepth;
  private final int maxResultBytes;
  private long steps;
  private int depth;

  /** Creates a budget whose errors start with {@code subject}, such as "the value". */
  Budget(String subject, long maxSteps, int maxDepth) {
    this(subject, maxSteps, maxDepth, ParsedSchema.MAX_JSON_BYTES);
  }

  private Budget(String subject, long maxSteps, int maxDepth, int maxResultBytes) {
    this.subject = subject;
    this.maxSteps = maxSteps;
    this.maxDepth = maxDepth;
    this.maxResultBytes = maxResultBytes;
  }

  static Budget forValue(int sizeBytes) {
    return forValue(sizeBytes, ConversionLimits.maxResultBytes(sizeBytes));
  }

  static Budget forValue(int sizeBytes, int maxResultBytes) {
    return new Budget("the value", stepsFor(sizeBytes), MAX_VALUE_DEPTH, maxResultBytes);
  }

  int maxResultBytes() {
    return maxResultBytes;
  }

  static long stepsFor(long sizeBytes) {
    return Math.min(MAX_STEPS, BASE_STEPS + STEPS_PER_INPUT_BYTE * sizeBytes);
  }

  /** Counts steps, and throws {@link LimitExceededException} if there are too many. */
  void charge(long count) {
    steps += count;
    if (steps > maxSteps) {
      throw new LimitExceededException(
          subject + " is too complex: it needs more than " + maxSteps + " steps");
    }
  }

  /** Counts the steps for copying or scanning bytes. */
  void chargeBytes(long sizeBytes) {
    charge(sizeBytes / COPIED_BYTES_PER_STEP);
  }

  /** Starts a level of recursion, and throws {@link LimitExceededException} if it is too deep. */
  void enter() {
    if (++depth > maxDepth) {
      throw new LimitExceededException(
          subject + " is nested more than " + maxDepth + " levels deep");
    }
  }

  void exit() {
    depth--;
  }

  int depth() {
    return depth;
  }

  long steps() {
    return steps;
  }
}
