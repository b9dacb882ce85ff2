package io.ottla.content;

import java.util.HashMap;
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

  /** Returns the projection that keeps only the field at the path, if it is a scalar. */
  static Projection ofScalar(FieldPath path) {
    Projection projection = SHALLOW;
    for (String field : path.fields().reversed()) {
      projection = new Projection(false, Map.of(field, projection));
    }
    return projection;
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
