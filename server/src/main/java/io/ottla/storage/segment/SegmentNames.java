package io.ottla.storage.segment;

import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The names of a segment's files. They contain the base offset in 20 digits, so that they sort by
 * offset, and the number of compactions, if any.
 *
 * <pre>{@code
 * 00000000000000001000.log        as it was written
 * 00000000000000001000.2.log      compacted twice
 * }</pre>
 *
 * A compacted segment has the base offset of the first segment that it replaces. An older
 * checkpoint still names that segment's files, so the names must differ. The part in front of the
 * suffix is the stem.
 */
public final class SegmentNames {
  public static final String LOG = ".log";
  public static final String OFFSET_INDEX = ".index";
  public static final String TIME_INDEX = ".timeindex";

  private static final Pattern NAME =
      Pattern.compile("(\\d{20}(?:\\.\\d+)?)\\.(?:log|index|timeindex)(?:\\.tmp)?");

  private SegmentNames() {}

  public static String stem(long baseOffset, int compactions) {
    return compactions == 0
        ? String.format(Locale.ROOT, "%020d", baseOffset)
        : String.format(Locale.ROOT, "%020d.%d", baseOffset, compactions);
  }

  public static String name(SegmentSummary segment, String suffix) {
    return stem(segment.baseOffset(), segment.compactions()) + suffix;
  }

  /** Returns the stem of a segment's file; empty for other files. */
  public static Optional<String> stem(Path file) {
    Matcher matcher = NAME.matcher(file.getFileName().toString());
    return matcher.matches() ? Optional.of(matcher.group(1)) : Optional.empty();
  }
}
