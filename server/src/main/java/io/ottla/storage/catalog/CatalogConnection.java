package io.ottla.storage.catalog;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConfig;

/**
 * The only connection of this process that writes a catalog, and the rows that the file showed
 * after the last projection. Has one owner at a time.
 *
 * <p>The file is not locked between projections, so others may write too. SQLite's {@code
 * data_version} then changes, and the rows in memory are no longer trusted. The owner opens the
 * file again, which checks it; then the tables are read and corrected.
 */
final class CatalogConnection implements AutoCloseable {
  /** The time to wait for another connection's lock, before the next projection tries again. */
  private static final int BUSY_TIMEOUT_MS = 250;

  /** The size to which the WAL file shrinks after its content was copied into the database. */
  private static final int WAL_KEPT_BYTES = 4 << 20;

  private final Path file;
  private final Connection connection;
  private final Schema schema;
  private final Object identity;
  private final Object walIdentity;
  private @Nullable ConsistentRows shown;
  private long shownVersion;

  private CatalogConnection(Path file, Connection connection, Schema schema) throws IOException {
    this.file = file;
    this.connection = connection;
    this.schema = schema;
    this.identity = CatalogFile.identity(file);
    this.walIdentity = CatalogFile.identity(CatalogFile.wal(file));
  }

  /**
   * Opens an existing file, checks all of it and migrates it to the schema's version.
   *
   * @throws DamagedCatalogException when the file is not a sound catalog
   */
  static CatalogConnection open(Path file, Schema schema) throws SQLException, IOException {
    SQLiteConfig config = new SQLiteConfig();
    config.setBusyTimeout(BUSY_TIMEOUT_MS);
    config.enforceForeignKeys(true);
    Connection connection = config.createConnection("jdbc:sqlite:" + CatalogFile.uri(file));
    try {
      try (Statement statement = connection.createStatement()) {
        // SQLite must not run functions that somebody else put into the schema.
        statement.execute("PRAGMA trusted_schema = OFF");
        statement.execute("PRAGMA journal_mode = WAL");
        // The catalog can be rebuilt, so the operating system may write it at any time.
        statement.execute("PRAGMA synchronous = NORMAL");
        statement.execute("PRAGMA journal_size_limit = " + WAL_KEPT_BYTES);
      }
      String damage = text(connection, "PRAGMA integrity_check(1)");
      if (!damage.equals("ok")) {
        throw new DamagedCatalogException(damage);
      }
      schema.migrate(connection);
      return new CatalogConnection(file, connection, schema);
    } catch (SQLException | IOException | RuntimeException e) {
      try {
        connection.close();
      } catch (SQLException notClosed) {
        e.addSuppressed(notClosed);
      }
      throw e;
    }
  }

  /** Returns whether another connection has changed the file since the last projection. */
  boolean isEdited() throws SQLException {
    return shown != null && shownVersion != dataVersion();
  }

  /** Returns whether the path still leads to the files that this connection writes. */
  boolean isInPlace() throws IOException {
    return identity.equals(CatalogFile.identity(file))
        && walIdentity.equals(CatalogFile.identity(CatalogFile.wal(file)));
  }

  /**
   * Makes the file show these rows. After an exception the file shows the same rows as before.
   *
   * @param walLimitBytes the maximum size of the WAL file before a projection; a reader that never
   *     ends keeps SQLite from emptying it
   * @return false when the WAL file is too large and cannot be emptied now
   */
  boolean show(ConsistentRows rows, long walLimitBytes) throws SQLException, IOException {
    if (rows.equals(shown) && !isEdited()) {
      return true;
    }
    if (CatalogFile.sizeBytes(CatalogFile.wal(file)) > walLimitBytes
        && !text(connection, "PRAGMA wal_checkpoint(TRUNCATE)").equals("0")) {
      return false;
    }
    long[] version = new long[1];
    Transaction.run(
        connection,
        () -> {
          version[0] = dataVersion();
          TableWriter writer = new TableWriter(connection);
          if (shown != null && shownVersion == version[0]) {
            writer.update(shown, rows);
          } else {
            schema.verify(connection);
            writer.reconcile(rows);
          }
        });
    shown = rows;
    shownVersion = version[0];
    return true;
  }

  /** Returns a number that changes when another connection has changed the file. */
  private long dataVersion() throws SQLException {
    return Long.parseLong(text(connection, "PRAGMA data_version"));
  }

  private static String text(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(sql)) {
      return result.next() ? result.getString(1) : "";
    }
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
