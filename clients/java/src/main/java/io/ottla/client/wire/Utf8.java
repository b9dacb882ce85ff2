package io.ottla.client.wire;

import io.ottla.client.Internal;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** UTF-8 encoding, validation and display helpers. */
@Internal
public final class Utf8 {

  private static final int MAX_PREVIEW_BYTES = 200;

  private Utf8() {}

  /**
   * Formats bytes for display: as text, truncated if long, or as a byte count if they are not valid
   * UTF-8.
   */
  public static String preview(byte @Nullable [] bytes) {
    if (bytes == null) {
      return "null";
    }
    if (!isValid(bytes)) {
      return bytes.length + " bytes";
    }
    return bytes.length <= MAX_PREVIEW_BYTES
        ? new String(bytes, StandardCharsets.UTF_8)
        : new String(bytes, 0, MAX_PREVIEW_BYTES, StandardCharsets.UTF_8).replace("\ufffd", "")
            + "… ("
            + bytes.length
            + " bytes)";
  }

  /** Encodes the text as UTF-8, or returns null if it is null. Replaces unpaired surrogates. */
  public static byte @Nullable [] bytes(@Nullable String text) {
    return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Encodes an application's text as UTF-8.
   *
   * @throws IllegalArgumentException see {@link #requireEncodable}
   */
  public static byte[] encode(String text) {
    return requireEncodable(text).getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Returns the text.
   *
   * @throws IllegalArgumentException if it has an unpaired surrogate, which the JDK's encoders
   *     would replace with a question mark
   */
  public static String requireEncodable(String text) {
    int index = indexOfUnpairedSurrogate(text);
    if (index >= 0) {
      throw new IllegalArgumentException(
          "The text has an unpaired surrogate at index " + index + ".");
    }
    return text;
  }

  /** Returns the index of the first unpaired surrogate, or -1 if there is none. */
  static int indexOfUnpairedSurrogate(String text) {
    int index = 0;
    while (index < text.length()) {
      int codePoint = text.codePointAt(index);
      if (codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE) {
        return index;
      }
      index += Character.charCount(codePoint);
    }
    return -1;
  }

  public static boolean isValid(byte[] bytes) {
    CharBuffer ignored = CharBuffer.allocate(bytes.length);
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    return !decoder.decode(ByteBuffer.wrap(bytes), ignored, true).isError();
  }
}
