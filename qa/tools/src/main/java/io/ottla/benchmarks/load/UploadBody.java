package io.ottla.benchmarks.load;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/** The lines of an upload: a round of page views that is sent again and again. Immutable. */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record UploadBody(byte[] round, int linesPerRound) {

  /** Returns lines that are values. */
  public static UploadBody ofValues() {
    return of("", "");
  }

  /** Returns lines that are events with a key. */
  public static UploadBody ofEvents() {
    return of("{\"key\":\"", "\",\"value\":");
  }

  /**
   * Returns lines with the given text before each key and before each value. Both texts are empty
   * for values alone.
   */
  private static UploadBody of(String beforeKey, String beforeValue) {
    PageViews views = new PageViews();
    ByteArrayOutputStream round = new ByteArrayOutputStream();
    for (int i = 0; i < PageViews.COUNT; i++) {
      PageViews.View view = views.next();
      round.writeBytes(ascii(beforeKey));
      if (!beforeKey.isEmpty()) {
        round.writeBytes(view.user());
      }
      round.writeBytes(ascii(beforeValue));
      round.writeBytes(view.json());
      round.writeBytes(ascii(beforeKey.isEmpty() ? "\n" : "}\n"));
    }
    return new UploadBody(round.toByteArray(), PageViews.COUNT);
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  public double meanLineBytes() {
    return (double) round.length / linesPerRound - 1;
  }
}
