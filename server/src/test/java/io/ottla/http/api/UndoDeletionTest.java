package io.ottla.http.api;


import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Restores deleted topics. In requests, {@code '} stands for a double quote and {@code $} for the
 * name of the test's topic and queue.
 */
class UndoDeletionTest {
  @RegisterExtension static final SharedDeployment server = new SharedDeployment();

  private final String name = "u-" + UUID.randomUUID();
  private final Api api = server.api();

  @TempDir private Path directory;

  @BeforeAll
  static void createCluster() {
    server.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void createTopic() {
    post("/topic", "{'name':'$','partitions':1}").ok(201);
  }

  @Test
  void timeInTheFutureIsRejected() {
    backUp();
    String tomorrow = Instant.now().plus(Duration.ofDays(1)).toString();

    restore("topics=$&as=$-copy&at=" + tomorrow).invalid("at");
    restore("at=" + tomorrow).invalid("at");
  }

  /** Returns the time of the new restore point. */
  private String backUp() {
    return new TestBackup(directory).addRestorePoint(api, "c1");
  }

  private Api.Response restore(String query) {
    return new TestBackup(directory).restore(api, query.replace("$", name));
  }

  private Api.Response post(String target, String body) {
    return send("POST", target, body);
  }

  private Api.Response send(String method, String target, String body) {
    return api.send(method, target.replace("$", name), body.replace('\'', '"').replace("$", name));
  }
}
