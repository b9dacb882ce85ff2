package io.ottla.benchmarks.race;

import io.ottla.benchmarks.race.RecordSender.Completion;
import io.ottla.testkit.MachineNetwork;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.postgresql.PGConnection;

/**
 * A PostgreSQL primary and two standbys. A commit waits for the fsync of the primary and of one
 * standby. A topic or queue is a table. Not thread-safe.
 */
final class PostgresNodes extends SystemUnderTest implements JobQueues {
  private static final int PORT = 5432;

  /** PostgreSQL refuses to run as root, so it sees the current user under another id. */
  private static final List<String> UNPRIVILEGED =
      List.of("unshare", "--user", "--map-user=1", "--map-group=1");

  /** A sender inserts all waiting rows in one statement, as the other clients batch records. */
  private static final int MAX_ROWS_PER_INSERT = 500;

  private static final int SENDER_CONNECTIONS = 4;

  /** Workers share a pool, because they hold leases instead of open transactions. */
  private static final int MAX_WORKER_CONNECTIONS = 32;

  private static final String CREATE_TABLE =
      """
      create table if not exists "%s" (id bigserial primary key, leased_until timestamptz, body text)
      """;

  private record Row(String body, Completion completion) {}

  private record Job(long id, String body) {}

  PostgresNodes(MachineNetwork network, Path directory) {
    super(Entrant.POSTGRES, network, directory);
  }

  @Override
  void start() throws IOException, InterruptedException {
    Path primary = Files.createDirectories(dataDirectory(1));
    runProgram("initdb", "--auth=trust", "--username=postgres", "--no-sync", primary.toString());
    Files.write(
        primary.resolve("pg_hba.conf"),
        List.of("host all all all trust", "host replication all all trust"));
    launch(1);
    Await.until("the primary accepts connections", () -> queryNumber("select 1") == 1);
    for (int node = 2; node <= BROKERS; node++) {
      runProgram(
          "pg_basebackup",
          "--host=" + network().address(1),
          "--username=postgres",
          "--write-recovery-conf",
          "--checkpoint=fast",
          "--pgdata=" + dataDirectory(node));
      launch(node);
    }
    awaitReady();
  }

  private static void runProgram(String... command) throws IOException, InterruptedException {
    Commands.run(Commands.prefixed(UNPRIVILEGED, List.of(command)));
  }

  @Override
  List<String> command(int node) {
    return Commands.prefixed(
        UNPRIVILEGED,
        List.of(
            "postgres",
            "-D",
            dataDirectory(node).toString(),
            "--listen_addresses=" + network().address(node),
            "--port=" + PORT,
            "--unix_socket_directories=",
            "--synchronous_standby_names=ANY 1 (*)"));
  }

  @Override
  void awaitReady() throws IOException, InterruptedException {
    Await.until(
        "both standbys are synchronous",
        () ->
            queryNumber("select count(*) from pg_stat_replication where sync_state = 'quorum'")
                == 2);
  }

  private Connection connect() throws SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://%s:%d/postgres?user=postgres&sslmode=disable"
            .formatted(network().address(1), PORT));
  }

  private long queryNumber(String sql) throws IOException {
    try (Connection connection = connect();
        Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(sql)) {
      return result.next() ? result.getLong(1) : 0;
    } catch (SQLException e) {
      throw new IOException(e);
    }
  }

  private void execute(String sql) throws IOException {
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new IOException(e);
    }
  }

  @Override
  void ensureTopic(String topic, int partitions) throws IOException {
    execute(CREATE_TABLE.formatted(topic));
  }

  @Override
  long recordCount(String topic) throws IOException {
    return queryNumber("select count(*) from \"" + topic + '"');
  }

  @Override
  int leaderNodeCount(String topic) {
    return 1;
  }

  @Override
  RecordSender openSender(String topic, ProducerLoad load, RaceOptions options) throws IOException {
    BlockingQueue<Row> rows = new LinkedBlockingQueue<>();
    Workers inserters = new Workers(_ -> {});
    try {
      for (int i = 0; i < SENDER_CONNECTIONS; i++) {
        PreparedStatement insert =
            inserters
                .own(connect())
                .prepareStatement("insert into \"" + topic + "\" (body) select unnest(?)");
        inserters.repeat(() -> insertWaiting(rows, insert));
      }
    } catch (SQLException e) {
      throw new IOException(e);
    }
    return new WindowedSender(
        (value, completion) ->
            rows.add(new Row(new String(value, StandardCharsets.UTF_8), completion)),
        inserters);
  }

  private static void insertWaiting(BlockingQueue<Row> rows, PreparedStatement insert)
      throws InterruptedException {
    Row first = rows.poll(100, TimeUnit.MILLISECONDS);
    if (first == null) {
      return;
    }
    List<Row> batch = new ArrayList<>(List.of(first));
    rows.drainTo(batch, MAX_ROWS_PER_INSERT - 1);
    try {
      insert.setObject(1, batch.stream().map(Row::body).toArray(String[]::new));
      insert.executeUpdate();
      batch.forEach(row -> row.completion().accept(null));
    } catch (SQLException e) {
      batch.forEach(row -> row.completion().accept(e));
    }
  }

  @Override
  public void createQueue(String name) throws IOException {
    execute(CREATE_TABLE.formatted(name));
    execute(
        """
        create or replace function announce() returns trigger language plpgsql
          as $$ begin notify jobs; return null; end $$;
        create trigger announce after insert on "%s" execute function announce()
        """
            .formatted(name));
  }

  /** A notification wakes one idle worker, and the others poll once a second. */
  @Override
  public void startWorkers(String queue, int count, int prefetch, Workers workers)
      throws IOException {
    BlockingQueue<PreparedStatement> pool = new LinkedBlockingQueue<>();
    Semaphore notifications = new Semaphore(0);
    try {
      while (pool.size() < Math.min(count, MAX_WORKER_CONNECTIONS)) {
        pool.add(workers.own(connect()).prepareStatement(ackAndTake(queue, prefetch)));
      }
      Connection listener = workers.own(connect());
      try (Statement listen = listener.createStatement()) {
        listen.execute("listen jobs");
      }
      PGConnection source = listener.unwrap(PGConnection.class);
      workers.repeat(() -> notifications.release(source.getNotifications(1_000).length));
    } catch (SQLException e) {
      throw new IOException(e);
    }
    for (int i = 0; i < count; i++) {
      var held = new AtomicReference<List<Job>>(List.of());
      workers.repeat(() -> {
        held.set(ackAndTake(pool, held.get()));
        held.get().forEach(job -> workers.handle(job.body()));
        if (held.get().isEmpty()) {
          var _ = notifications.tryAcquire(1, TimeUnit.SECONDS);
        }
      });
    }
  }

  private static List<Job> ackAndTake(BlockingQueue<PreparedStatement> pool, List<Job> finished)
      throws SQLException, InterruptedException {
    PreparedStatement statement = pool.take();
    try {
      statement.setObject(1, finished.stream().mapToLong(Job::id).toArray());
      statement.execute();
      statement.getMoreResults();
      try (ResultSet row = statement.getResultSet()) {
        List<Job> jobs = new ArrayList<>();
        while (row.next()) {
          jobs.add(new Job(row.getLong(1), row.getString(2)));
        }
        return jobs;
      }
    } finally {
      pool.add(statement);
    }
  }

  /** Returns two statements, which the driver sends at once, as one transaction. */
  private static String ackAndTake(String queue, int maxJobs) {
    return """
    delete from "%1$s" where id = any(?);
    update "%1$s" set leased_until = now() + interval '%2$d s' where id = any(array(
      select id from "%1$s" where leased_until is null or leased_until < now()
      order by id limit %3$d for update skip locked))
    returning id, body
    """
        .formatted(queue, LEASE.toSeconds(), maxJobs);
  }
}
