package io.ottla.state.queue;

import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Jobs whose errors differ only in numbers or UUIDs, and therefore probably have one cause.
 * Immutable.
 *
 * @param error their {@linkplain #mask masked} error
 * @param count the number of jobs
 */
public record ErrorGroup(String error, long count) {
  /** The limit on an error in {@link #largestIn}, whose result is sent for many partitions. */
  private static final int MAX_CODE_POINTS = 100;

  private static final Pattern VARIABLE =
      Pattern.compile(
          "\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12}"
              + "|(?<!\\d|exit code )(?!(?<=status |status code |http )\\d{3}\\b)\\d+",
          Pattern.CASE_INSENSITIVE);
  private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}]");

  /**
   * Replaces each UUID and number with {@code <n>}. Keeps an HTTP status or an exit code, which
   * names a cause.
   */
  public static String mask(String error) {
    return VARIABLE.matcher(error).replaceAll("<n>");
  }

  /** Merges the groups with the same error, and returns the largest. */
  public static Optional<ErrorGroup> largest(Stream<ErrorGroup> groups) {
    Map<String, Long> counts =
        groups.collect(Collectors.toMap(ErrorGroup::error, ErrorGroup::count, Long::sum));
    return counts.entrySet().stream()
        .map(entry -> new ErrorGroup(entry.getKey(), entry.getValue()))
        .max(Comparator.comparingLong(ErrorGroup::count).thenComparing(ErrorGroup::error));
  }

  /** Returns the largest group of a page, by the printable start of each known error. */
  public static Optional<ErrorGroup> largestIn(JobPage page) {
    return largest(
        page.jobs().stream()
            .map(JobPage.JobRange::range)
            .filter(range -> !range.reason().isBlank())
            .map(range -> new ErrorGroup(abbreviate(range.reason()), range.count())));
  }

  private static String abbreviate(String error) {
    String line = mask(error.strip().lines().findFirst().orElseThrow());
    if (line.codePointCount(0, line.length()) > MAX_CODE_POINTS) {
      line = line.substring(0, line.offsetByCodePoints(0, MAX_CODE_POINTS)) + "...";
    }
    return UNPRINTABLE.matcher(line).replaceAll(" ");
  }
}
