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
 * The catalog schema, defined by a sequence of SQL migrations. Immutable.
 *
 * <p>Version n is the result of applying the first n migrations to an empty database. A file stores
 * its version in {@code PRAGMA user_version}. Never edit a released migration; add a new one
 * instead.
 */
final class Schema {
  /** The SQLite application id that identifies a catalog: "Ottl" in ASCII. */
  private static final int APPLICATION_ID = 0x4f74746c;

  private static final Schema CURRENT = new Schema(loadMigrations());

  private final List<String> migrations;
  private final List<String> expectedDefinitions;

  /** Creates the schema that results from applying the migrations in order. */
  Schema(List<String> migrations) {
    this.migrations = List.copyOf(migrations);
    try (Connection inMemory = DriverManager.getConnection("jdbc:sqlite::memory:")) {
      migrate(inMemory);
      this.expectedDefinitions = readDefinitions(inMemory);
    } catch (SQLException e) {
      throw new IllegalStateException(
          "failed to apply the catalog migrations to an empty database", e);
    }
  }

  /** Returns the schema used by this build. */
  static Schema current() {
    return CURRENT;
  }

  /** Loads the migration scripts from the classpath, in version order. */
  static List<String> loadMigrations() {
    List<String> migrations = new ArrayList<>();
    for (int version = 1; ; version++) {
      String resource = String.format(Locale.ROOT, "/schema/%03d.sql", version);
      try (InputStream in = Schema.class.getResourceAsStream(resource)) {
        if (in == null) {
          return migrations;
        }
        migrations.add(new String(in.readAllBytes(), UTF_8));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /**
   * Migrates an empty or older database to this version. Each migration runs in its own
   * transaction.
   *
   * @throws DamagedCatalogException if the file is not a catalog, or has a newer version
   */
  void migrate(Connection connection) throws SQLException {
    long version = queryLong(connection, "PRAGMA user_version");
    if (version == 0 && queryLong(connection, "SELECT count(*) FROM sqlite_master") > 0) {
      throw new DamagedCatalogException("the database belongs to another application");
    }
    if (version > 0 && queryLong(connection, "PRAGMA application_id") != APPLICATION_ID) {
      throw new DamagedCatalogException("the database belongs to another application");
    }
    if (version < 0 || version > migrations.size()) {
      throw new DamagedCatalogException(
          "unsupported schema version "
              + version
              + "; the latest supported version is "
              + migrations.size());
    }
    for (int nextVersion = (int) version + 1; nextVersion <= migrations.size(); nextVersion++) {
      String migration = migrations.get(nextVersion - 1);
      Transaction.run(
          connection,
          () -> {
            try (Statement statement = connection.createStatement()) {
              statement.executeUpdate(migration);
            }
          },
          "PRAGMA application_id = " + APPLICATION_ID,
          "PRAGMA user_version = " + nextVersion);
    }
  }

  /**
   * Checks that the table definitions match this version exactly. Tables and views added by users
   * are ignored.
   *
   * @throws DamagedCatalogException if the definitions differ
   */
  void verify(Connection connection) throws SQLException {
    if (!readDefinitions(connection).equals(expectedDefinitions)) {
      throw new DamagedCatalogException(
          "the tables do not match schema version " + migrations.size());
    }
  }

  private static List<String> readDefinitions(Connection connection) throws SQLException {
    List<String> definitions = new ArrayList<>();
    definitions.add("version " + queryLong(connection, "PRAGMA user_version"));
    StringBuilder tableNames = new StringBuilder();
    for (Table<?, ?> table : Tables.ALL) {
      tableNames.append(tableNames.isEmpty() ? "'" : ",'").append(table.name()).append('\'');
    }
    try (Statement statement = connection.createStatement();
        ResultSet objects =
            statement.executeQuery(
                "SELECT type, name, tbl_name, sql FROM sqlite_master WHERE lower(tbl_name) IN ("
                    + tableNames
                    + ") ORDER BY type, name")) {
      while (objects.next()) {
        definitions.add(
            String.join(
                " | ",
                objects.getString(1),
                objects.getString(2),
                objects.getString(3),
                String.valueOf(objects.getString(4))));
      }
    }
    return definitions;
  }

  private static long queryLong(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(sql)) {
      return result.next() ? result.getLong(1) : 0;
    }
  }
}
