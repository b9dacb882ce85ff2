package io.ottla.http.json;

import io.ottla.platform.result.ServiceError;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The names of the fields that a request may have. For some other fields it has a hint: they go
 * with another body, another answer or another parameter. Immutable.
 */
public final class KnownFields {
  private final Set<String> names;
  private final Map<String, String> elsewhere;
  private final String hint;

  private KnownFields(Set<String> names, Map<String, String> elsewhere, String hint) {
    this.names = names;
    this.elsewhere = elsewhere;
    this.hint = hint;
  }

  /** Returns these names, without hints about other fields. */
  public static KnownFields of(Set<String> names) {
    return new KnownFields(Set.copyOf(names), Map.of(), "");
  }

  /** Returns the names of this object and {@code more}. */
  public KnownFields and(Set<String> more) {
    Set<String> all = new TreeSet<>(names);
    all.addAll(more);
    return new KnownFields(Set.copyOf(all), elsewhere, hint);
  }

  /**
   * Returns the same names with a hint about another field.
   *
   * @param needs the end of a sentence that begins with the field's name and says where the field
   *     belongs
   */
  public KnownFields elsewhere(String name, String needs) {
    Map<String, String> more = new HashMap<>(elsewhere);
    more.put(name, needs);
    return new KnownFields(names, Map.copyOf(more), hint);
  }

  /** Returns the same names with a sentence that ends the refusal of an unknown field. */
  public KnownFields hint(String sentence) {
    return new KnownFields(names, elsewhere, " " + sentence);
  }

  public boolean has(String name) {
    return names.contains(name);
  }

  /**
   * Returns the exception for a field that is not one of these.
   *
   * @param path the path of the object that holds the field, with the separator before the field's
   *     name
   */
  public InvalidJsonException unknown(String path, String name) {
    String shown = path + ServiceError.abbreviate(name);
    String needs = elsewhere.get(name);
    if (needs != null) {
      return InvalidJsonException.field(shown, "\"" + shown + "\" " + needs + ".");
    }
    String known =
        names.isEmpty()
            ? " No fields are known here."
            : " Known here: " + String.join(", ", new TreeSet<>(names)) + ".";
    return InvalidJsonException.field(shown, "Unknown field \"" + shown + "\"." + known + hint);
  }
}
