package io.ottla.storage.catalog;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * Runs SQLite write transactions. The write lock is acquired up front, so a transaction waits for
 * other writers before it reads or writes anything.
 */
final class Transaction {
  private Transaction() {}

  /** The code to run inside a transaction. */
  interface Body {
    void run() throws SQLException;
  }

  /**
   * Runs the body and then the trailing statements in one transaction, rolling back on any failure.
   */
  static void run(Connection connection, Body body, String... trailingStatements)
      throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute("BEGIN IMMEDIATE");
      try {
        body.run();
        for (String sql : trailingStatements) {
          statement.execute(sql);
        }
        statement.execute("COMMIT");
      } catch (SQLException | RuntimeException | Error e) {
        try {
          statement.execute("ROLLBACK");
        } catch (SQLException rollbackFailure) {
          e.addSuppressed(rollbackFailure);
        }
        throw e;
      }
    }
  }
}
