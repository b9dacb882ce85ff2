package io.ottla.http.wire.response;

import io.ottla.http.wire.head.RequestHeaders;
import java.util.Map;
import java.util.zip.CRC32C;

/**
 * A static file of the console or the API reference. Browsers may cache it, but must revalidate it
 * on each use. Immutable.
 *
 * @param etag the entity tag (RFC 9110, 8.8.3), derived from the content. It is weak because the
 *     compressed and uncompressed representations have the same tag
 */
public record PageFile(StaticBody body, String etag) {
  private static final Map<String, String> CONTENT_TYPES =
      Map.of(
          "html", ContentTypes.HTML,
          "css", ContentTypes.STYLE_SHEET,
          "js", ContentTypes.SCRIPT,
          "svg", ContentTypes.SVG,
          "txt", ContentTypes.TEXT);

  /**
   * Creates a file, deriving the content type from its extension.
   *
   * @throws IllegalStateException if the extension is unknown or the file is in a subdirectory
   */
  public static PageFile of(String name, byte[] bytes) {
    String contentType = CONTENT_TYPES.get(name.substring(name.lastIndexOf('.') + 1));
    if (contentType == null || name.contains("/")) {
      throw new IllegalStateException(
          "page file has an unknown extension or is in a subdirectory: " + name);
    }
    CRC32C checksum = new CRC32C();
    checksum.update(bytes);
    return new PageFile(
        new StaticBody(contentType, bytes),
        "W/\"%08x-%x\"".formatted(checksum.getValue(), bytes.length));
  }

  /** Returns the file, or a 304 response if the client already has this version. */
  public Reply replyTo(RequestHeaders request, String contentSecurityPolicy) {
    boolean etagMatches = request.list("If-None-Match").contains(etag);
    return (etagMatches ? Reply.notModified() : body.replyTo(request))
        .withHeaders(
            Map.of(
                "Vary",
                "Accept-Encoding",
                "Cache-Control",
                "no-cache",
                "Content-Security-Policy",
                contentSecurityPolicy,
                "ETag",
                etag,
                "Referrer-Policy",
                "same-origin"));
  }
}
