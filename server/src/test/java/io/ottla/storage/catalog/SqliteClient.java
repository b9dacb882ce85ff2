package io.ottla.storage.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.testkit.HangTimeout;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/**
 * An independent SQL client for the catalog file. Runs {@code sqlite3} in a separate process if it
 * is on the PATH, and otherwise uses JDBC.
 */
final class SqliteClient {
  private static final boolean HAS_CLI = hasCli();

  /** Matches a semicolon, except the one that ends a trigger body. */
  private static final String STATEMENT_SEPARATOR = ";(?! END)";

  private SqliteClient() {}

  private static boolean hasCli() {
    for (String directory :
        System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1)) {
      if (Files.isExecutable(Path.of(directory).resolve("sqlite3"))) {
        return true;
      }
    }
    return false;
  }

  /**
   * Runs SQL statements and returns one line per row. Columns are separated by {@code |}, and NULL
   * is the empty string.
   */
  static List<String> run(Path file, String sql) throws Exception {
    return HAS_CLI ? runCli(file, sql) : runJdbc(file, sql);
  }

  private static List<String> runCli(Path file, String sql) throws Exception {
    Process process =
        new ProcessBuilder(
                "sqlite3", "-bail", "-cmd", ".timeout " + HangTimeout.MILLIS, file.toString(), sql)
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(output);
    }
    return output.lines().toList();
  }

  private static List<String> runJdbc(Path file, String sql) throws SQLException {
    List<String> lines = new ArrayList<>();
    try (Connection connection =
            DriverManager.getConnection("jdbc:sqlite:" + CatalogFile.uri(file));
        Statement statement = connection.createStatement()) {
      for (String statementSql : sql.split(STATEMENT_SEPARATOR, -1)) {
        if (!statementSql.isBlank() && statement.execute(statementSql)) {
          collectRows(statement.getResultSet(), lines);
        }
      }
    }
    return lines;
  }

  private static void collectRows(ResultSet rows, List<String> lines) throws SQLException {
    while (rows.next()) {
      List<String> columns = new ArrayList<>();
      for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
        String value = rows.getString(i);
        columns.add(value == null ? "" : value);
      }
      lines.add(String.join("|", columns));
    }
  }

  /**
   * Runs SQL statements and keeps the transaction that they began open until the returned handle is
   * closed.
   */
  static AutoCloseable holdTransaction(Path file, String sql) throws Exception {
    if (!HAS_CLI) {
      Connection connection = DriverManager.getConnection("jdbc:sqlite:" + CatalogFile.uri(file));
      for (String statementSql : sql.split(STATEMENT_SEPARATOR, -1)) {
        try (Statement statement = connection.createStatement()) {
          statement.execute(statementSql);
        }
      }
      return connection;
    }
    Process process =
        new ProcessBuilder("sqlite3", file.toString()).redirectErrorStream(true).start();
    Writer stdin = process.outputWriter(UTF_8);
    stdin.write(sql + ";\nSELECT 'held';\n");
    stdin.flush();
    BufferedReader stdout =
        new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8));
    for (String line = stdout.readLine(); !"held".equals(line); line = stdout.readLine()) {
      if (line == null || line.contains("rror")) {
        throw new IOException("sqlite3 failed: " + line);
      }
    }
    return () -> {
      stdin.close();
      process.waitFor();
    };
  }
}
