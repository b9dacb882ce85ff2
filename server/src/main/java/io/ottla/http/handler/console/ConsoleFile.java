package io.ottla.http.handler.console;

import io.ottla.http.wire.response.ContentTypes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.zip.CRC32C;
import java.util.zip.GZIPOutputStream;

/**
 * A file of the console. Immutable, as nobody writes to its bytes.
 *
 * @param contentType its media type
 * @param zipped the same bytes, compressed as gzip
 * @param tag its entity tag (RFC 9110, 8.8.3); another content has another one. It is weak, since
 *     both forms have the same
 */
@SuppressWarnings("ArrayRecordComponent")
record ConsoleFile(String contentType, byte[] bytes, byte[] zipped, String tag) {
  private static final Map<String, String> CONTENT_TYPES =
      Map.of(
          "html", ContentTypes.HTML,
          "css", ContentTypes.STYLE_SHEET,
          "js", ContentTypes.SCRIPT,
          "svg", ContentTypes.SVG,
          "txt", ContentTypes.TEXT);

  /** Returns a file. Its name's ending says which type it has, and has to be known. */
  static ConsoleFile of(String name, byte[] bytes) {
    String contentType = CONTENT_TYPES.get(name.substring(name.lastIndexOf('.') + 1));
    if (contentType == null || name.contains("/")) {
      throw new IllegalStateException("the console has a file that cannot be served: " + name);
    }
    CRC32C checksum = new CRC32C();
    checksum.update(bytes);
    return new ConsoleFile(
        contentType,
        bytes,
        zip(bytes),
        "W/\"%08x-%x\"".formatted(checksum.getValue(), bytes.length));
  }

  private static byte[] zip(byte[] bytes) {
    ByteArrayOutputStream zipped = new ByteArrayOutputStream();
    try (GZIPOutputStream out = new GZIPOutputStream(zipped)) {
      out.write(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException("a write to memory cannot fail", e);
    }
    return zipped.toByteArray();
  }
}
