package io.ottla.storage.catalog;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * A write transaction. It takes the lock at once, so it waits for other writers before it reads or
 * writes anything.
 */
final class Transaction {
  private Transaction() {}

  /** The work inside a transaction. */
  interface TransactionBody {
    /** Runs the work. */
    void run() throws SQLException;
  }

  /** Runs the work and the further statements, either completely or not at all. */
  static void run(Connection connection, TransactionBody work, String... further)
      throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute("BEGIN IMMEDIATE");
      try {
        work.run();
        for (String sql : further) {
          statement.execute(sql);
        }
        statement.execute("COMMIT");
      } catch (SQLException | RuntimeException | Error e) {
        try {
          statement.execute("ROLLBACK");
        } catch (SQLException alreadyRolledBack) {
          e.addSuppressed(alreadyRolledBack);
        }
        throw e;
      }
    }
  }
}
