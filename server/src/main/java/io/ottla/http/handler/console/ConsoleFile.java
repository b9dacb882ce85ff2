package io.ottla.http.handler.console;

import io.ottla.http.wire.response.ContentTypes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.zip.CRC32C;
import java.util.zip.GZIPOutputStream;

/**
 * A static file of the console. Callers must not modify the arrays.
 *
 * @param gzipped the gzip-compressed content
 * @param etag the entity tag (RFC 9110, 8.8.3), derived from the content. It is weak because the
 *     compressed and uncompressed representations have the same tag
 */
@SuppressWarnings("ArrayRecordComponent")
record ConsoleFile(String contentType, byte[] bytes, byte[] gzipped, String etag) {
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
        contentType,
        bytes,
        gzip(bytes),
        "W/\"%08x-%x\"".formatted(checksum.getValue(), bytes.length));
  }

  private static byte[] gzip(byte[] bytes) {
    ByteArrayOutputStream gzipped = new ByteArrayOutputStream();
    try (GZIPOutputStream out = new GZIPOutputStream(gzipped)) {
      out.write(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected failure writing to an in-memory buffer", e);
    }
    return gzipped.toByteArray();
  }
}
