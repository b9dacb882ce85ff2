package io.ottla.http.wire.head;

import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.platform.result.ServiceError;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** The media types of request bodies. Each route takes some of them. */
public enum Media {
  /** One JSON document. */
  JSON("application/json"),
  /** One JSON value per line. */
  LINES("application/x-ndjson"),
  /** Any bytes. */
  BYTES("application/octet-stream");

  /**
   * The media types by name. {@code curl -d} calls any body {@code
   * application/x-www-form-urlencoded}, and {@code curl -d '{…}'} must work as it is typed.
   * JavaScript's {@code fetch} calls any string {@code text/plain}. A browser cannot use these
   * names to post a form of another site, as {@link HostCheck} refuses its origin.
   */
  private static final Map<String, Media> NAMES =
      Map.of(
          "",
          JSON,
          "application/json",
          JSON,
          "application/x-www-form-urlencoded",
          JSON,
          "text/plain",
          JSON,
          "application/x-ndjson",
          LINES,
          "application/ndjson",
          LINES,
          "application/jsonl",
          LINES,
          "application/x-jsonlines",
          LINES,
          "application/octet-stream",
          BYTES,
          "application/x-tar",
          BYTES);

  private final String wireName;

  Media(String wireName) {
    this.wireName = wireName;
  }

  /**
   * Returns the media type of a body.
   *
   * @param contentType the header; empty if there is none
   * @param accepted the media types that the route takes
   */
  public static Media of(String contentType, Set<Media> accepted) throws ProblemException {
    int semicolon = contentType.indexOf(';');
    String name = (semicolon < 0 ? contentType : contentType.substring(0, semicolon)).trim();
    Media media = NAMES.get(name.toLowerCase(Locale.ROOT));
    if (media == null && name.endsWith("+json")) {
      media = JSON; // a type that is based on JSON (RFC 6839)
    }
    if (media == null || !accepted.contains(media)) {
      throw unsupported(
          "Bodies must be %s here, and the Content-Type was %s. Set that header to what the body is."
              .formatted(
                  names(accepted), name.isEmpty() ? "missing" : ServiceError.abbreviate(name)));
    }
    if (semicolon >= 0 && media != BYTES) {
      checkCharset(contentType.substring(semicolon).toLowerCase(Locale.ROOT));
    }
    return media;
  }

  private static String names(Set<Media> accepted) {
    StringBuilder names = new StringBuilder();
    for (Media media : new TreeSet<>(accepted)) {
      names.append(names.isEmpty() ? "" : " or ").append(media.wireName);
    }
    return names.toString();
  }

  private static void checkCharset(String parameters) throws ProblemException {
    int charset = parameters.indexOf("charset=");
    if (charset >= 0) {
      String name = parameters.substring(charset + "charset=".length()).replace("\"", "").trim();
      if (!name.startsWith("utf-8") && !name.startsWith("utf8") && !name.startsWith("us-ascii")) {
        throw unsupported(
            "Bodies must be UTF-8, and the charset was "
                + ServiceError.abbreviate(name)
                + ". Convert the body, and leave the charset out.");
      }
    }
  }

  private static ProblemException unsupported(String detail) {
    return new ProblemException(Problem.of(415, "unsupported_media_type", detail));
  }
}
