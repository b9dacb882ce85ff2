package io.ottla.client.wire;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Converts and checks bytes that may be UTF-8. */
public final class Utf8 {

  private static final int SHOWN_BYTES = 200;

  private Utf8() {}

  /**
   * Returns the bytes in a form for people: the text, the beginning of a long text, or the number
   * of bytes.
   */
  public static String shown(byte @Nullable [] bytes) {
    if (bytes == null) {
      return "null";
    }
    if (!isValid(bytes)) {
      return bytes.length + " bytes";
    }
    return bytes.length <= SHOWN_BYTES
        ? new String(bytes, StandardCharsets.UTF_8)
        : new String(bytes, 0, SHOWN_BYTES, StandardCharsets.UTF_8).replace("\ufffd", "")
            + "… ("
            + bytes.length
            + " bytes)";
  }

  /** Returns the bytes of the text; null for null. */
  public static byte @Nullable [] bytes(@Nullable String text) {
    return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
  }

  public static boolean isValid(byte[] bytes) {
    CharBuffer ignored = CharBuffer.allocate(bytes.length);
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    return !decoder.decode(ByteBuffer.wrap(bytes), ignored, true).isError();
  }
}
