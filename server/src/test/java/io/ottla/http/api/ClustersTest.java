package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.http.api.Api.Response;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** End-to-end tests of {@code /cluster}, {@code /topic} and {@code /health}. */
class ClustersTest {
  @RegisterExtension static final SharedDeployment server = new SharedDeployment();

  private static final Api api = server.api();

  @BeforeAll
  static void createCluster() {
    api.post("/cluster", "{\"name\":\"c1\"}").ok(201);
  }

  @Test
  void checkComparesReplicas() {
    api.post("/topic", "{\"name\":\"compared\",\"cluster\":\"c1\",\"partitions\":2}").ok(201);
    api.post("/events", "{\"topic\":\"compared\",\"value\":1}").ok(201);

    // Followers may create the partitions slightly later than the leader.
    JsonNode check =
        await()
            .until(
                () -> api.get("/cluster/c1/check?topic=compared").ok(200),
                response -> response.get("complete").asBoolean());

    assertThat(check.propertyNames())
        .containsExactly("cluster", "equal", "complete", "next_cursor", "partitions");
    assertThat(check.get("equal").asBoolean()).isTrue();
    assertThat(check.get("partitions")).hasSize(2);
    assertThat(check.get("partitions").get(0).propertyNames())
        .containsExactly(
            "topic",
            "partition",
            "brokers",
            "missing",
            "start_offset",
            "end_offset",
            "compared_offsets",
            "compared_bytes",
            "equal",
            "differing",
            "damaged");
    api.get("/cluster/c1/check?cursor=elsewhere").problem(400, "invalid_request");
    api.get("/cluster/nowhere/check").problem(404, "cluster_not_found");
    api.get("/cluster/c1/check?topic=nothing").problem(404, "topic_not_found");
  }

  @Test
  void createsThreeBrokerClusterByDefault() {
    JsonNode cluster = api.get("/cluster/c1").ok(200);

    assertThat(cluster.get("cluster_id").asString()).hasSize(36);
    assertThat(cluster.get("name").asString()).isEqualTo("c1");
    assertThat(cluster.get("num_brokers").asInt()).isEqualTo(3);
    assertThat(cluster.get("replication_factor").asInt()).isEqualTo(3);
    assertThat(cluster.get("tolerated_failures").asInt()).isEqualTo(1);
    assertThat(cluster.get("log_directory").asString()).isEqualTo("c1");
    assertThat(cluster.get("partitions").asInt()).isEqualTo(3);
    assertThat(cluster.get("retention_ms").asLong()).isEqualTo(604_800_000);
    assertThat(Instant.parse(cluster.get("created_at").asString())).isBefore(Instant.MAX);
    assertThat(cluster.get("brokers")).hasSize(3);
    JsonNode broker = cluster.get("brokers").get(1);
    assertThat(broker.propertyNames()).containsExactly("id", "host", "port", "state", "directory");
    assertThat(broker.get("id").asInt()).isEqualTo(2);
    assertThat(broker.get("state").asString()).isEqualTo("running");
    assertThat(server.directory().resolve(broker.get("directory").asString())).isDirectory();
  }

  @Test
  void listsQuarantinedDirectories() throws IOException {
    Path quarantined =
        server.directory().resolve("c1/broker-2.quarantined-0001-20260102T030405Z-older-copy");
    assertThat(api.get("/cluster/c1").ok(200).get("quarantined")).isEmpty();
    Files.createDirectories(quarantined.resolve("topics"));
    Files.write(quarantined.resolve("topics/some"), new byte[10]);

    JsonNode summary = api.get("/cluster/c1?view=summary").ok(200);
    JsonNode entries = summary.get("quarantined");

    assertThat(entries).hasSize(1);
    assertThat(entries.get(0).get("path").asString())
        .isEqualTo(quarantined.toRealPath().toString());
    assertThat(entries.get(0).get("since").asString()).isEqualTo("2026-01-02T03:04:05Z");
    assertThat(entries.get(0).get("size_bytes").asLong()).isEqualTo(10);
    assertThat(entries.get(0).get("reason").asString()).isEqualTo("older-copy");
    Files.delete(quarantined.resolve("topics/some"));
    Files.delete(quarantined.resolve("topics"));
    Files.delete(quarantined);
  }

  @Test
  void createsAndDeletesClusterWithCustomSettings() throws IOException {
    JsonNode created =
        api.post(
                "/cluster",
                "{\"name\":\"one\",\"num_brokers\":1,\"log_directory\":\"deep/er\",\"partitions\":2,"
                    + "\"retention_policies\":0.5}")
            .ok(201);

    assertThat(created.get("replication_factor").asInt()).isEqualTo(1);
    assertThat(created.get("tolerated_failures").asInt()).isZero();
    assertThat(created.get("retention_ms").asLong()).isEqualTo(1_800_000);
    assertThat(server.directory().resolve("deep/er/broker-1")).isDirectory();
    JsonNode topic = api.post("/topic", "{\"name\":\"t\",\"cluster\":\"one\"}").ok(201);
    assertThat(topic.get("partition_details")).hasSize(2);
    assertThat(topic.get("retention_ms").asLong()).isEqualTo(1_800_000);

    Response removed = api.delete("/cluster/one");

    assertThat(removed.status()).isEqualTo(204);
    assertThat(removed.text()).isEmpty();
    assertThat(server.directory().resolve("deep/er")).doesNotExist();
    api.get("/cluster/one").problem(404, "cluster_not_found");
    api.delete("/cluster/one").problem(404, "cluster_not_found");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "name               | {}",
        "name               | ''",
        "name               | {\"name\":null}",
        "name               | {\"name\":7}",
        "name               | {\"name\":\"\"}",
        "name               | {\"name\":\"../x\"}",
        "name               | {\"name\":\"a/b\"}",
        "name               | {\"name\":\".hidden\"}",
        "name               | {\"name\":\"a b\"}",
        "name               | {\"name\":\"x\",\"name\":\"x\"}",
        "num_brokers        | {\"name\":\"x\",\"num_brokers\":0}",
        "num_brokers        | {\"name\":\"x\",\"num_brokers\":10}",
        "num_brokers        | {\"name\":\"x\",\"num_brokers\":\"3\"}",
        "num_brokers        | {\"name\":\"x\",\"num_brokers\":2.5}",
        "partitions         | {\"name\":\"x\",\"partitions\":0}",
        "partitions         | {\"name\":\"x\",\"partitions\":1001}",
        "retention_policies | {\"name\":\"x\",\"retention_policies\":0}",
        "retention_policies | {\"name\":\"x\",\"retention_policies\":-2}",
        "retention_policies | {\"name\":\"x\",\"retention_policies\":\"168\"}",
        "retention_policies | {\"name\":\"x\",\"retention_policies\":1e99}",
        "log_directory      | {\"name\":\"x\",\"log_directory\":\"../x\"}",
        "log_directory      | {\"name\":\"x\",\"log_directory\":\"/etc\"}",
        "log_directory      | {\"name\":\"x\",\"log_directory\":\"a/../b\"}",
        "log_directory      | {\"name\":\"x\",\"log_directory\":\"\"}",
        "log_directory      | {\"name\":\"x\",\"log_directory\":\"a//b\"}",
        "log_directory      | {\"name\":\"x\",\"log_directory\":\"a/b/c/d/e\"}",
        "log_directory      | {\"name\":\"x\",\"log_directory\":\"a\\u0000b\"}",
        "log_directory      | {\"name\":\"x\",\"log_directory\":5}",
        "brokers            | {\"name\":\"x\",\"brokers\":3}"
      })
  void rejectsInvalidClusterWithoutCreatingFiles(String field, String body) throws IOException {
    List<Path> before = files();

    api.post("/cluster", body).invalid(field);

    assertThat(api.get("/cluster").ok(200).get("clusters")).hasSize(1);
    assertThat(files()).isEqualTo(before);
  }

  @Test
  void rejectsLogDirectoryThroughSymbolicLink() throws IOException {
    Path outside = Files.createTempDirectory("outside");
    Files.createSymbolicLink(server.directory().resolve("link"), outside);

    api.post("/cluster", "{\"name\":\"x\",\"log_directory\":\"link/x\"}").invalid("log_directory");

    assertThat(outside).isEmptyDirectory();
    Files.delete(server.directory().resolve("link"));
    Files.delete(outside);
  }

  @Test
  void rejectsDuplicateClusterOrLogDirectory() {
    api.post("/cluster", "{\"name\":\"c1\",\"log_directory\":\"elsewhere\"}")
        .problem(409, "cluster_exists");
    api.post("/cluster", "{\"name\":\"c2\",\"log_directory\":\"c1\"}")
        .problem(409, "log_directory_in_use");
    api.post("/cluster", "{\"name\":\"c2\",\"log_directory\":\"c1/in\"}")
        .problem(409, "log_directory_in_use");
  }

  @Test
  void restartedBrokerRegainsLeadership() {
    String broker = "/cluster/c1/brokers/3";
    api.post("/topic", "{\"name\":\"led\",\"cluster\":\"c1\",\"partitions\":3}").ok(201);
    List<JsonNode> leaders = leaders("led");

    Response stopped = api.post(broker + "/stop", "{\"mode\":\"crash\"}");
    JsonNode limitsDuringElection = api.get("/limits?cluster=c1").ok(200);
    Response stoppedAgain = api.post(broker + "/stop", null);
    JsonNode described = api.get("/cluster/c1").ok(200).get("brokers").get(2);
    Response started = api.post(broker + "/start", null);

    assertThat(stopped.text()).isEqualTo("{\"id\":3,\"state\":\"stopped\"}\n");
    assertThat(limitsDuringElection.get("unavailable_raft_groups")).isEmpty();
    assertThat(stoppedAgain.text()).isEqualTo(stopped.text());
    assertThat(described.get("state").asString()).isEqualTo("stopped");
    assertThat(started.text()).isEqualTo("{\"id\":3,\"state\":\"running\"}\n");
    assertThat(api.post(broker + "/start", "{}").text()).isEqualTo(started.text());
    assertThat(api.post(broker + "/stop", "{\"mode\":\"clean\"}").text()).isEqualTo(stopped.text());
    assertThat(api.post(broker + "/start", null).text()).isEqualTo(started.text());
    await().until(() -> leaders("led"), leaders::equals);
    // A group is leaderless while leadership returns to this broker, and other groups may transfer
    // later.
    await().untilAsserted(() -> api.get("/health/ready").ok(200));
  }

  /**
   * Returns the leader of each partition, or a JSON null for a partition that currently has none.
   */
  private static List<JsonNode> leaders(String topic) {
    return api
        .get("/topic/" + topic + "?cluster=c1")
        .ok(200)
        .get("partition_details")
        .values()
        .stream()
        .map(partition -> partition.get("leader"))
        .toList();
  }

  @Test
  void rejectsInvalidBrokerStopAndStartRequests() {
    api.post("/cluster/c1/brokers/1/stop", "{\"mode\":\"kick\"}").invalid("mode");
    api.post("/cluster/c1/brokers/1/stop", "{\"how\":\"clean\"}").invalid("how");
    api.post("/cluster/c1/brokers/x/stop", null).invalid("id");
    api.post("/cluster/c1/brokers/4/stop", null).problem(404, "broker_not_found");
    api.post("/cluster/c9/brokers/1/start", null).problem(404, "cluster_not_found");
    api.get("/cluster/c1/brokers/1/stop").problem(405, "method_not_allowed");
  }

  @Test
  void createsDescribesAltersAndDeletesTopic() {
    JsonNode created =
        api.post(
                "/topic",
                "{\"name\":\"liked\",\"cluster\":\"c1\",\"partitions\":2,\"retention_hours\":-1,"
                    + "\"retention_bytes\":1000000,\"segment_bytes\":65536,\"compression\":\"zstd\","
                    + "\"cleanup_policy\":\"delete\",\"max_record_bytes\":3145728}")
            .ok(201);
    api.post("/events", "{\"topic\":\"liked\",\"partition\":1,\"value\":1}").ok(201);
    JsonNode described = api.get("/topic/liked?cluster=c1").ok(200);

    assertThat(created.get("topic_id").asString()).hasSize(36);
    assertThat(created.get("cluster").asString()).isEqualTo("c1");
    assertThat(created.get("retention_ms").asLong()).isEqualTo(-1);
    assertThat(created.get("retention_bytes").asInt()).isEqualTo(1000000);
    assertThat(created.get("compression").asString()).isEqualTo("zstd");
    assertThat(described.get("topic_id")).isEqualTo(created.get("topic_id"));
    JsonNode partition = described.get("partition_details").get(1);
    assertThat(partition.get("leader").asInt()).isBetween(1, 3);
    assertThat(partition.get("replicas")).hasSize(3);
    assertThat(partition.get("start_offset").asInt()).isZero();
    assertThat(partition.get("end_offset").asInt()).isEqualTo(1);
    assertThat(partition.get("replica_details").get(0).propertyNames())
        .containsExactly(
            "broker",
            "directory",
            "start_offset",
            "end_offset",
            "size_bytes",
            "local_bytes",
            "remote_bytes",
            "id_bytes");
    assertThat(api.get("/cluster/c1").ok(200).get("topics").toString()).contains("\"liked\"");
    assertThat(api.get("/topic?cluster=c1").ok(200).get("topics").toString()).contains("\"liked\"");

    JsonNode altered =
        api.send(
                "PATCH",
                "/topic/liked",
                "{\"partitions\":4,\"compression\":\"none\",\"max_record_bytes\":9,"
                    + "\"segment_bytes\":65536,\"cleanup_policy\":\"delete,compact\",\"force\":true}")
            .ok(200);
    api.send("PATCH", "/topic/liked", "{\"partitions\":3}")
        .problem(422, "partitions_cannot_shrink");
    JsonNode reverted =
        api.send("PATCH", "/topic/liked", "{\"cleanup_policy\":\"delete\"}").ok(200);
    api.send("PATCH", "/topic/liked", "{\"segment_bytes\":1}").invalid("segment_bytes");

    assertThat(altered.get("partition_details")).hasSize(4);
    assertThat(altered.get("compression").asString()).isEqualTo("none");
    assertThat(altered.get("max_record_bytes").asInt()).isEqualTo(9);
    assertThat(altered.get("segment_bytes").asInt()).isEqualTo(65_536);
    assertThat(altered.get("cleanup_policy").asString()).isEqualTo("compact,delete");
    assertThat(reverted.get("cleanup_policy").asString()).isEqualTo("delete");
    assertThat(altered.get("retention_bytes").asInt()).isEqualTo(1000000);

    assertThat(api.delete("/topic/liked").status()).isEqualTo(204);
    api.get("/topic/liked").problem(404, "topic_not_found");
    api.delete("/topic/liked").problem(404, "topic_not_found");
  }

  @Test
  void deletesOldestEventsOfTopic() {
    api.post("/topic", "{\"name\":\"worn\",\"partitions\":2,\"cluster\":\"c1\"}").ok(201);
    api.post("/topic", "{\"name\":\"kept\",\"cleanup_policy\":\"compact\",\"cluster\":\"c1\"}")
        .ok(201);
    api.post(
            "/events",
            "{\"topic\":\"worn\",\"events\":[{\"partition\":1},{\"partition\":1},{\"partition\":1}]}")
        .ok(201);

    JsonNode partialDeletion = api.delete("/topic/worn/events?partition=1&before=2").ok(200);
    JsonNode fullDeletion = api.delete("/topic/worn/events?all=true").ok(200);

    assertThat(partialDeletion.toString())
        .isEqualTo(
            "{\"topic\":\"worn\",\"partitions\":[{\"partition\":1,\"start_offset\":2,"
                + "\"end_offset\":3,\"last_stable_offset\":3}]}");
    assertThat(fullDeletion.get("partitions").get(0).get("start_offset").asInt()).isZero();
    assertThat(fullDeletion.get("partitions").get(1).get("start_offset").asInt()).isEqualTo(3);
    api.delete("/topic/worn/events?partition=1&before=4").problem(422, "offset_beyond_end");
    api.delete("/topic/worn/events?partition=2&all=true").problem(422, "partition_out_of_range");
    api.delete("/topic/worn/events?before=1").invalid("before");
    api.delete("/topic/kept/events?all=true").problem(422, "topic_compacted");
    api.delete("/topic/none/events?all=true").problem(404, "topic_not_found");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "400 | name               | {}",
        "400 | name               | {\"name\":\"..\"}",
        "400 | name               | {\"name\":\"a/b\"}",
        "400 | name               | {\"name\":\"ü\"}",
        "403 | name               | {\"name\":\"__transaction_state\"}",
        "400 | cluster            | {\"name\":\"x\",\"cluster\":1}",
        "400 | partitions         | {\"name\":\"x\",\"partitions\":0}",
        "400 | partitions         | {\"name\":\"x\",\"partitions\":99999999999}",
        "400 | retention_hours | {\"name\":\"x\",\"retention_hours\":-0.5}",
        "400 | retention_bytes    | {\"name\":\"x\",\"retention_bytes\":-2}",
        "400 | retention_bytes    | {\"name\":\"x\",\"retention_bytes\":0}",
        "400 | segment_bytes      | {\"name\":\"x\",\"segment_bytes\":1}",
        "400 | compression        | {\"name\":\"x\",\"compression\":\"rar\"}",
        "400 | cleanup_policy     | {\"name\":\"x\",\"cleanup_policy\":\"keep\"}",
        "400 | max_record_bytes   | {\"name\":\"x\",\"max_record_bytes\":3145729}",
        "400 | max_record_bytes   | {\"name\":\"x\",\"max_record_bytes\":0}",
        "400 | min_id_window_ms   | {\"name\":\"x\",\"min_id_window_ms\":999}",
        "400 | min_id_window_ms   | {\"name\":\"x\",\"min_id_window_ms\":2592000001}",
        "400 | replicas           | {\"name\":\"x\",\"replicas\":3}"
      })
  void rejectsInvalidTopicWithoutCreatingIt(int status, String field, String body) {
    Response response = api.post("/topic", body);

    assertThat(response.status()).as(response.text()).isEqualTo(status);
    assertThat(response.json().path("field").asString("")).isEqualTo(field);
    api.get("/topic/x").problem(404, "topic_not_found");
  }

  @Test
  void reportsLivenessAndReadiness() {
    assertThat(api.get("/health/live").ok(200).get("status").asString()).isEqualTo("live");
    assertThat(api.get("/health/ready").ok(200).get("status").asString()).isEqualTo("ready");
    assertThat(api.get("/health/ready?scope=node").ok(200).get("status").asString())
        .isEqualTo("ready");
    api.get("/health/ready?scope=cluster").invalid("scope");
    api.get("/health/ready?verbose=1").invalid("verbose");
    api.get("/health").problem(404, "route_not_found");
  }

  private static List<Path> files() throws IOException {
    try (Stream<Path> files = Files.list(server.directory())) {
      return files.sorted().toList();
    }
  }

  @Test
  void kafkaClientAtHttpPortIsDisconnectedWithoutResponse() throws IOException {
    byte[] apiVersionsRequest = {0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0, 0};
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      socket.setSoTimeout(HangTimeout.MILLIS);

      socket.getOutputStream().write(apiVersionsRequest);

      assertThat(socket.getInputStream().read()).isEqualTo(-1);
    }
  }
}
