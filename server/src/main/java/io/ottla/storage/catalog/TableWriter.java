package io.ottla.storage.catalog;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Makes the tables show given rows, and writes only the differences. Used inside a transaction; has
 * one owner at a time.
 */
final class TableWriter {
  private final Connection connection;

  TableWriter(Connection connection) {
    this.connection = connection;
  }

  /**
   * Updates tables that certainly show the rows of {@code shown}. Writes only the difference,
   * without reading the tables.
   */
  void update(ConsistentRows shown, ConsistentRows wanted) throws SQLException {
    for (Table<?, ?> table : Tables.ALL.reversed()) {
      deleteRemoved(table, shown, wanted);
    }
    for (Table<?, ?> table : Tables.ALL) {
      upsertChanged(table, shown, wanted);
    }
  }

  /** Updates tables whose content is unknown. Reads them and writes the differences. */
  void reconcile(ConsistentRows wanted) throws SQLException {
    List<List<List<@Nullable Object>>> missing = new ArrayList<>();
    for (Table<?, ?> table : Tables.ALL) {
      missing.add(deleteUnwanted(table, wanted));
    }
    for (int i = 0; i < missing.size(); i++) {
      upsert(Tables.ALL.get(i), missing.get(i));
    }
  }

  private <K, R> void deleteRemoved(Table<K, R> table, ConsistentRows shown, ConsistentRows wanted)
      throws SQLException {
    Map<K, R> after = table.rows().apply(wanted);
    List<List<@Nullable Object>> keys = new ArrayList<>();
    table
        .rows()
        .apply(shown)
        .forEach(
            (key, row) -> {
              if (!after.containsKey(key)) {
                keys.add(table.values().apply(row).subList(0, table.keyWidth()));
              }
            });
    execute(table.delete(), keys);
  }

  private <K, R> void upsertChanged(Table<K, R> table, ConsistentRows shown, ConsistentRows wanted)
      throws SQLException {
    Map<K, R> before = table.rows().apply(shown);
    List<List<@Nullable Object>> changed = new ArrayList<>();
    table
        .rows()
        .apply(wanted)
        .forEach(
            (key, row) -> {
              if (!row.equals(before.get(key))) {
                changed.add(table.values().apply(row));
              }
            });
    upsert(table, changed);
  }

  /**
   * Deletes the table's unwanted rows. Returns the values of the rows that must be written, since
   * they are missing or different.
   */
  private <K, R> List<List<@Nullable Object>> deleteUnwanted(
      Table<K, R> table, ConsistentRows wanted) throws SQLException {
    Map<List<@Nullable Object>, List<@Nullable Object>> toWrite = new HashMap<>();
    Map<K, R> rows = table.rows().apply(wanted);
    for (R row : rows.values()) {
      List<@Nullable Object> values = table.values().apply(row);
      toWrite.put(values.subList(0, table.keyWidth()), values);
    }
    List<List<@Nullable Object>> unwanted = new ArrayList<>();
    try (Statement statement = connection.createStatement();
        ResultSet found = statement.executeQuery(table.select())) {
      int columns = found.getMetaData().getColumnCount();
      while (found.next()) {
        List<@Nullable Object> values = new ArrayList<>(columns);
        for (int column = 2; column <= columns; column++) {
          values.add(Tables.sqlValue(found.getObject(column)));
        }
        List<@Nullable Object> key = values.subList(0, table.keyWidth());
        if (!toWrite.containsKey(key)) {
          unwanted.add(Collections.singletonList(found.getLong(1)));
        } else if (values.equals(toWrite.get(key))) {
          toWrite.remove(key);
        }
      }
    }
    execute("DELETE FROM " + table.name() + " WHERE rowid = ?1", unwanted);
    return List.copyOf(toWrite.values());
  }

  private void upsert(Table<?, ?> table, List<List<@Nullable Object>> rows) throws SQLException {
    execute(table.upsert(), rows);
  }

  private void execute(String sql, List<List<@Nullable Object>> rows) throws SQLException {
    if (rows.isEmpty()) {
      return;
    }
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      for (List<@Nullable Object> values : rows) {
        for (int i = 0; i < values.size(); i++) {
          statement.setObject(i + 1, values.get(i));
        }
        statement.executeUpdate();
      }
    }
  }
}
