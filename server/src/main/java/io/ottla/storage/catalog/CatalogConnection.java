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
 * The process's only write connection to a catalog, with a cache of the rows that it last wrote.
 * Not thread-safe.
 *
 * <p>The file is not locked between updates, so other processes may modify it. That changes
 * SQLite's {@code data_version} and invalidates the cache. {@link Catalog} then reopens the file,
 * which checks its integrity, and the tables are read back and corrected.
 */
final class CatalogConnection implements AutoCloseable {
  /** How long to wait for another connection's lock. After a timeout, the next update retries. */
  private static final int BUSY_TIMEOUT_MS = 250;

  /** The size to which the WAL file is truncated after a SQLite checkpoint. */
  private static final int WAL_RETAINED_BYTES = 4 << 20;

  private final Path file;
  private final Connection connection;
  private final Schema schema;
  private final Object fileKey;
  private final Object walFileKey;
  private @Nullable ConsistentRows cachedRows;
  private long cachedDataVersion;

  private CatalogConnection(Path file, Connection connection, Schema schema) throws IOException {
    this.file = file;
    this.connection = connection;
    this.schema = schema;
    this.fileKey = CatalogFile.fileKey(file);
    this.walFileKey = CatalogFile.fileKey(CatalogFile.walPath(file));
  }

  /**
   * Opens an existing file, runs a full integrity check and migrates it to the schema's version.
   *
   * @throws DamagedCatalogException if the file is not a valid catalog
   */
  static CatalogConnection open(Path file, Schema schema) throws SQLException, IOException {
    SQLiteConfig config = new SQLiteConfig();
    config.setBusyTimeout(BUSY_TIMEOUT_MS);
    config.enforceForeignKeys(true);
    Connection connection = config.createConnection("jdbc:sqlite:" + CatalogFile.uri(file));
    try {
      try (Statement statement = connection.createStatement()) {
        // Do not run functions that a third party may have added to the schema.
        statement.execute("PRAGMA trusted_schema = OFF");
        statement.execute("PRAGMA journal_mode = WAL");
        // The catalog can be rebuilt, so commits need no fsync.
        statement.execute("PRAGMA synchronous = NORMAL");
        statement.execute("PRAGMA journal_size_limit = " + WAL_RETAINED_BYTES);
      }
      String integrityResult = queryString(connection, "PRAGMA integrity_check(1)");
      if (!integrityResult.equals("ok")) {
        throw new DamagedCatalogException(integrityResult);
      }
      schema.migrate(connection);
      return new CatalogConnection(file, connection, schema);
    } catch (SQLException | IOException | RuntimeException e) {
      try {
        connection.close();
      } catch (SQLException closeFailure) {
        e.addSuppressed(closeFailure);
      }
      throw e;
    }
  }

  /** Returns whether another connection has modified the file since the last update. */
  boolean isModifiedExternally() throws SQLException {
    return cachedRows != null && cachedDataVersion != dataVersion();
  }

  /**
   * Returns whether the database and WAL paths still refer to the files that this connection
   * opened.
   */
  boolean refersToSameFiles() throws IOException {
    return fileKey.equals(CatalogFile.fileKey(file))
        && walFileKey.equals(CatalogFile.fileKey(CatalogFile.walPath(file)));
  }

  /**
   * Atomically updates the tables to contain exactly the given rows. An exception leaves them
   * unchanged.
   *
   * @param walLimitBytes the size above which the WAL must be truncated first; an open read
   *     transaction prevents truncation
   * @return false if nothing was written, because the WAL is too large and cannot be truncated now
   */
  boolean write(ConsistentRows rows, long walLimitBytes) throws SQLException, IOException {
    if (rows.equals(cachedRows) && !isModifiedExternally()) {
      return true;
    }
    if (CatalogFile.sizeBytes(CatalogFile.walPath(file)) > walLimitBytes
        && !queryString(connection, "PRAGMA wal_checkpoint(TRUNCATE)").equals("0")) {
      return false;
    }
    long[] version = new long[1];
    Transaction.run(
        connection,
        () -> {
          version[0] = dataVersion();
          TableWriter writer = new TableWriter(connection);
          if (cachedRows != null && cachedDataVersion == version[0]) {
            writer.update(cachedRows, rows);
          } else {
            schema.verify(connection);
            writer.reconcile(rows);
          }
        });
    cachedRows = rows;
    cachedDataVersion = version[0];
    return true;
  }

  /** Returns a value that changes whenever another connection modifies the file. */
  private long dataVersion() throws SQLException {
    return Long.parseLong(queryString(connection, "PRAGMA data_version"));
  }

  private static String queryString(Connection connection, String sql) throws SQLException {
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
