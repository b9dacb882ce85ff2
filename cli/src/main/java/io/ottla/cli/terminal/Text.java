package io.ottla.cli.terminal;

import tools.jackson.core.io.JsonStringEncoder;

/** Formats retention settings and JSON strings for output. */
public final class Text {
  private Text() {}

  /**
   * Formats a retention time, such as {@code 168 h} or {@code 30 min}. A negative time is {@code
   * forever}.
   */
  public static String formatRetention(double hours) {
    if (hours < 0) {
      return "forever";
    }
    double minutes = hours * 60;
    return hours >= 1 ? formatNumber(hours) + " h" : formatNumber(minutes) + " min";
  }

  /**
   * Formats a retention time, followed by the retention size if there is one.
   *
   * @param bytes the size limit per partition; negative for unlimited
   */
  public static String formatRetention(double hours, long bytes) {
    return bytes < 0 ? formatRetention(hours) : formatRetention(hours) + ", " + bytes + " bytes";
  }

  /** Formats a number, omitting a zero fraction. */
  private static String formatNumber(double value) {
    return value == Math.rint(value) ? Long.toString((long) value) : Double.toString(value);
  }

  /** Returns the text as a quoted and escaped JSON string. */
  public static String quoteJson(String text) {
    return '"' + new String(JsonStringEncoder.getInstance().quoteAsCharArray(text)) + '"';
  }
}
