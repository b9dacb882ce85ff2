package io.ottla.http.handler.console;

import io.ottla.http.wire.response.ContentTypes;
import io.ottla.http.wire.response.StaticBody;
import java.util.Map;
import java.util.zip.CRC32C;

/**
 * A static file of the console. Immutable.
 *
 * @param etag the entity tag (RFC 9110, 8.8.3), derived from the content. It is weak because the
 *     compressed and uncompressed representations have the same tag
 */
record ConsoleFile(StaticBody body, String etag) {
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
  static ConsoleFile of(String name, byte[] bytes) {
    String contentType = CONTENT_TYPES.get(name.substring(name.lastIndexOf('.') + 1));
    if (contentType == null || name.contains("/")) {
      throw new IllegalStateException(
          "console file has an unknown extension or is in a subdirectory: " + name);
    }
    CRC32C checksum = new CRC32C();
    checksum.update(bytes);
    return new ConsoleFile(
        new StaticBody(contentType, bytes),
        "W/\"%08x-%x\"".formatted(checksum.getValue(), bytes.length));
  }
}
