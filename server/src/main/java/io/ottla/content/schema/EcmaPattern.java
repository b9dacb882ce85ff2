package io.ottla.content.schema;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.regex.Matcher;
import org.jspecify.annotations.Nullable;

/**
 * A regular expression of JSON Schema (ECMA-262), matched by RE2/J without backtracking.
 * Thread-safe.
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
  private static final java.util.regex.Pattern ESCAPE =
      java.util.regex.Pattern.compile(
          "\\\\(?:[pP]\\{[\\w=]+}|[ux]\\{\\w+}|u\\p{XDigit}{4}|c[a-zA-Z]|[^1-9QEpPuc])");

  private static final java.util.regex.Pattern SURROGATE_PAIR =
      java.util.regex.Pattern.compile(
          "\\\\u([dD][89abAB]\\p{XDigit}{2})\\\\u([dD][c-fC-F]\\p{XDigit}{2})");

  private final Pattern pattern;
  private final long size;

  private EcmaPattern(Pattern pattern, long size) {
    this.pattern = pattern;
    this.size = size;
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
    var translation = new Translation(source, budget);
    while (translation.position < source.length()) {
      translation.translateToken();
    }
    if (translation.size > MAX_SIZE) {
      throw new PatternSyntaxException("it is too large when its repetitions are expanded");
    }
    budget.charge((long) translation.size / 2);
    return new EcmaPattern(Pattern.compile(translation.out.toString()), (long) translation.size);
  }

  long worstCaseSteps(String text) {
    return size * (text.length() + 1L);
  }

  boolean find(String text) {
    return pattern.matcher(text).find();
  }

  /** Rewrites a pattern in RE2 syntax, and computes an upper bound on its instructions. */
  private static final class Translation {
    private final String source;
    private final Budget budget;
    private final StringBuilder out = new StringBuilder();
    private final Deque<Double> sizesBeforeGroups = new ArrayDeque<>();
    private int position;
    private double size = 4;

    /** The size before the expression to which a repetition would apply. */
    private double sizeBeforeOperand;

    Translation(String source, Budget budget) {
      this.source = source;
      this.budget = budget;
    }

    void translateToken() {
      char next = source.charAt(position);
      Matcher repetition = next == '{' ? consume(REPETITION) : null;
      if (repetition != null) {
        double operand = size - sizeBeforeOperand;
        size =
            sizeBeforeOperand
                + (operand + 1) * Math.max(1, Double.parseDouble(repetition.group(1)));
        out.append(repetition.group());
      } else if (next == '(') {
        if (consume(GROUP) == null) {
          throw new PatternSyntaxException("lookahead, lookbehind and flags are not supported");
        }
        sizesBeforeGroups.push(size);
        out.append("(?:");
      } else if (next == ')' && !sizesBeforeGroups.isEmpty()) {
        sizeBeforeOperand = sizesBeforeGroups.pop();
        copy();
      } else if ("*+?".indexOf(next) >= 0) {
        copy();
      } else {
        sizeBeforeOperand = size;
        translateAtom();
      }
      if (++size > MAX_REGISTERED_SIZE) {
        throw new LimitExceededException(
            "a pattern is too large when its repetitions are expanded: " + source);
      }
    }

    private void translateAtom() {
      if (skip(".")) {
        out.append("[^\\n\\r\\x{2028}\\x{2029}]");
      } else if (skip("[]")) {
        out.append("[^" + ANY + "]");
      } else if (skip("[^]")) {
        out.append("[" + ANY + "]");
      } else if (skip("[")) {
        translateClass();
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
        case 'p', 'P' -> {
          budget.charge(PROPERTY_ELEMENTS);
          yield escape
              .replaceFirst("(Script|sc|General_Category|gc)=", "")
              .replace("{Letter}", "{L}")
              .replace("{digit}", "{Nd}");
        }
        default -> escape;
      };
    }

    private void copy() {
      out.append(source.charAt(position++));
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
