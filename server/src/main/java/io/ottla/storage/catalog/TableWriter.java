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
 * Updates the catalog tables to match the desired rows, writing only the differences. Must be used
 * inside a transaction. Not thread-safe.
 */
final class TableWriter {
  private final Connection connection;

  TableWriter(Connection connection) {
    this.connection = connection;
  }

  /** Updates tables that are known to contain {@code current}, without reading them. */
  void update(ConsistentRows current, ConsistentRows desired) throws SQLException {
    for (Table<?, ?> table : Tables.ALL.reversed()) {
      deleteRemoved(table, current, desired);
    }
    for (Table<?, ?> table : Tables.ALL) {
      upsertChanged(table, current, desired);
    }
  }

  /** Updates tables whose content is unknown, by reading them and writing the differences. */
  void reconcile(ConsistentRows desired) throws SQLException {
    List<List<List<@Nullable Object>>> upsertsByTable = new ArrayList<>();
    for (Table<?, ?> table : Tables.ALL) {
      upsertsByTable.add(deleteObsolete(table, desired));
    }
    for (int i = 0; i < upsertsByTable.size(); i++) {
      upsert(Tables.ALL.get(i), upsertsByTable.get(i));
    }
  }

  private <K, R> void deleteRemoved(
      Table<K, R> table, ConsistentRows current, ConsistentRows desired) throws SQLException {
    Map<K, R> desiredRows = table.rows().apply(desired);
    List<List<@Nullable Object>> keys = new ArrayList<>();
    table
        .rows()
        .apply(current)
        .forEach((key, row) -> {
          if (!desiredRows.containsKey(key)) {
            keys.add(table.values().apply(row).subList(0, table.keyColumnCount()));
          }
        });
    execute(table.deleteSql(), keys);
  }

  private <K, R> void upsertChanged(
      Table<K, R> table, ConsistentRows current, ConsistentRows desired) throws SQLException {
    Map<K, R> currentRows = table.rows().apply(current);
    List<List<@Nullable Object>> changed = new ArrayList<>();
    table
        .rows()
        .apply(desired)
        .forEach((key, row) -> {
          if (!row.equals(currentRows.get(key))) {
            changed.add(table.values().apply(row));
          }
        });
    upsert(table, changed);
  }

  /**
   * Deletes the rows that are not in {@code desired}.
   *
   * @return the values of the rows that must be upserted, because they are missing or differ
   */
  private <K, R> List<List<@Nullable Object>> deleteObsolete(
      Table<K, R> table, ConsistentRows desired) throws SQLException {
    Map<List<@Nullable Object>, List<@Nullable Object>> toWrite = new HashMap<>();
    Map<K, R> rows = table.rows().apply(desired);
    for (R row : rows.values()) {
      List<@Nullable Object> values = table.values().apply(row);
      toWrite.put(values.subList(0, table.keyColumnCount()), values);
    }
    List<List<@Nullable Object>> obsoleteRowIds = new ArrayList<>();
    try (Statement statement = connection.createStatement();
        ResultSet resultSet = statement.executeQuery(table.selectSql())) {
      int columns = resultSet.getMetaData().getColumnCount();
      while (resultSet.next()) {
        List<@Nullable Object> values = new ArrayList<>(columns);
        for (int column = 2; column <= columns; column++) {
          values.add(Tables.toSqlValue(resultSet.getObject(column)));
        }
        List<@Nullable Object> key = values.subList(0, table.keyColumnCount());
        if (!toWrite.containsKey(key)) {
          obsoleteRowIds.add(Collections.singletonList(resultSet.getLong(1)));
        } else if (values.equals(toWrite.get(key))) {
          toWrite.remove(key);
        }
      }
    }
    execute("DELETE FROM " + table.name() + " WHERE rowid = ?1", obsoleteRowIds);
    return List.copyOf(toWrite.values());
  }

  private void upsert(Table<?, ?> table, List<List<@Nullable Object>> rows) throws SQLException {
    execute(table.upsertSql(), rows);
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
