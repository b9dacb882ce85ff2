package io.ottla.cli;

import io.ottla.cli.terminal.Console;
import io.ottla.testkit.FakeServer;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs CLI commands in this process against a fake server. Not thread-safe. */
final class Shell implements AutoCloseable {
  static final String TOPIC =
      """
      {"topic_id":"id2","name":"liked","cluster":"c1","internal":false,"partitions":2,\
      "retention_ms":604800000,"retention_bytes":-1,"segment_bytes":134217728,\
      "compression":"lz4","cleanup_policy":"delete","max_record_bytes":1048576,\
      "timestamp_type":"create_time","min_id_window_ms":120000,"id_window_ms":86400000,\
      "created_at":"2026-01-01T00:00:00Z","partition_details":[{"partition":0,"leader":1,\
      "replicas":[1],"start_offset":0,"end_offset":2,"last_stable_offset":2,"replica_details":[{"broker":1,\
      "directory":"d","start_offset":0,"end_offset":2,"size_bytes":77,"remote_bytes":0}]},\
      {"partition":1,"leader":null,"replicas":[2,1],"start_offset":5,"end_offset":7,"last_stable_offset":7}]}\
      """;

  final FakeServer server;
  private final Map<String, String> environment = new HashMap<>();

  Shell() throws IOException {
    this.server = FakeServer.start();
    environment.put("OTTLA_URL", server.url().toString());
  }

  /** The exit code, stdout and stderr of a command. */
  record Result(int exitCode, String out, String err) {}

  /**
   * Stubs the dry run of a request without a query. Its plan has a consequence for each message.
   */
  void stubPlan(String request, String action, String... messages) {
    String consequences =
        Stream.of(messages)
            .map("{\"kind\":\"k\",\"count\":1,\"message\":\"%s\"}"::formatted)
            .collect(Collectors.joining(","));
    server.stub(
        request + "?dry_run=true",
        200,
        "{\"plan\":{\"action\":\"%s\",\"consequences\":[%s],\"needs_force\":false,\"confirmation\":\"c\"}}"
            .formatted(action, consequences));
  }

  Shell withEnv(String variable, String value) {
    environment.put(variable, value);
    return this;
  }

  Result run(String... arguments) {
    return runWithInput("", "", arguments);
  }

  /**
   * Runs a command with the given text on stdin.
   *
   * @param terminals the file descriptors to treat as terminals, for example {@code "12"} for
   *     stdout and stderr
   */
  Result runWithInput(String terminals, String stdin, String... arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Console console =
        new Console(
            new ByteArrayInputStream(stdin.getBytes(StandardCharsets.UTF_8)),
            out,
            err,
            environment,
            terminals);
    int exitCode = Main.run(console, arguments);
    return new Result(
        exitCode, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
  }

  @Override
  public void close() {
    server.close();
  }
}
