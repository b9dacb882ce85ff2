package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Api;
import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests the five basic requests with plain curl commands: create a cluster, create a topic,
 * publish, poll and commit.
 */
class CurlIT {
  @AutoClose private ServerProcess server;

  @TempDir private Path directory;

  @BeforeEach
  void start() throws IOException, InterruptedException {
    server = new TestServer(directory).start();
  }

  @Test
  void basicRequestsWorkWithPlainCurl() throws IOException, InterruptedException {
    JsonNode cluster = curl("POST", "/cluster", "{\"name\": \"c1\"}");
    assertThat(cluster.required("brokers").size()).isEqualTo(3);
    assertThat(directory.resolve("data").resolve("c1")).isDirectory();

    JsonNode topic = curl("POST", "/topic", "{\"name\": \"liked\", \"cluster\": \"c1\"}");
    assertThat(topic.required("partitions").size()).isEqualTo(3);

    JsonNode event =
        curl(
            "POST",
            "/events",
            "{\"topic\": \"liked\", \"key\": \"u42\", \"value\": {\"post\": 99}}");
    assertThat(event.required("committed").asBoolean()).isTrue();

    JsonNode poll = curl("GET", "/events", "{\"topic\": \"liked\"}");
    assertThat(poll.required("events").size()).isEqualTo(1);
    JsonNode polledEvent = poll.required("events").required(0);
    assertThat(polledEvent.required("key").asString()).isEqualTo("u42");
    assertThat(polledEvent.required("value")).isEqualTo(Api.parse("{\"post\": 99}"));
    assertThat(polledEvent.required("offset")).isEqualTo(event.required("offset"));

    long consumerId = poll.required("consumer_id").asLong();
    JsonNode commit = curl("POST", "/offset", "{\"consumer_id\": " + consumerId + "}");
    int partition = event.required("partition").asInt();
    assertThat(commit.required("committed"))
        .filteredOn(row -> row.required("partition").asInt() == partition)
        .singleElement()
        .extracting(row -> row.required("offset").asLong())
        .isEqualTo(event.required("offset").asLong() + 1);
  }

  @Test
  void createsClusterWithRequestedSettings() throws IOException, InterruptedException {
    JsonNode cluster =
        curl(
            "POST",
            "/cluster",
            "{\"name\": \"c2\", \"num_brokers\": 1, \"log_directory\": \"logs\", \"partitions\": 2,"
                + " \"retention_policies\": 0.5}");

    assertThat(cluster.required("brokers").size()).isEqualTo(1);
    assertThat(cluster.required("retention_policies").asDouble()).isEqualTo(0.5);
    assertThat(directory.resolve("data").resolve("logs")).isDirectory();
    JsonNode topic = curl("POST", "/topic", "{\"name\": \"t\"}");
    assertThat(topic.required("partitions").size()).isEqualTo(2);
  }

  private JsonNode curl(String method, String path, String body)
      throws IOException, InterruptedException {
    Process curl =
        new ProcessBuilder(
                "curl", "-sS", "-X", method, server.url().resolve(path).toString(), "-d", body)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    String response = new String(curl.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(curl.waitFor()).isZero();
    JsonNode json = Api.parse(response);
    assertThat(json.has("code")).as(response).isFalse();
    return json;
  }
}
