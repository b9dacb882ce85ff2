package io.ottla.platform.json;

import java.util.regex.Pattern;

/** Prepares the messages of the JSON parser for users. Stateless. */
public final class JsonErrors {
  /** The end of a message, where Jackson refers to its own settings and classes. */
  private static final Pattern INTERNALS =
      Pattern.compile("(?s)(: enable | \\((start marker|for |not recognized|\\d+, from)).*");

  private JsonErrors() {}

  /** Returns a parser's message without its references to the parser itself. */
  public static String withoutInternals(String message) {
    return INTERNALS.matcher(message).replaceFirst("");
  }
}
