package io.ottla.http.wire.head;

import com.google.common.base.Utf8;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decodes percent-encoded URI components (RFC 3986) and form-encoded query strings. Jetty's {@code
 * UrlEncoded} is no substitute: it always reads a plus sign as a space, and cannot decode a body in
 * place.
 */
public final class PercentEncoding {
  private PercentEncoding() {}

  /** Returns the decoded text, or null if {@code encoded} is not valid percent-encoded UTF-8. */
  public static @Nullable String decode(String encoded, boolean plusIsSpace) {
    if (!isAscii(encoded)) {
      return null;
    }
    if (encoded.indexOf('%') < 0) {
      return plusIsSpace ? encoded.replace('+', ' ') : encoded;
    }
    byte[] bytes = encoded.getBytes(StandardCharsets.US_ASCII);
    int end = decodeInPlace(bytes, 0, bytes.length, plusIsSpace);
    return end < 0 ? null : new String(bytes, 0, end, StandardCharsets.UTF_8);
  }

  /**
   * Overwrites {@code bytes[from, to)} with their decoding, which starts at {@code from}.
   *
   * @return the end of the decoding, or -1 if the bytes were not valid percent-encoded UTF-8
   */
  public static int decodeInPlace(byte[] bytes, int from, int to, boolean plusIsSpace) {
    int end = from;
    for (int i = from; i < to; i++) {
      int next = bytes[i];
      if (next == '%') {
        int high = i + 2 < to ? Character.digit(bytes[i + 1], 16) : -1;
        int low = high >= 0 ? Character.digit(bytes[i + 2], 16) : -1;
        next = low < 0 ? -1 : high << 4 | low;
        i += 2;
      } else if (plusIsSpace && next == '+') {
        next = ' ';
      }
      if (next < 0) {
        return -1;
      }
      bytes[end++] = (byte) next;
    }
    return Utf8.isWellFormed(bytes, from, end - from) ? end : -1;
  }

  /**
   * Parses a query string into its decoded parameters.
   *
   * @throws ServiceException with status 400 if the encoding is invalid or a parameter is repeated
   */
  public static Map<String, String> parseQuery(String rawQuery) {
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
          throw new ServiceException(
              ErrorCode.INVALID_REQUEST, "The query is not valid percent-encoded UTF-8.");
        }
        if (parameters.put(name, value) != null) {
          String displayName = ServiceError.abbreviate(name);
          throw ServiceException.invalid(displayName, "\"" + displayName + "\" is given twice.");
        }
      }
    }
    return parameters;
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
