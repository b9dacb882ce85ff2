package io.ottla.http.head;

import java.util.Locale;

/**
 * Recognizes requests that append events. Their failures have to say whether any event may have
 * been appended.
 */
public final class ProducingPath {
  private static final String METHOD = "POST ";
  private static final String PATH = "/events";

  private ProducingPath() {}

  /**
   * Returns whether a request with this first line appends events, even if the request is not
   * well-formed. Each byte of the line is one character.
   */
  public static boolean isIn(String line) {
    if (!line.startsWith(METHOD)) {
      return false;
    }
    if (line.startsWith(PATH, METHOD.length())) {
      return true;
    }
    // The path is encoded or has a host before it, which is rare enough for a slower check.
    String target = line.substring(METHOD.length()).toLowerCase(Locale.ROOT);
    int scheme = target.indexOf("://");
    int path = scheme < 0 ? 0 : Math.max(0, target.indexOf('/', scheme + 3));
    int end = path;
    while (end < target.length() && " ?".indexOf(target.charAt(end)) < 0) {
      end++;
    }
    String decoded = PercentEncoding.decode(target.substring(path, end), false);
    return decoded != null && decoded.startsWith(PATH);
  }
}
