package io.ottla.content.schema;

import java.util.function.LongConsumer;
import java.util.regex.Pattern;

/**
 * A pattern that needs {@link Pattern}, because RE2/J has neither lookaround nor emoji properties.
 * Thread-safe.
 *
 * <p>That engine backtracks and has no limit, so the text counts the calls that it receives. Each
 * part of the pattern must begin with {@link #PROBE}, so that no part can be tried without a call.
 */
final class BacktrackingPattern {
  /** An empty lookahead. With transparent bounds, the engine asks for the length of the text. */
  static final String PROBE = "(?=)";

  /** The engine recurses for each repetition of a group. */
  private static final int MAX_CHARS_WITH_REPEATED_GROUP = 500;

  /** The cost of one call, in the steps of RE2/J. */
  private static final int CALL_STEPS = 4;

  private static final int CLASS_CHARS_PER_STEP = 4;
  private static final int STEPS_PER_REPORT = 256;

  private final Pattern pattern;
  private final boolean repeatsGroup;
  private final int stepsPerCall;

  /**
   * Compiles a pattern in Java's syntax.
   *
   * @param classChars the length of its longest character class, which the engine searches linearly
   */
  BacktrackingPattern(String source, boolean repeatsGroup, int classChars) {
    this.pattern = Pattern.compile(source);
    this.repeatsGroup = repeatsGroup;
    this.stepsPerCall = CALL_STEPS + classChars / CLASS_CHARS_PER_STEP;
  }

  /** Implements {@link EcmaPattern#find}. */
  boolean find(String text, LongConsumer meter) {
    if (repeatsGroup && text.length() > MAX_CHARS_WITH_REPEATED_GROUP) {
      throw new LimitExceededException(
          "a pattern with lookaround or emoji that repeats a group can match only "
              + MAX_CHARS_WITH_REPEATED_GROUP
              + " characters");
    }
    var metered = new MeteredText(text, meter);
    try {
      boolean isFound = pattern.matcher(metered).useTransparentBounds(true).find();
      meter.accept(metered.unreportedSteps);
      return isFound;
    } catch (StackOverflowError e) {
      throw new LimitExceededException("a pattern is too complex: it repeats too many groups");
    }
  }

  private final class MeteredText implements CharSequence {
    private final String text;
    private final LongConsumer meter;
    private int unreportedSteps;

    MeteredText(String text, LongConsumer meter) {
      this.text = text;
      this.meter = meter;
    }

    private void count() {
      unreportedSteps += stepsPerCall;
      if (unreportedSteps >= STEPS_PER_REPORT) {
        meter.accept(unreportedSteps);
        unreportedSteps = 0;
      }
    }

    @Override
    public int length() {
      count();
      return text.length();
    }

    @Override
    public char charAt(int index) {
      count();
      return text.charAt(index);
    }

    @Override
    public CharSequence subSequence(int start, int end) {
      return text.subSequence(start, end);
    }

    @Override
    public String toString() {
      return text;
    }
  }
}
