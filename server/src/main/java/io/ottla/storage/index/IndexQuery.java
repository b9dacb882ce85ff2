package io.ottla.storage.index;

import java.nio.ByteBuffer;
import java.util.Set;

/**
 * Selects the records whose key or id is one of several values. Immutable.
 *
 * @param values the stored bytes, which must not be modified
 * @param includesFramed whether every key that starts with a schema id is selected too, because it
 *     may decode to any value
 */
public record IndexQuery(Field field, Set<ByteBuffer> values, boolean includesFramed) {
  /** The maximum number of values. Each takes one binary search per file. */
  public static final int MAX_VALUES = 64;

  /** The part of a record that an index covers. */
  public enum Field {
    KEY,
    /** The header with the event's id. */
    ID
  }

  public IndexQuery {
    if (values.size() > MAX_VALUES) {
      throw new IllegalArgumentException("too many values: " + values.size());
    }
    values = Set.copyOf(values);
  }

  /** Selects the records in which a field has exactly these bytes. */
  public static IndexQuery of(Field field, ByteBuffer value) {
    return new IndexQuery(field, Set.of(value), false);
  }
}
