package io.ottla.storage.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The tables of a catalog and the steps that create them in an older file. Immutable.
 *
 * <p>Version n is the result of the first n steps on an empty file. The file's {@code PRAGMA
 * user_version} is its version. A released step never changes: a new version is a new step.
 */
final class Schema {
  /** The number that marks a SQLite file as a catalog: "Ottl". */
  private static final int APPLICATION_ID = 0x4f74746c;

  private static final Schema CURRENT = new Schema(released());

  private final List<String> steps;
  private final List<String> expected;

  /** Creates the schema that results from these steps, in their order. */
  Schema(List<String> steps) {
    this.steps = List.copyOf(steps);
    try (Connection empty = DriverManager.getConnection("jdbc:sqlite::memory:")) {
      migrate(empty);
      this.expected = describe(empty);
    } catch (SQLException e) {
      throw new IllegalStateException("the catalog's schema does not work", e);
    }
  }

  /** The schema of this version of the program. */
  static Schema current() {
    return CURRENT;
  }

  /** Returns the steps that are part of the program. */
  static List<String> released() {
    List<String> steps = new ArrayList<>();
    for (int version = 1; ; version++) {
      String name = String.format(Locale.ROOT, "/schema/%03d.sql", version);
      try (InputStream in = Schema.class.getResourceAsStream(name)) {
        if (in == null) {
          return steps;
        }
        steps.add(new String(in.readAllBytes(), UTF_8));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /**
   * Migrates an empty or older file to this version, each step in its own transaction.
   *
   * @throws DamagedCatalogException when the file is not a catalog, or has a newer version
   */
  void migrate(Connection connection) throws SQLException {
    long version = number(connection, "PRAGMA user_version");
    if (version == 0 && number(connection, "SELECT count(*) FROM sqlite_master") > 0) {
      throw new DamagedCatalogException("it is another program's file");
    }
    if (version > 0 && number(connection, "PRAGMA application_id") != APPLICATION_ID) {
      throw new DamagedCatalogException("it is another program's file");
    }
    if (version < 0 || version > steps.size()) {
      throw new DamagedCatalogException(
          "its version is " + version + ", newer than " + steps.size());
    }
    for (int next = (int) version + 1; next <= steps.size(); next++) {
      String step = steps.get(next - 1);
      Transaction.run(
          connection,
          () -> {
            try (Statement statement = connection.createStatement()) {
              statement.executeUpdate(step);
            }
          },
          "PRAGMA application_id = " + APPLICATION_ID,
          "PRAGMA user_version = " + next);
    }
  }

  /**
   * Checks that the tables are exactly those of this version. Additional tables and views of other
   * people are ignored.
   *
   * @throws DamagedCatalogException when the tables differ
   */
  void verify(Connection connection) throws SQLException {
    if (!describe(connection).equals(expected)) {
      throw new DamagedCatalogException("its tables are not those of version " + steps.size());
    }
  }

  private static List<String> describe(Connection connection) throws SQLException {
    List<String> description = new ArrayList<>();
    description.add("version " + number(connection, "PRAGMA user_version"));
    StringBuilder names = new StringBuilder();
    for (Table<?, ?> table : Tables.ALL) {
      names.append(names.isEmpty() ? "'" : ",'").append(table.name()).append('\'');
    }
    try (Statement statement = connection.createStatement();
        ResultSet objects =
            statement.executeQuery(
                "SELECT type, name, tbl_name, sql FROM sqlite_master WHERE lower(tbl_name) IN ("
                    + names
                    + ") ORDER BY type, name")) {
      while (objects.next()) {
        description.add(
            String.join(
                " | ",
                objects.getString(1),
                objects.getString(2),
                objects.getString(3),
                String.valueOf(objects.getString(4))));
      }
    }
    return description;
  }

  private static long number(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(sql)) {
      return result.next() ? result.getLong(1) : 0;
    }
  }
}
