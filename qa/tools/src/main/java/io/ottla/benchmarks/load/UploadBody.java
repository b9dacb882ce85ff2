package io.ottla.benchmarks.load;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/** A block of NDJSON page views that is repeated to form the body of an upload. Immutable. */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record UploadBody(byte[] block, int linesPerBlock) {

  /** Returns a body in which each line is a plain value. */
  public static UploadBody ofValues() {
    return of("", "");
  }

  /** Returns a body in which each line is an event object with a key and a value. */
  public static UploadBody ofEvents() {
    return of("{\"key\":\"", "\",\"value\":");
  }

  /**
   * Builds lines with the given prefixes before the key and the value. Both are empty for plain
   * values.
   */
  private static UploadBody of(String keyPrefix, String valuePrefix) {
    PageViews views = new PageViews();
    ByteArrayOutputStream block = new ByteArrayOutputStream();
    for (int i = 0; i < PageViews.COUNT; i++) {
      PageViews.View view = views.next();
      block.writeBytes(ascii(keyPrefix));
      if (!keyPrefix.isEmpty()) {
        block.writeBytes(view.user());
      }
      block.writeBytes(ascii(valuePrefix));
      block.writeBytes(view.json());
      block.writeBytes(ascii(keyPrefix.isEmpty() ? "\n" : "}\n"));
    }
    return new UploadBody(block.toByteArray(), PageViews.COUNT);
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  /** Returns the mean line length, excluding the newline. */
  public double meanLineBytes() {
    return (double) block.length / linesPerBlock - 1;
  }
}
