package io.ottla.testkit.stability;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The stable parts of Ottla's interfaces, as lines of text. Not thread-safe.
 *
 * <p>A line of the form {@code SUBJECT requires ...} is a requirement on callers, which a later
 * version may drop or relax, but must not add to an existing subject. Every other line is a
 * guarantee, which a later version must keep.
 */
public final class Surface {
  private static final String REQUIRES = " requires ";
  private static final Set<String> LEVELS = Set.of("stable", "experimental", "internal");
  private static final Pattern LEVEL_IN_HELP = Pattern.compile("Stability: (\\w+)\\.");
  private static final Pattern BOUND = Pattern.compile("(.* requires (min|max)\\w* )(-?[\\d.]+)");

  private final SortedSet<String> lines = new TreeSet<>();
  private final SortedSet<String> errors = new TreeSet<>();

  /** Returns the level that a help text states, or null. */
  public static @Nullable String levelIn(String help) {
    Matcher matcher = LEVEL_IN_HELP.matcher(help);
    return matcher.find() ? matcher.group(1) : null;
  }

  /** Adds a subject that must have a level. Returns whether it is stable. */
  public boolean declare(String subject, @Nullable String level) {
    if (level == null || !LEVELS.contains(level)) {
      addError(subject + " must be marked as stable, experimental or internal");
    } else if (level.equals("stable")) {
      lines.add(subject);
    }
    return "stable".equals(level);
  }

  /** Adds a part of a stable subject, which is stable by default. Returns whether it is stable. */
  public boolean declarePart(String subject, @Nullable String level) {
    return declare(subject, level == null ? "stable" : level);
  }

  /** Adds a property of a stable subject that later versions must keep. */
  public void guarantee(String subject, String property) {
    lines.add(subject + " " + property);
  }

  /** A condition such as {@code maximum 9} or {@code minLength 1} is compared numerically. */
  public void require(String subject, String condition) {
    lines.add(subject + REQUIRES + condition);
  }

  void addError(String message) {
    errors.add(message);
  }

  /** Adds an error for each line of a library that names one of its types that are not stable. */
  void rejectUsesOf(String library, Collection<String> unstableTypes) {
    for (String type : unstableTypes) {
      Pattern use = Pattern.compile("(?<![\\w.])" + Pattern.quote(type) + "\\b");
      lines.subSet(library, library + Character.MAX_VALUE).stream()
          .filter(line -> line.contains(type) && use.matcher(line).find())
          .forEach(line -> addError(type + " is not stable, but " + line));
    }
  }

  /** Returns the lines in alphabetical order. */
  public List<String> lines() {
    return List.copyOf(lines);
  }

  /** Returns the faults of the declarations, such as missing levels. */
  public List<String> errors() {
    return List.copyOf(errors);
  }

  /** Returns the incompatible changes since a version that had the given lines. */
  public List<String> breakingChangesSince(Collection<String> earlierLines) {
    SortedSet<String> earlier = new TreeSet<>(earlierLines);
    List<String> changes = new ArrayList<>();
    for (String line : earlier) {
      if (!line.contains(REQUIRES) && !lines.contains(line)) {
        changes.add("removed, changed or no longer stable: " + line);
      }
    }
    for (String line : lines) {
      int subjectEnd = line.indexOf(REQUIRES);
      if (subjectEnd >= 0
          && earlier.contains(line.substring(0, subjectEnd))
          && !isImpliedBy(earlier, line)) {
        changes.add("new requirement: " + line);
      }
    }
    return changes;
  }

  private static boolean isImpliedBy(SortedSet<String> earlier, String requirement) {
    Matcher bound = BOUND.matcher(requirement);
    if (!bound.matches()) {
      return earlier.contains(requirement);
    }
    String prefix = bound.group(1);
    BigDecimal now = new BigDecimal(bound.group(3));
    return earlier.subSet(prefix, prefix + Character.MAX_VALUE).stream()
        .map(line -> now.compareTo(new BigDecimal(line.substring(prefix.length()))))
        .anyMatch(order -> bound.group(2).equals("max") ? order >= 0 : order <= 0);
  }
}
