package io.ottla.content.schema;

/** Formats untrusted text for error messages. */
final class Messages {
  private static final int MAX_CHARS = 500;

  private Messages() {}

  /** Returns the text on one line, truncated to about {@value #MAX_CHARS} characters. */
  static String abbreviate(String text) {
    String shortened = text;
    if (text.length() > MAX_CHARS) {
      int end = Character.isLowSurrogate(text.charAt(MAX_CHARS)) ? MAX_CHARS - 1 : MAX_CHARS;
      shortened = text.substring(0, end) + "...";
    }
    return shortened.indexOf('\n') < 0 ? shortened : shortened.replaceAll("\\s+", " ");
  }

  /** Returns the JSON Pointer (RFC 6901) for one property name or array index. */
  static String pointerTo(Object nameOrIndex) {
    return "/" + abbreviate(nameOrIndex.toString()).replace("~", "~0").replace("/", "~1");
  }
}
