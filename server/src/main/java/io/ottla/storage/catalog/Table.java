package io.ottla.storage.catalog;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Maps one row type to its table, with the SQL statements that read and write it. Immutable.
 *
 * @param keyColumnCount the number of leading values that form the key
 * @param selectSql selects the SQLite rowid of every row, followed by its values in order
 * @param upsertSql binds the values as ?1, ?2, …; an existing row with the same key keeps its id
 * @param deleteSql binds the key values
 * @param rows extracts the rows of this table, indexed by key
 * @param values converts a row to the types that SQLite returns: {@code Long}, {@code Double},
 *     {@code String} or null
 */
record Table<K, R>(
    String name,
    int keyColumnCount,
    String selectSql,
    String upsertSql,
    String deleteSql,
    Function<ConsistentRows, Map<K, R>> rows,
    Function<R, List<@Nullable Object>> values) {

  /** Generates the statements for a table whose columns map one-to-one to the row's values. */
  static <K, R> Table<K, R> of(
      String name,
      List<String> keyColumns,
      List<String> valueColumns,
      Function<ConsistentRows, Map<K, R>> rows,
      Function<R, List<@Nullable Object>> values) {
    String keys = String.join(", ", keyColumns);
    String columns = keys + ", " + String.join(", ", valueColumns);
    String placeholders =
        IntStream.rangeClosed(1, keyColumns.size() + valueColumns.size())
            .mapToObj(index -> "?" + index)
            .collect(Collectors.joining(", "));
    String updates =
        valueColumns.stream()
            .map(column -> column + " = excluded." + column)
            .collect(Collectors.joining(", "));
    String keyCondition =
        IntStream.range(0, keyColumns.size())
            .mapToObj(i -> keyColumns.get(i) + " = ?" + (i + 1))
            .collect(Collectors.joining(" AND "));
    return new Table<>(
        name,
        keyColumns.size(),
        "SELECT rowid, " + columns + " FROM " + name,
        "INSERT INTO "
            + name
            + " ("
            + columns
            + ") VALUES ("
            + placeholders
            + ") ON CONFLICT ("
            + keys
            + ") DO UPDATE SET "
            + updates,
        "DELETE FROM " + name + " WHERE " + keyCondition,
        rows,
        values);
  }
}
