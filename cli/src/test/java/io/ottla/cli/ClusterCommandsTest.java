package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.Shell.Result;
import io.ottla.testkit.FakeServer.RecordedRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterCommandsTest {
  private static final String CLUSTER =
      """
      {"cluster_id":"id1","name":"c1","num_brokers":2,"replication_factor":2,\
      "durability":"survives a process crash, but not the loss of the disk",\
      "log_directory":"logs/c1","partitions":3,"retention_ms":1800000,\
      "brokers":[{"id":1,"host":"h","port":1,"state":"running","directory":"c1/broker-1"},\
      {"id":2,"host":"h","port":1,"state":"stopped","directory":"c1/broker-2"}],\
      "kafka_address":"127.0.0.1:9092","created_at":"2026-01-01T00:00:00Z","new":true}\
      """;
  private static final String CLUSTER_WITH_TOPICS =
      CLUSTER.substring(0, CLUSTER.length() - 1)
          + """
          ,"topics":[{"name":"liked","partition_details":[\
          {"partition":0,"leader":1,"replicas":[1,2],"start_offset":2,"end_offset":12,"last_stable_offset":12},\
          {"partition":1,"leader":null,"replicas":[2],"start_offset":0,"end_offset":5,"last_stable_offset":5}]}]}\
          """;

  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell();
  }

  @Test
  void createSendsOptionsAndPrintsCluster() {
    shell.server.stub("POST /cluster", 201, CLUSTER);

    Result result =
        shell.run(
            "cluster",
            "create",
            "c1",
            "--brokers=2",
            "--partitions=3",
            "--retention=30m",
            "--log-directory=logs/c1");

    assertThat(shell.server.received())
        .extracting(RecordedRequest::body)
        .containsExactly(
            "{\"name\":\"c1\",\"num_brokers\":2,\"partitions\":3,"
                + "\"retention_ms\":1800000,\"log_directory\":\"logs/c1\"}");
    assertThat(result.exitCode()).isZero();
    assertThat(result.out())
        .isEqualTo(
            """
            CLUSTER  BROKERS  REPLICAS  RETENTION  DIRECTORY  KAFKA
            c1             2         2  30 min     logs/c1    127.0.0.1:9092
            c1 survives a process crash, but not the loss of the disk
            """);
  }

  @Test
  void deleteSelectsAnOfflineClusterByItsLogDirectory() {
    shell.server.stub("DELETE /cluster?log_directory=c1", 204, "");

    Result result = shell.run("cluster", "delete", "--yes", "--log-directory=c1");

    assertThat(result).isEqualTo(new Result(0, "", "deleted the offline cluster in c1\n"));
    assertThat(shell.run("cluster", "delete", "c1", "--log-directory=c1").exitCode()).isEqualTo(2);
    assertThat(shell.run("cluster", "delete").exitCode()).isEqualTo(2);
    assertThat(shell.server.received()).hasSize(1);
  }

  @Test
  void errorOfARestoreNamesOptionsInsteadOfFields() {
    shell.server.stub(
        "POST /restore",
        409,
        """
        {"code":"cluster_exists","retriable":false,"detail":"retry with \\"topics\\", \\"into\\" or \\"take_over\\""}\
        """);

    assertThat(shell.run("restore").err()).contains("retry with --topic, --into or --take-over");
  }

  @Test
  void alterChangesKafkaPort() {
    shell.server.stub("PATCH /cluster/c1", 200, CLUSTER);

    shell.run("cluster", "alter", "c1", "--kafka-port=9192");
    Result result = shell.run("cluster", "alter", "c1", "--kafka-port=off");

    assertThat(shell.server.received())
        .extracting(RecordedRequest::body)
        .containsExactly("{\"kafka_port\":9192}", "{\"kafka_port\":null}");
    assertThat(result.out()).contains("127.0.0.1:9092");
    assertThat(shell.run("cluster", "alter", "c1", "--kafka-port=-1").exitCode()).isEqualTo(2);
  }

  @Test
  void listWithJsonPrintsServerResponse() {
    String response = "{\"clusters\":[" + CLUSTER + "]}";
    shell.server.stub("GET /cluster", 200, response);

    assertThat(shell.run("cluster", "list", "--json").out()).isEqualTo(response + "\n");
  }

  @Test
  void describeShowsTreeOfBrokersTopicsAndPartitions() {
    shell.server.stub("GET /cluster/c1", 200, CLUSTER_WITH_TOPICS);

    Result result = shell.run("cluster", "describe", "c1");

    assertThat(result.out())
        .contains(
            """
            c1
            ├── broker 1: running, in c1/broker-1
            │   └── topic liked
            │       └── partition 0: leader, 10 events, followers on 2
            └── broker 2: stopped, in c1/broker-2
                └── topic liked
                    ├── partition 0: follower of broker 1
                    └── partition 1: follower without a leader
            """);
    assertThat(shell.run("cluster", "describe", "c1", "--json").out())
        .isEqualTo(CLUSTER_WITH_TOPICS + "\n");
  }

  @Test
  void describeNeedsNoNameIfThereIsOnlyOneCluster() {
    shell.server.stub("GET /cluster", 200, "{\"clusters\":[" + CLUSTER + "]}");
    shell.server.stub("GET /cluster/c1", 200, CLUSTER_WITH_TOPICS);

    assertThat(shell.run("cluster", "describe")).isEqualTo(shell.run("cluster", "describe", "c1"));
  }

  @Test
  void describeWithoutNameListsTheChoices() {
    String both = CLUSTER + "," + CLUSTER.replace("c1", "c2");
    shell.server.stub("GET /cluster", 200, "{\"clusters\":[" + both + "]}");

    Result result = shell.run("cluster", "describe");

    assertThat(result.exitCode()).isEqualTo(2);
    assertThat(result.err()).contains("c1, c2");
  }

  @Test
  void deletePrintsConfirmationOnlyToStderr() {
    shell.server.stub("DELETE /cluster/c1", 204, "");

    Result result = shell.run("cluster", "delete", "--yes", "c1");

    assertThat(result).isEqualTo(new Result(0, "", "deleted cluster c1\n"));
  }

  @Test
  void stopsAndStartsBroker() {
    shell.server.stub("POST /cluster/c1/brokers/2/stop", 200, "{\"id\":2,\"state\":\"stopped\"}");
    shell.server.stub("POST /cluster/c1/brokers/2/start", 200, "{\"id\":2,\"state\":\"running\"}");

    Result clean = shell.run("broker", "stop", "c1", "2", "--yes");
    Result crashed = shell.run("broker", "stop", "c1", "2", "--yes", "--mode", "crash", "--json");
    Result started = shell.run("broker", "start", "c1", "2");

    assertThat(clean.out()).isEqualTo("BROKER  STATE\n     2  stopped\n");
    assertThat(crashed.out()).isEqualTo("{\"id\":2,\"state\":\"stopped\"}\n");
    assertThat(started.out()).contains("running");
    assertThat(shell.server.received())
        .extracting(RecordedRequest::body)
        .containsExactly("{\"mode\":\"clean\"}", "{\"mode\":\"crash\"}", "");
  }

  /** Stubs a live server that gives this response to the readiness check. */
  private void stubReadiness(int status, String body) {
    shell.server.stub("GET /health/live", 200, "{\"status\":\"live\"}");
    shell.server.stub("GET /health/ready", status, body);
    shell.server.stub(
        "GET /problems",
        200,
        """
        {"problems":[{"code":"dead_letters","severity":"warning","summary":"It is wrong.",\
        "since":"2026-01-31T12:00:00Z","remedy":"Fix it.","commands":["ottla fix"]}],"total":2}\
        """);
  }

  @Test
  void statusFailsWithReasonsWhenServerIsNotReady() {
    stubReadiness(
        503, "{\"code\":\"not_ready\",\"retriable\":true,\"reasons\":[\"c1: no \\\"leader\\\"\"]}");
    shell.server.stub("GET /cluster", 200, "{\"clusters\":[" + CLUSTER + "]}");
    shell.server.stub("GET /cluster/c1", 200, CLUSTER_WITH_TOPICS);

    Result result = shell.run("status");
    Result json = shell.run("status", "--json");

    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(result.out())
        .contains(
            """
            not ready: c1: no "leader"

            warning: It is wrong. Since 2026-01-31T12:00:00Z.
              Fix it.
              $ ottla fix
            These are the 1 most urgent of 2 problems.

            CLUSTER  BROKER  STATE    LEADERS  TOPICS  WITHOUT LEADER
            c1            1  running        1       1               1
            c1            2  stopped        0
            """);
    assertThat(json.exitCode()).isEqualTo(1);
    assertThat(json.out())
        .contains("\"ready\":false,\"reasons\":[\"c1: no \\\"leader\\\"\"]")
        .contains("\"problems\":[{\"code\":\"dead_letters\"", "\"total_problems\":2")
        .endsWith("\"clusters\":[" + CLUSTER_WITH_TOPICS + "]}\n");
  }

  @Test
  void suggestedCommandRepeatsTheConnectionOptions(@TempDir Path directory) throws IOException {
    stubReadiness(200, "{\"status\":\"ready\"}");
    shell.server.stub("GET /cluster", 200, "{\"clusters\":[]}");
    String url = "--url=" + shell.server.url();
    Path token = Files.writeString(directory.resolve("my token"), "secret");

    Result result = shell.run("status", url, "--access-token-file=" + token);

    assertThat(result.out())
        .contains("  $ ottla %s --access-token-file='%s' fix\n".formatted(url, token));
  }

  @Test
  void statusPrintsReasonsEvenWithoutController() {
    stubReadiness(503, "{\"code\":\"not_ready\",\"retriable\":true,\"reasons\":[\"isolated\"]}");
    shell.server.stub("GET /cluster", 503, "{\"code\":\"no_leader\",\"retriable\":true}");

    Result result = shell.run("status");

    assertThat(result.exitCode()).isNotZero();
    assertThat(result.out()).contains("not ready: isolated", "It is wrong.");
  }

  @Test
  void statusSucceedsWhenServerIsReady() {
    stubReadiness(200, "{\"status\":\"ready\",\"warnings\":[\"INSECURE: a\"]}");
    shell.server.stub("GET /cluster", 200, "{\"clusters\":[]}");

    Result result = shell.run("status");

    assertThat(result.exitCode()).isZero();
    assertThat(result.out()).contains("LIVE  READY", "yes   yes", "It is wrong.");
  }
}
