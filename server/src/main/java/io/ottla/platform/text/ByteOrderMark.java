package io.ottla.platform.text;

/** Detects the mark with which Windows programs begin a UTF-8 file. Stateless. */
public final class ByteOrderMark {
  private ByteOrderMark() {}

  /** Returns the text without a leading mark. */
  public static String strip(String text) {
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }

  /** Returns the length of the mark at the start of {@code bytes[from, to)}: 3, or 0 for none. */
  public static int length(byte[] bytes, int from, int to) {
    boolean hasMark =
        to - from >= 3
            && bytes[from] == (byte) 0xef
            && bytes[from + 1] == (byte) 0xbb
            && bytes[from + 2] == (byte) 0xbf;
    return hasMark ? 3 : 0;
  }
}
