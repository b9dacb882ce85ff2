package io.ottla.content.filter;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a JSON value that a filter uses. Immutable.
 *
 * @param isEntire whether the entire value is used
 * @param fields otherwise, the fields that are used if the value is an object
 */
record Projection(boolean isEntire, Map<String, Projection> fields) {
  static final Projection ENTIRE = new Projection(true, Map.of());

  /** Keeps a scalar, but none of the content of an object or array. */
  static final Projection SHALLOW = new Projection(false, Map.of());

  /** Returns the projection that keeps only the scalars at the given sequences of field names. */
  static Projection ofScalars(List<List<String>> paths) {
    Map<String, List<List<String>>> remaindersByField = new HashMap<>();
    for (List<String> path : paths) {
      if (!path.isEmpty()) {
        remaindersByField
            .computeIfAbsent(path.getFirst(), _ -> new ArrayList<>())
            .add(path.subList(1, path.size()));
      }
    }
    Map<String, Projection> fields = new HashMap<>();
    remaindersByField.forEach((name, remainders) -> fields.put(name, ofScalars(remainders)));
    return new Projection(false, fields);
  }

  Projection union(Projection other) {
    if (isEntire || other.isEntire) {
      return ENTIRE;
    }
    Map<String, Projection> merged = new HashMap<>(fields);
    other.fields.forEach((name, field) -> merged.merge(name, field, Projection::union));
    return new Projection(false, Map.copyOf(merged));
  }

  /** Returns the projection of a field, or null if the field is not used. */
  @Nullable Projection field(String name) {
    return isEntire ? this : fields.get(name);
  }
}
