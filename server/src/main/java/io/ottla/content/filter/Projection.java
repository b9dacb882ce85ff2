package io.ottla.content.filter;

import static java.nio.charset.StandardCharsets.UTF_8;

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
 * @param nameBits a Bloom filter of the names of those fields
 */
record Projection(boolean isEntire, Map<String, Projection> fields, long nameBits) {
  static final Projection ENTIRE = new Projection(true, Map.of());

  /** Keeps a scalar, but none of the content of an object or array. */
  static final Projection SHALLOW = new Projection(false, Map.of());

  Projection(boolean isEntire, Map<String, Projection> fields) {
    this(
        isEntire,
        fields,
        fields.keySet().stream()
            .map(name -> name.getBytes(UTF_8))
            .mapToLong(name -> bitOf(name, 0, name.length))
            .reduce(0, (a, b) -> a | b));
  }

  private static long bitOf(byte[] utf8, int from, int to) {
    return from == to ? 1 : 1L << (to - from + 7 * utf8[from] + utf8[to - 1]);
  }

  /** Returns false for most names that {@link #fields} lacks, without decoding them. */
  boolean mayUse(byte[] utf8, int from, int to) {
    return (nameBits & bitOf(utf8, from, to)) != 0;
  }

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
