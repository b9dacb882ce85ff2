package io.ottla.http.wire.head;

import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.platform.result.ServiceError;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Decodes percent-encoded URI components (RFC 3986) and form-encoded query strings. */
public final class PercentEncoding {
  private PercentEncoding() {}

  /** Returns the decoded text, or null if {@code encoded} is not valid percent-encoded UTF-8. */
  public static @Nullable String decode(String encoded, boolean plusIsSpace) {
    if (encoded.indexOf('%') < 0 && isAscii(encoded)) {
      return plusIsSpace ? encoded.replace('+', ' ') : encoded;
    }
    ByteBuffer bytes = ByteBuffer.allocate(encoded.length());
    for (int i = 0; i < encoded.length(); i++) {
      char c = encoded.charAt(i);
      if (c == '%') {
        int high = i + 2 < encoded.length() ? Character.digit(encoded.charAt(i + 1), 16) : -1;
        int low = high >= 0 ? Character.digit(encoded.charAt(i + 2), 16) : -1;
        if (low < 0) {
          return null;
        }
        bytes.put((byte) (high << 4 | low));
        i += 2;
      } else if (c >= 0x80) {
        return null;
      } else {
        bytes.put((byte) (plusIsSpace && c == '+' ? ' ' : c));
      }
    }
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(bytes.flip()).toString();
    } catch (CharacterCodingException e) {
      return null;
    }
  }

  /**
   * Parses a query string into its decoded parameters.
   *
   * @throws ProblemException with status 400 if the encoding is invalid or a parameter is repeated
   */
  public static Map<String, String> parseQuery(String rawQuery) throws ProblemException {
    if (rawQuery.isEmpty()) {
      return Map.of();
    }
    Map<String, String> parameters = new LinkedHashMap<>();
    for (String pair : rawQuery.split("&", -1)) {
      if (!pair.isEmpty()) {
        int equals = pair.indexOf('=');
        String name = decode(equals < 0 ? pair : pair.substring(0, equals), true);
        String value = decode(equals < 0 ? "" : pair.substring(equals + 1), true);
        if (name == null || value == null) {
          throw new ProblemException(invalid("The query is not valid percent-encoded UTF-8."));
        }
        if (parameters.put(name, value) != null) {
          String displayName = ServiceError.abbreviate(name);
          throw new ProblemException(
              invalid("\"" + displayName + "\" is given twice.").with("field", displayName));
        }
      }
    }
    return parameters;
  }

  private static Problem invalid(String detail) {
    return Problem.of(400, "invalid_request", detail);
  }

  private static boolean isAscii(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) >= 0x80) {
        return false;
      }
    }
    return true;
  }
}
