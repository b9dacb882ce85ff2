package io.ottla.content.schema;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BiPredicate;
import java.util.function.LongConsumer;
import java.util.regex.Matcher;
import org.jspecify.annotations.Nullable;

/**
 * A regular expression of JSON Schema (ECMA-262), matched by RE2/J without backtracking, or else by
 * a {@link BacktrackingPattern}. Thread-safe.
 *
 * <p>RE2/J expands counted repetitions, so the size of the result is computed beforehand. Flags are
 * not supported: RE2/J loops forever when it folds the case of certain letters.
 */
final class EcmaPattern {
  /** The maximum number of instructions. */
  static final int MAX_SIZE = 5_000;

  /** Larger patterns make a schema invalid, even if it never validates values. */
  private static final int MAX_REGISTERED_SIZE = 1_000_000;

  private static final int MAX_CHARS = 2_000;

  /** The table of a Unicode property needs as much memory as this many instructions. */
  private static final int PROPERTY_ELEMENTS = 100;

  private static final int JAVA_CHARS_PER_ELEMENT = 4;

  /** The letters whose escapes mean the same in ECMA-262 and in Java. */
  private static final String JAVA_ESCAPES = "dDwWbBfnrtx";

  private static final String REGIONAL_INDICATORS = "\\x{1f1e6}-\\x{1f1ff}]";

  // Java's own word boundaries count a combining mark as a part of the word before it.
  private static final String BOUNDARY = "(?:(?<=\\w)(?!\\w)|(?<!\\w)(?=\\w))";
  private static final String NO_BOUNDARY = "(?!" + BOUNDARY + ")";

  /** Java's lookbehind counts code points only if a supplementary character follows its start. */
  private static final String COUNT_CODE_POINTS = Character.toString(0x10000) + "{0}";

  private static final String ANY = "\\x00-\\x{10ffff}";
  private static final String SPACE = "\\t-\\r\\p{Z}\\x{feff}";
  private static final String NOT_SPACE =
      "\\x00-\\x08\\x0e-\\x1f!-\\x9f\\xa1-\\x{167f}\\x{1681}-\\x{1fff}\\x{200b}-\\x{2027}"
          + "\\x{202a}-\\x{202e}\\x{2030}-\\x{205e}\\x{2060}-\\x{2fff}\\x{3001}-\\x{fefe}"
          + "\\x{ff00}-\\x{10ffff}";

  private static final java.util.regex.Pattern REPETITION =
      java.util.regex.Pattern.compile("\\{(?:\\d+,)?(\\d+),?}");
  private static final java.util.regex.Pattern GROUP =
      java.util.regex.Pattern.compile("\\((?:\\?:|\\?<\\w+>|(?!\\?))");
  private static final java.util.regex.Pattern LOOKAROUND =
      java.util.regex.Pattern.compile("\\(\\?<?[=!]");
  private static final java.util.regex.Pattern ESCAPE =
      java.util.regex.Pattern.compile(
          "\\\\(?:[pP]\\{[\\w=]+}|[ux]\\{\\w+}|u\\p{XDigit}{4}|x\\p{XDigit}{2}|c[a-zA-Z]|[^1-9QEpPuc])");

  private static final java.util.regex.Pattern SURROGATE_PAIR =
      java.util.regex.Pattern.compile(
          "\\\\u([dD][89abAB]\\p{XDigit}{2})\\\\u([dD][c-fC-F]\\p{XDigit}{2})");

  private final BiPredicate<String, LongConsumer> matcher;

  private EcmaPattern(BiPredicate<String, LongConsumer> matcher) {
    this.matcher = matcher;
  }

  /**
   * Compiles a pattern, and charges the budget for its memory.
   *
   * @throws PatternSyntaxException if it is malformed or unsupported
   */
  static EcmaPattern compile(String source, Budget budget) {
    if (source.length() > MAX_CHARS) {
      throw new PatternSyntaxException("it exceeds " + MAX_CHARS + " characters");
    }
    Translation translation = new Translation(source, budget, /* isForJava= */ false).run();
    if (translation.size > MAX_SIZE) {
      throw new PatternSyntaxException("it is too large when its repetitions are expanded");
    }
    long size = (long) translation.size;
    budget.charge(size / 2);
    if (translation.needsJava) {
      return compileForJava(source, budget);
    }
    Pattern pattern = Pattern.compile(translation.out.toString());
    return new EcmaPattern((text, meter) -> {
      meter.accept(size * (text.length() + 1L));
      return pattern.matcher(text).find();
    });
  }

  private static EcmaPattern compileForJava(String source, Budget budget) {
    Translation java = new Translation(source, budget, /* isForJava= */ true).run();
    budget.charge(java.out.length() / JAVA_CHARS_PER_ELEMENT);
    try {
      return new EcmaPattern(
          new BacktrackingPattern(java.out.toString(), java.repeatsGroup, java.longestClassChars)
              ::find);
    } catch (java.util.regex.PatternSyntaxException e) {
      throw new PatternSyntaxException(e.getDescription());
    }
  }

  /**
   * Returns whether a part of the text matches.
   *
   * @param meter receives the steps before or while they are taken, and throws to end the search
   */
  boolean find(String text, LongConsumer meter) {
    return matcher.test(text, meter);
  }

  /**
   * Rewrites a pattern in the syntax of RE2 or Java, and computes an upper bound on its
   * instructions.
   */
  private static final class Translation {
    private final String source;
    private final Budget budget;
    private final boolean isForJava;
    private final StringBuilder out = new StringBuilder();
    private final Deque<Double> sizesBeforeGroups = new ArrayDeque<>();
    private int position;
    private double size = 4;
    private boolean needsJava;
    private boolean repeatsGroup;
    private int longestClassChars;

    /** The number of open groups that are a lookbehind or within one. */
    private int lookbehindDepth;

    /** The size before the expression to which a repetition would apply. */
    private double sizeBeforeOperand;

    /** Whether the previous token can be repeated. */
    private boolean hasOperand;

    Translation(String source, Budget budget, boolean isForJava) {
      this.source = source;
      this.budget = budget;
      this.isForJava = isForJava;
    }

    Translation run() {
      while (position < source.length()) {
        char next = source.charAt(position);
        Matcher repetition = next == '{' ? consume(REPETITION) : null;
        boolean isUnbounded =
            repetition == null ? "*+".indexOf(next) >= 0 : repetition.group().endsWith(",}");
        // Java's computation of the maximum length overflows, and then it misses matches.
        if (isUnbounded && lookbehindDepth > 0) {
          throw new PatternSyntaxException("a lookbehind must have a maximum length");
        }
        if (repetition != null) {
          translateRepetition(repetition);
        } else if ("*+?".indexOf(next) >= 0) {
          copy();
        } else {
          out.append(isForJava ? BacktrackingPattern.PROBE : "");
          translateToken(next);
        }
        hasOperand = repetition == null && "*+?(|^$".indexOf(next) < 0;
        if (++size > MAX_REGISTERED_SIZE) {
          throw new LimitExceededException(
              "a pattern is too large when its repetitions are expanded: " + source);
        }
      }
      return this;
    }

    private void translateRepetition(Matcher repetition) {
      // Java would repeat an empty expression, which has no probe.
      if (isForJava && !hasOperand) {
        throw new PatternSyntaxException("a repetition has nothing to repeat");
      }
      double operand = size - sizeBeforeOperand;
      size =
          sizeBeforeOperand + (operand + 1) * Math.max(1, Double.parseDouble(repetition.group(1)));
      out.append(repetition.group());
    }

    private void translateToken(char next) {
      if (next == '(') {
        Matcher lookaround = consume(LOOKAROUND);
        if (lookaround == null && consume(GROUP) == null) {
          throw new PatternSyntaxException("flags are not supported");
        }
        needsJava |= lookaround != null;
        sizesBeforeGroups.push(size);
        out.append(lookaround == null ? "(?:" : lookaround.group());
        if (lookaround != null && lookaround.group().contains("<")) {
          out.append(COUNT_CODE_POINTS);
          lookbehindDepth++;
        } else if (lookbehindDepth > 0) {
          lookbehindDepth++;
        }
      } else if (next == ')' && !sizesBeforeGroups.isEmpty()) {
        lookbehindDepth = Math.max(0, lookbehindDepth - 1);
        sizeBeforeOperand = sizesBeforeGroups.pop();
        copy();
        repeatsGroup |= position < source.length() && "*+{".indexOf(source.charAt(position)) >= 0;
      } else {
        sizeBeforeOperand = size;
        translateAtom();
      }
    }

    private void translateAtom() {
      if (skip(".")) {
        out.append("[^\\n\\r\\x{2028}\\x{2029}]");
      } else if (skip("$")) {
        out.append("\\z");
      } else if (isForJava && skip("\\b")) {
        out.append(BOUNDARY);
      } else if (isForJava && skip("\\B")) {
        out.append(NO_BOUNDARY);
      } else if (skip("{")) {
        out.append("\\{");
      } else if (skip("[]")) {
        out.append("[^" + ANY + "]");
      } else if (skip("[^]")) {
        out.append("[" + ANY + "]");
      } else if (skip("[")) {
        int start = out.length();
        translateClass();
        longestClassChars = Math.max(longestClassChars, out.length() - start);
      } else if (source.charAt(position) == '\\') {
        out.append(translateEscape(false));
      } else {
        copy();
      }
    }

    private void translateClass() {
      out.append('[');
      while (!skip("]")) {
        if (position == source.length()) {
          throw new PatternSyntaxException("missing closing ]");
        } else if (skip("[")) {
          out.append("\\[");
        } else if (skip("&")) {
          out.append("\\&");
        } else if (source.charAt(position) == '\\') {
          String escape = translateEscape(true);
          out.append(escape);
          if ((escape.equals(SPACE) || escape.equals(NOT_SPACE)) && skip("-")) {
            out.append("\\-");
          }
        } else {
          copy();
        }
      }
      out.append(']');
    }

    private String translateEscape(boolean inClass) {
      Matcher pair = consume(SURROGATE_PAIR);
      if (pair != null) {
        return Character.toString(
            Character.toCodePoint(
                (char) Integer.parseInt(pair.group(1), 16),
                (char) Integer.parseInt(pair.group(2), 16)));
      }
      Matcher match = consume(ESCAPE);
      if (match == null) {
        throw new PatternSyntaxException("it has a backreference or an unsupported escape");
      }
      String escape = match.group();
      return switch (escape.charAt(1)) {
        case 's' -> inClass ? SPACE : "[" + SPACE + "]";
        case 'S' -> inClass ? NOT_SPACE : "[" + NOT_SPACE + "]";
        case 'b' -> inClass ? "\\x08" : escape;
        case 'c' -> "\\x{" + Integer.toHexString(escape.charAt(2) % 32) + "}";
        case 'u' ->
            escape.endsWith("}") ? "\\x" + escape.substring(2) : "\\x{" + escape.substring(2) + "}";
        case 'p', 'P' -> translateProperty(escape);
        case 'v' -> "\\x0b";
        case '0' -> isForJava ? "\\x00" : escape;
        default -> {
          char letter = escape.charAt(1);
          if (isForJava && Character.isLetter(letter) && JAVA_ESCAPES.indexOf(letter) < 0) {
            throw new PatternSyntaxException("it has a backreference or an unsupported escape");
          }
          yield escape;
        }
      };
    }

    private String translateProperty(String escape) {
      budget.charge(PROPERTY_ELEMENTS);
      if (escape.endsWith("{Regional_Indicator}")) {
        needsJava = true;
        return (escape.charAt(1) == 'p' ? "[" : "[^") + REGIONAL_INDICATORS;
      }
      needsJava |= escape.contains("{Emoji") || escape.endsWith("{Extended_Pictographic}");
      return escape
          .replaceFirst("(Script|sc|General_Category|gc)=", "")
          .replace("{Letter}", "{L}")
          .replace("{digit}", "{Nd}")
          .replace("{", isForJava ? "{Is" : "{");
    }

    private void copy() {
      int codePoint = source.codePointAt(position);
      out.appendCodePoint(codePoint);
      position += Character.charCount(codePoint);
    }

    private boolean skip(String token) {
      boolean isNext = source.startsWith(token, position);
      position += isNext ? token.length() : 0;
      return isNext;
    }

    private @Nullable Matcher consume(java.util.regex.Pattern token) {
      Matcher matcher = token.matcher(source).region(position, source.length());
      if (!matcher.lookingAt()) {
        return null;
      }
      position = matcher.end();
      return matcher;
    }
  }
}
