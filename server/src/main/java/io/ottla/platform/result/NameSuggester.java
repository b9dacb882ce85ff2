package io.ottla.platform.result;

import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;

/** Suggests the intended name for a misspelled field, setting, flag or variable. Stateless. */
public final class NameSuggester {
  /**
   * The edit distance tolerated in short input. Longer input may have one edit per {@link
   * #CHARS_PER_EDIT} characters.
   */
  private static final int BASE_EDITS = 2;

  private static final int CHARS_PER_EDIT = 4;

  private NameSuggester() {}

  /**
   * Returns a "did you mean" suffix for an error message, or the empty string if no name is
   * similar.
   */
  public static String hint(String input, Collection<String> names) {
    return closest(input, names).map(name -> "; did you mean " + name + "?").orElse("");
  }

  /**
   * Returns the name with the smallest edit distance to the input, or empty if none is close
   * enough. The input may omit the name's section prefix, but a name without one wins a tie.
   */
  public static Optional<String> closest(String input, Collection<String> names) {
    int maxEdits =
        Math.min(input.length() / 2, Math.max(BASE_EDITS, input.length() / CHARS_PER_EDIT));
    return names.stream()
        .filter(name -> editsTo(input, name) <= maxEdits)
        .min(
            Comparator.<String>comparingInt(name -> editsTo(input, name))
                .thenComparing(name -> name.contains(".")));
  }

  private static int editsTo(String input, String name) {
    String unqualifiedName = name.substring(name.lastIndexOf('.') + 1);
    return Math.min(editDistance(input, name), editDistance(input, unqualifiedName));
  }

  /**
   * Returns the Levenshtein distance: the minimum number of insertions, deletions and
   * substitutions.
   */
  private static int editDistance(String a, String b) {
    int[] row = new int[b.length() + 1];
    for (int j = 0; j <= b.length(); j++) {
      row[j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      int diagonal = row[0];
      row[0] = i;
      for (int j = 1; j <= b.length(); j++) {
        int substitutionCost = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(substitutionCost, 1 + Math.min(row[j], row[j - 1]));
      }
    }
    return row[b.length()];
  }
}
