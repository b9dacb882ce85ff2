package io.ottla.storage.catalog;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The SQL statements and functions that write one kind of row to its table and read it back.
 * Immutable.
 *
 * @param keyWidth the number of values, from the first, that form the row's key
 * @param select returns the SQLite rowid and then the values, in order, of every row
 * @param upsert takes the values as ?1, ?2, …; an existing row with the same key keeps its id
 * @param delete takes the key's values
 * @param rows returns the rows of this table by key
 * @param values returns a row's values as SQLite returns them: {@code Long}, {@code Double}, {@code
 *     String} or null
 */
record Table<K, R>(
    String name,
    int keyWidth,
    String select,
    String upsert,
    String delete,
    Function<ConsistentRows, Map<K, R>> rows,
    Function<R, List<@Nullable Object>> values) {

  /** Creates a table whose columns are exactly the values. */
  static <K, R> Table<K, R> of(
      String name,
      List<String> key,
      List<String> others,
      Function<ConsistentRows, Map<K, R>> rows,
      Function<R, List<@Nullable Object>> values) {
    String keys = String.join(", ", key);
    String columns = keys + ", " + String.join(", ", others);
    String places =
        IntStream.rangeClosed(1, key.size() + others.size())
            .mapToObj(place -> "?" + place)
            .collect(Collectors.joining(", "));
    String updates =
        others.stream()
            .map(column -> column + " = excluded." + column)
            .collect(Collectors.joining(", "));
    String matches =
        IntStream.range(0, key.size())
            .mapToObj(i -> key.get(i) + " = ?" + (i + 1))
            .collect(Collectors.joining(" AND "));
    return new Table<>(
        name,
        key.size(),
        "SELECT rowid, " + columns + " FROM " + name,
        "INSERT INTO "
            + name
            + " ("
            + columns
            + ") VALUES ("
            + places
            + ") ON CONFLICT ("
            + keys
            + ") DO UPDATE SET "
            + updates,
        "DELETE FROM " + name + " WHERE " + matches,
        rows,
        values);
  }
}
