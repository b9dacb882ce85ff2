package io.ottla.content.schema;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.TextFormat;
import java.math.BigInteger;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rewrites the tokens of a .proto file so that Wire reads them as protoc does, and keeps its lines.
 * Also checks the depth of brackets, on which Wire recurses. Not thread-safe.
 *
 * <ul>
 *   <li>Comments become spaces, because Wire takes quadratic time to join them.
 *   <li>Integers become decimal, and dotted names and negative numbers lose their inner spaces.
 *   <li>Each character of a string stands for one byte; see {@link #toText}.
 *   <li>An option's value in brackets becomes a string, for the library's {@link TextFormat}.
 *   <li>A type that is named {@code map} gets a final dot; see {@link #typeName}.
 * </ul>
 */
final class ProtobufText {
  /** Starts a string that holds a value in brackets. It is no byte, so no other string has it. */
  static final String AGGREGATE_PREFIX = "\u0100";

  /** Starts a default value that is a string. Wire does not report whether it had quotes. */
  static final String STRING_DEFAULT_PREFIX = "\u0101";

  /** Wire takes quadratic time in the number of top-level types. */
  private static final int MAX_TOP_LEVEL_BLOCKS = 5_000;

  private static final String TYPE_NAMED_MAP = "map.";
  private static final Pattern WORD =
      Pattern.compile("\\.?\\d[\\w.-]*+(?:(?<=[\\d.][eE])\\+\\d++)?|\\w[\\w-]*+");
  private static final Pattern OCTAL = Pattern.compile("0[0-7]{1,22}");
  private static final Pattern HEXADECIMAL = Pattern.compile("0[xX]\\p{XDigit}{1,16}");

  /** The words after which a dot starts a name instead of continuing one. */
  private static final Set<String> BEFORE_TYPES =
      Set.of("optional", "repeated", "required", "stream", "extend");

  private final String text;
  private final Matcher word;
  private final Budget brackets =
      new Budget("the schema", MAX_TOP_LEVEL_BLOCKS, SchemaSource.MAX_DEPTH);
  private final StringBuilder out = new StringBuilder();
  private int position;

  private ProtobufText(String text) {
    this.text = text;
    this.word = WORD.matcher(text);
  }

  /** Returns the text for Wire's parser. */
  static String prepare(String text) throws InvalidSchemaException {
    return new ProtobufText(text).rewrite();
  }

  /** Decodes a string that Wire has read from a prepared text. */
  static String toText(String bytes) {
    return new String(bytes.getBytes(ISO_8859_1), UTF_8);
  }

  /** Restores the name of a type that Wire has read from a prepared text. */
  static String typeName(String name) {
    return name.equals(TYPE_NAMED_MAP) ? "map" : name;
  }

  /** Quotes a string in which each character is a byte. The result has no opening bracket. */
  static String quote(String bytes) {
    String escaped = TextFormat.escapeBytes(bytes.getBytes(ISO_8859_1));
    return '"' + escaped.replace("(", "\\050").replace("[", "\\133") + '"';
  }

  private String rewrite() throws InvalidSchemaException {
    String beforePrevious = "";
    String previous = "";
    boolean isDefault = false;
    for (String gap = readGap(); position < text.length(); gap = readGap()) {
      String token = readToken();
      boolean isJoined =
          previous.equals(".")
              || previous.equals("-")
              || (token.equals(".") && isWord(previous) && !BEFORE_TYPES.contains(previous));
      out.append(isJoined ? "" : gap);
      if (previous.equals("=") && (token.equals("{") || token.equals("["))) {
        appendAggregate(token);
      } else if (previous.equals("=") && isDefault && token.startsWith("\"")) {
        out.append('"').append(STRING_DEFAULT_PREFIX).append(token, 1, token.length());
      } else {
        boolean isOptionName =
            previous.equals("(") && (!isWord(beforePrevious) || beforePrevious.equals("option"));
        boolean isType = token.equals("map") && !isJoined && !isOptionName && followsType();
        out.append(isType ? TYPE_NAMED_MAP : token);
      }
      isDefault = previous.equals("default") && !beforePrevious.equals(".");
      beforePrevious = previous;
      previous = token;
    }
    return out.toString();
  }

  private static boolean isWord(String token) {
    return !token.isEmpty() && (Character.isLetter(token.charAt(0)) || token.charAt(0) == '_');
  }

  /** Returns whether the next token is a field's name, or ends a list of types. */
  private boolean followsType() throws InvalidSchemaException {
    int start = position;
    readGap();
    String next = text.substring(position, Math.min(position + 1, text.length()));
    position = start;
    return isWord(next) || next.equals(">") || next.equals(")");
  }

  /** Appends the tokens up to the closing bracket as one string, in a uniform layout. */
  private void appendAggregate(String opening) throws InvalidSchemaException {
    var tokens = new StringBuilder(opening);
    String previous = opening;
    var lineBreaks = new StringBuilder();
    for (int depth = brackets.depth(); brackets.depth() >= depth; ) {
      lineBreaks.append(readGap().replace(" ", ""));
      if (position == text.length()) {
        throw new InvalidSchemaException("the value of an option is not closed");
      }
      String token = readToken();
      tokens
          .append(previous.equals("-") || previous.equals(".") || token.equals(".") ? "" : " ")
          .append(token);
      previous = token;
    }
    String value = tokens.toString();
    out.append('"').append(AGGREGATE_PREFIX).append(quote(value).substring(1)).append(lineBreaks);
  }

  /** Consumes whitespace and comments, and returns them as spaces and line breaks. */
  private String readGap() throws InvalidSchemaException {
    int start = position;
    while (position < text.length()) {
      if (text.startsWith("//", position)) {
        int lineEnd = text.indexOf('\n', position);
        position = lineEnd < 0 ? text.length() : lineEnd;
      } else if (text.startsWith("/*", position)) {
        int close = text.indexOf("*/", position + 2);
        if (close < 0) {
          throw new InvalidSchemaException("a comment is not closed");
        }
        position = close + 2;
      } else if (" \t\n\r\f\013".indexOf(text.charAt(position)) >= 0) {
        position++;
      } else {
        break;
      }
    }
    var gap = new StringBuilder();
    for (int i = start; i < position; i++) {
      gap.append(text.charAt(i) == '\n' ? '\n' : ' ');
    }
    return gap.toString();
  }

  private String readToken() throws InvalidSchemaException {
    char first = text.charAt(position);
    if (first == '"' || first == '\'') {
      return readString(first);
    }
    if (word.region(position, text.length()).lookingAt()) {
      position = word.end();
      return toDecimal(word.group());
    }
    if ("{[<".indexOf(first) >= 0) {
      brackets.charge(brackets.depth() == 0 ? 1 : 0);
      brackets.enter();
    } else if ("}]>".indexOf(first) >= 0) {
      brackets.exit();
    }
    position++;
    return String.valueOf(first);
  }

  private static String toDecimal(String word) {
    if (HEXADECIMAL.matcher(word).matches()) {
      return new BigInteger(word.substring(2), 16).toString();
    }
    return OCTAL.matcher(word).matches()
        ? new BigInteger(word, 8).toString()
        : word.replace("+", "");
  }

  private String readString(char quote) throws InvalidSchemaException {
    int start = ++position;
    while (position < text.length() && text.charAt(position) != quote) {
      position += text.charAt(position) == '\\' ? 2 : 1;
    }
    if (position >= text.length()) {
      throw new InvalidSchemaException("a string is not closed");
    }
    try {
      return quote(
          TextFormat.unescapeBytes(text.substring(start, position++)).toString(ISO_8859_1));
    } catch (TextFormat.InvalidEscapeSequenceException e) {
      throw new InvalidSchemaException("a string is invalid: " + e.getMessage(), e);
    }
  }
}
