package io.ottla.platform.disk;

/** Removes the mark with which Windows programs begin a UTF-8 file. Stateless. */
public final class ByteOrderMark {
  private ByteOrderMark() {}

  /** Returns the text without a leading mark. */
  public static String strip(String text) {
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }
}
