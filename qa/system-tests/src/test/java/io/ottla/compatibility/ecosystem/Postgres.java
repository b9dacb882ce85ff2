package io.ottla.compatibility.ecosystem;

import io.ottla.compatibility.ReferenceClient;
import io.ottla.driver.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Debian's PostgreSQL with logical replication, on a loopback port. The user {@code postgres} needs
 * no password. Not thread-safe.
 */
record Postgres(Program server, int port) implements AutoCloseable {
  private static final Path VERSIONS = Path.of("/usr/lib/postgresql");
  private static final String USER = "postgres";

  /** PostgreSQL refuses to run as root, so root runs it as {@link #USER}. */
  private static final boolean IS_ROOT = System.getProperty("user.name").equals("root");

  /**
   * Creates a database and waits until it accepts queries.
   *
   * @param data an empty directory whose parents every user can enter
   */
  static Postgres start(Path data, Path logDirectory) throws IOException, InterruptedException {
    if (IS_ROOT) {
      var users = data.getFileSystem().getUserPrincipalLookupService();
      Files.setOwner(data, users.lookupPrincipalByName(USER));
    }
    command("initdb")
        .run(
            "--pgdata=" + data,
            "--username=" + USER,
            "--auth=trust",
            "--no-locale",
            "--encoding=UTF8",
            "--no-sync");
    int port = FreePorts.find(1).getFirst();
    Program server =
        Program.start(
            logDirectory,
            command("postgres"),
            "-D" + data,
            "--port=" + port,
            "--listen_addresses=127.0.0.1",
            "--unix_socket_directories=",
            "--wal_level=logical");
    Postgres postgres = new Postgres(server, port);
    server.await(() -> postgres.execute("SELECT 1"));
    return postgres;
  }

  /** Runs SQL statements in one transaction. */
  void execute(String sql) throws IOException, InterruptedException {
    command("psql")
        .run(
            "--no-psqlrc",
            "--host=127.0.0.1",
            "--port=" + port,
            "--username=" + USER,
            "--command=" + sql);
  }

  private static ReferenceClient command(String name) throws IOException {
    List<String> command = new ArrayList<>(List.of("env", "--chdir=/"));
    if (IS_ROOT) {
      command.addAll(List.of("setpriv", "--reuid=" + USER, "--regid=" + USER, "--clear-groups"));
    }
    try (Stream<Path> versions = Files.list(VERSIONS)) {
      command.add(versions.max(Comparator.naturalOrder()).orElseThrow() + "/bin/" + name);
    }
    return new ReferenceClient(name, command);
  }

  @Override
  public void close() {
    server.close();
  }
}
