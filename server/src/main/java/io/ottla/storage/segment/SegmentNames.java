package io.ottla.storage.segment;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Formats and parses segment file names. A name consists of a stem and a suffix. The stem is the
 * base offset, padded to 20 digits so that names sort by offset, followed by the rewrite count
 * unless it is zero.
 *
 * <pre>{@code
 * 00000000000000001000.log        never rewritten
 * 00000000000000001000.2.log      rewritten twice, by compaction, erasure or recall
 * }</pre>
 *
 * <p>Invariant: a name identifies the content of a closed segment, on all replicas and in all
 * checkpoints. For this, a segment has a higher count than all that it replaces, unless it is a
 * part of one that was never rewritten. A segment whose count is not zero lies below the last
 * stable offset, and has no aborted records.
 */
public final class SegmentNames {
  public static final String LOG_SUFFIX = ".log";
  public static final String OFFSET_INDEX_SUFFIX = ".index";
  public static final String TIME_INDEX_SUFFIX = ".timeindex";
  public static final String ABORT_INDEX_SUFFIX = ".abortindex";

  /** Follows the suffix of an index that omits corrupt batches. A restore deletes such files. */
  public static final String PARTIAL_SUFFIX = ".partial";

  private static final int OFFSET_DIGITS = 20;

  private static final Pattern FILE_NAME_PATTERN =
      Pattern.compile("(\\d{20}(?:\\.\\d+)?)\\.(?:log|index|timeindex)(?:\\.partial)?");

  private static final Pattern UNCOMPACTED_LOG_PATTERN = Pattern.compile("\\d{20}\\.log");

  private SegmentNames() {}

  public static String stem(long baseOffset, int compactions) {
    String digits = Long.toString(baseOffset);
    String padded = "0".repeat(OFFSET_DIGITS - digits.length()) + digits;
    return compactions == 0 ? padded : padded + "." + compactions;
  }

  /** Returns the rewrite count of a segment that replaces the given ones. */
  public static int rewritesAfter(List<SegmentSummary> sources) {
    return 1 + sources.stream().mapToInt(SegmentSummary::compactions).max().orElseThrow();
  }

  /**
   * Returns the rewrite count of a copy of a segment's records from an offset on. It stays zero if
   * no segment can have had that base offset before.
   */
  public static int rewritesOfPart(SegmentSummary source, long firstOffset) {
    return source.compactions() == 0 && firstOffset > source.baseOffset()
        ? 0
        : source.compactions() + 1;
  }

  public static String fileName(SegmentSummary segment, String suffix) {
    return stem(segment.baseOffset(), segment.compactions()) + suffix;
  }

  /** Returns the stem of a file name, or empty if the file does not belong to a segment. */
  public static Optional<String> stem(Path file) {
    Matcher matcher = FILE_NAME_PATTERN.matcher(file.getFileName().toString());
    return matcher.matches() ? Optional.of(matcher.group(1)) : Optional.empty();
  }

  /** Returns the base offset in a file name, or empty if the file does not belong to a segment. */
  static Optional<Long> baseOffset(Path file) {
    return stem(file)
        .filter(stem -> stem.startsWith("00")) // twenty other digits may not fit in a long
        .map(stem -> Long.parseLong(stem.split("\\.", 2)[0]));
  }

  /** Returns whether a file holds the batches of a segment that has never been compacted. */
  public static boolean isUncompactedLog(Path file) {
    return UNCOMPACTED_LOG_PATTERN.matcher(file.getFileName().toString()).matches();
  }
}
