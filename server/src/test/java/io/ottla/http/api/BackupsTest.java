package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** End-to-end tests of {@code /cluster/{name}/backup} and {@code /restore}. */
class BackupsTest {
  @RegisterExtension static final SharedDeployment server = new SharedDeployment();

  private static final Api api = server.api();

  @BeforeAll
  static void publish() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
    api.post("/topic", "{\"name\":\"liked\",\"partitions\":2}").ok(201);
    api.post("/topic", "{\"name\":\"seen\",\"partitions\":1}").ok(201);
    for (int i = 0; i < 20; i++) {
      api.post("/events", "{\"topic\":\"liked\",\"key\":\"k%d\",\"value\":%d}".formatted(i, i))
          .ok(201);
    }
    // Large enough that a throttled backup cannot finish during a test.
    byte[] randomBytes = new byte[60_000];
    new Random(1).nextBytes(randomBytes);
    api.post("/events?topic=seen", randomBytes, "Content-Type", "application/octet-stream").ok(201);
    api.post("/offset", "{\"group\":\"g1\",\"topic\":\"liked\",\"to\":\"latest\"}").ok(200);
  }

  @Test
  void restoresTopicWithEventsAndCommittedOffsets() throws Exception {
    HttpResponse<byte[]> backup = downloadBackup("/cluster/c1/backup?topics=liked");

    assertThat(backup.headers().firstValue("Content-Type")).contains("application/x-tar");
    assertThat(backup.headers().firstValue("Content-Disposition").orElseThrow())
        .matches("attachment; filename=\"c1-\\d{8}T\\d{6}Z\\.tar\"");
    JsonNode restored = restore("?topics=liked&as=again&commits=true", backup.body()).ok(201);
    assertThat(restored.propertyNames()).containsExactly("cluster", "topics", "groups", "left_out");
    assertThat(restored.toString())
        .isEqualTo("{\"cluster\":\"c1\",\"topics\":[\"again\"],\"groups\":1,\"left_out\":[]}");
    for (int partition = 0; partition < 2; partition++) {
      String query = "&offset=0&max_events=100&partition=" + partition;
      assertThat(api.get("/events?topic=again" + query).ok(200).get("events").toString())
          .isEqualTo(
              api.get("/events?topic=liked" + query)
                  .ok(200)
                  .get("events")
                  .toString()
                  .replace("\"topic\":\"liked\"", "\"topic\":\"again\""));
    }
    assertThat(committedOffsets("again")).isEqualTo(committedOffsets("liked"));
    assertThat(restore("?as=copy", backup.body()).ok(201).get("groups").asInt()).isZero();
    assertThat(api.get("/group/g1").ok(200).toString()).doesNotContain("copy");
    restore("?topics=liked", backup.body()).problem(409, "topic_exists");
    restore("?topics=other", backup.body()).problem(404, "topic_not_found");
    restore("?cluster=c2", Arrays.copyOf(backup.body(), 3000)).problem(422, "damaged_backup");
  }

  private static String committedOffsets(String topic) {
    StringBuilder offsets = new StringBuilder();
    for (JsonNode partition :
        api.get("/offset?group=g1&topic=" + topic).ok(200).get("partitions")) {
      offsets
          .append(partition.get("partition"))
          .append('@')
          .append(partition.get("committed"))
          .append(' ');
    }
    return offsets.toString();
  }

  @Test
  void rejectsUnknownResourcesAndInvalidParameters() {
    api.get("/cluster/c9/backup").problem(404, "cluster_not_found");
    api.get("/cluster/c1/backup?topics=liked,none").problem(404, "topic_not_found");
    api.get("/cluster/c1/backup?topics=__consumer_offsets").problem(403, "internal_topic");
    api.get("/cluster/c1/backup?topics=liked,").invalid("topics");
    api.get("/cluster/c1/backup?max_bytes_per_second=1").invalid("max_bytes_per_second");
    api.get("/cluster/c1/backup?file=/etc/passwd").invalid("file");
    api.post("/restore?file=/etc/passwd", new byte[1], "Content-Type", "application/x-tar")
        .invalid("file");
    api.post("/restore", "{}").problem(415, "unsupported_media_type");
    restore("", new byte[0]).problem(422, "damaged_backup");
  }

  /** A client that abandons a slow backup must not block later backups. */
  @Test
  void disconnectAllowsNextBackup() throws Exception {
    try (InputStream throttledStream =
        send("/cluster/c1/backup?max_bytes_per_second=1024", BodyHandlers.ofInputStream()).body()) {
      assertThat(throttledStream.read()).isEqualTo('b');
      api.get("/cluster/c1/backup").problem(429, "backup_running");
    }

    await().until(() -> send("/cluster/c1/backup", BodyHandlers.ofByteArray()).statusCode() == 200);
  }

  private static HttpResponse<byte[]> downloadBackup(String path) throws Exception {
    HttpResponse<byte[]> response = send(path, BodyHandlers.ofByteArray());
    while (response.statusCode() == 429) { // another test's backup is still running
      response = send(path, BodyHandlers.ofByteArray());
    }
    assertThat(response.statusCode()).isEqualTo(200);
    return response;
  }

  private static <T> HttpResponse<T> send(String path, HttpResponse.BodyHandler<T> handler)
      throws IOException, InterruptedException {
    HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    return client.send(HttpRequest.newBuilder(URI.create(server.url() + path)).build(), handler);
  }

  private static Api.Response restore(String query, byte[] backup) {
    return api.post("/restore" + query, backup, "Content-Type", "application/x-tar");
  }
}
