package io.ottla.cli.terminal;

/** Formats retention settings for tables. */
public final class Retention {
  private Retention() {}

  /**
   * Formats a retention time, such as {@code 168 h} or {@code 30 min}. A negative time is {@code
   * forever}.
   */
  public static String format(long retentionMs) {
    if (retentionMs < 0) {
      return "forever";
    }
    double minutes = retentionMs / 60_000.0;
    return minutes >= 60 ? formatNumber(minutes / 60) + " h" : formatNumber(minutes) + " min";
  }

  /**
   * Formats a retention time, followed by the retention size if there is one.
   *
   * @param bytes the size limit per partition; negative for unlimited
   */
  public static String format(long retentionMs, long bytes) {
    return bytes < 0 ? format(retentionMs) : format(retentionMs) + ", " + bytes + " bytes";
  }

  /** Formats a number, omitting a zero fraction. */
  private static String formatNumber(double value) {
    return value == Math.rint(value) ? Long.toString((long) value) : Double.toString(value);
  }
}
