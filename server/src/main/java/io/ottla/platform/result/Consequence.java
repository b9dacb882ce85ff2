package io.ottla.platform.result;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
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
 * @param maxCount an upper bound, if the count is only a lower one; or else the same
 * @param names the first {@value #MAX_NAMES} of the affected resources, sorted
 * @param message a sentence with the count and the names, and without advice for any interface
 */
@JsonPropertyOrder({"kind", "count", "exact"})
public record Consequence(
    Kind kind,
    long count,
    @JsonIgnore long maxCount,
    List<String> names,
    boolean needsForce,
    String message) {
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
   * @param value a lower bound, unless it equals {@code max}
   * @param max {@link Long#MAX_VALUE} if it is unknown, which a bounded kind does not allow
   * @param noun in the singular, to which the plural adds an "s"
   */
  public record Count(long value, long max, String noun) {
    public Count {
      max = Math.max(value, max);
    }

    public Count(long value, String noun) {
      this(value, value, noun);
    }

    /** Creates a count that is exact, or else has no upper bound. */
    public Count(long value, String noun, boolean isExact) {
      this(value, isExact ? value : Long.MAX_VALUE, noun);
    }

    @Override
    public String toString() {
      if (max == value || max == Long.MAX_VALUE) {
        return (max == value ? "" : "at least ") + value + " " + noun + (value == 1 ? "" : "s");
      }
      return "between " + value + " and " + max + " " + noun + "s";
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
        kind, count.value(), count.max(), listed, false, format.formatted(count, text));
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
    return new Consequence(kind, 1, 1, List.of(), false, message);
  }

  /** Returns false if the count is a lower bound. */
  @JsonProperty
  public boolean exact() {
    return count == maxCount;
  }

  /** Returns a copy that needs force if the condition holds. */
  public Consequence needsForceIf(boolean condition) {
    return new Consequence(kind, count, maxCount, names, condition, message);
  }

  /** Returns a copy that needs force. */
  public Consequence guarded() {
    return needsForceIf(true);
  }
}
