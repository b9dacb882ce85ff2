package io.ottla.platform.result;

import com.fasterxml.jackson.annotation.JsonValue;
import com.google.common.collect.Maps;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * One effect of a change, which a client can show without knowing the operation. Immutable.
 *
 * @param count the number of things affected; 1 for an effect that is not counted
 * @param exact false if the count is a lower bound
 * @param names the first {@value #MAX_NAMES} of the affected resources, sorted
 * @param message a sentence with the count and the names, and without advice for any interface
 */
public record Consequence(
    Kind kind, long count, boolean exact, List<String> names, boolean needsForce, String message) {
  private static final int MAX_NAMES = 10;

  /** The kinds of effects, as {@code openapi.yaml} describes them. */
  public enum Kind {
    EVENTS_DELETED,
    EVENTS_UNREAD,
    EVENTS_SKIPPED,
    EVENTS_REPEATED,
    EVENTS_BEFORE_START,
    RETENTION_SHORTENED,
    KEYS_MOVED,
    KEYS_SPLIT,
    ORDER_BROKEN,
    JOBS_REMOVED,
    DEAD_LETTERS_REMOVED,
    JOBS_FILTERED,
    JOBS_CHANGED,
    JOBS_ADDED,
    JOBS_SKIPPED,
    QUEUE_PAUSED,
    OFFSETS_DELETED,
    OFFSETS_NOT_RESTORED,
    MAJORITY_LOST,
    LAST_ADMIN,
    DATA_DELETED,
    RISKY_SETTING,
    NOTHING_MATCHES,
    NOT_COUNTED;

    /** Returns the name in the API. */
    @JsonValue
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }

    /**
     * Returns whether a confirmation limits the count. Publishers raise the others all the time.
     */
    boolean isBounded() {
      return switch (this) {
        case JOBS_REMOVED, DEAD_LETTERS_REMOVED, JOBS_FILTERED, JOBS_CHANGED, OFFSETS_DELETED ->
            true;
        default -> false;
      };
    }
  }

  /**
   * A number of things.
   *
   * @param noun in the singular, to which the plural adds an "s"
   * @param isExact false for a lower bound
   */
  public record Count(long value, String noun, boolean isExact) {
    public Count(long value, String noun) {
      this(value, noun, true);
    }

    @Override
    public String toString() {
      return (isExact ? "" : "at least ") + value + " " + noun + (value == 1 ? "" : "s");
    }
  }

  /**
   * Returns a counted effect that needs no force. A plan omits it if the count is exactly 0.
   *
   * @param format of the message, whose arguments are the count and the names
   */
  public static Consequence of(Kind kind, Count count, Collection<String> names, String format) {
    List<String> sorted = names.stream().distinct().sorted().toList();
    List<String> listed = sorted.subList(0, Math.min(sorted.size(), MAX_NAMES));
    int others = sorted.size() - listed.size();
    String text = String.join(", ", listed) + (others > 0 ? " and " + others + " more" : "");
    return new Consequence(
        kind, count.value(), count.isExact(), listed, false, format.formatted(count, text));
  }

  /** Like the above, for the sum of some counts, and the names of those that are positive. */
  public static Consequence ofEach(
      Kind kind, Map<String, Long> byName, String noun, String format) {
    long sum = byName.values().stream().mapToLong(Long::longValue).sum();
    return of(
        kind, new Count(sum, noun), Maps.filterValues(byName, count -> count > 0).keySet(), format);
  }

  /** Returns an effect that is not counted, and needs no force. */
  public static Consequence of(Kind kind, String message) {
    return new Consequence(kind, 1, true, List.of(), false, message);
  }

  /** Returns a copy that needs force if the condition holds. */
  public Consequence needsForceIf(boolean condition) {
    return new Consequence(kind, count, exact, names, condition, message);
  }

  /** Returns a copy that needs force. */
  public Consequence guarded() {
    return needsForceIf(true);
  }
}
