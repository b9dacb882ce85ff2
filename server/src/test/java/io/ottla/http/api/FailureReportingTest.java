package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.directory.space.DiskReserve;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests how a full disk and a failed broker are reported to clients. */
class FailureReportingTest {
  /** A free-space reserve that no disk can satisfy. */
  private static final DiskReserve HUGE_RESERVE = new DiskReserve(OptionalLong.of(1L << 60));

  @TempDir Path directory;

  private void createCluster(int brokers) throws IOException {
    try (EmbeddedDeployment deployment = EmbeddedDeployment.open(directory)) {
      deployment
          .api()
          .post("/cluster", "{\"name\":\"c1\",\"num_brokers\":" + brokers + "}")
          .ok(201);
      deployment.api().post("/topic", "{\"name\":\"t\",\"partitions\":1}").ok(201);
      deployment.api().post("/events", "{\"topic\":\"t\",\"value\":1}").ok(201);
    }
  }

  private static void awaitReady(Api api) {
    await().until(() -> api.get("/health/ready").status() == 200);
  }

  @Test
  void diskBelowReserveRejectsWritesWithDiskFullAndServesReads() throws IOException {
    createCluster(1);
    try (EmbeddedDeployment deployment = EmbeddedDeployment.open(directory, HUGE_RESERVE)) {
      Api api = deployment.api();
      awaitReady(api);

      JsonNode problem =
          api.post("/events", "{\"topic\":\"t\",\"value\":2}").problem(507, "disk_full");

      assertThat(problem.get("retriable").asBoolean()).isTrue();
      assertThat(problem.get("may_be_appended").isBoolean()).isTrue();
      assertThat(problem.get("may_be_appended").asBoolean()).isFalse();
      assertThat(problem.get("retry_after_seconds").asInt()).isPositive();
      assertThat(problem.get("detail").asString()).contains("broker-", "bytes are free");
      api.post("/topic", "{\"name\":\"new\"}").problem(507, "disk_full");
      api.post("/cluster", "{\"name\":\"c2\"}").problem(507, "disk_full");
      assertThat(api.get("/events?topic=t&partition=0&offset=0").ok(200).get("events")).hasSize(1);
    }
  }

  @Test
  void onlyFailedBrokerReportsReason() throws IOException {
    createCluster(3);
    for (String name : new String[] {"broker.json", "broker.copy"}) {
      Path file = directory.resolve("c1/broker-2").resolve(name);
      Files.delete(file);
      Files.createDirectory(file); // makes the file unreadable
    }
    try (EmbeddedDeployment deployment = EmbeddedDeployment.open(directory)) {
      awaitReady(deployment.api());

      JsonNode brokers = deployment.api().get("/cluster/c1").ok(200).get("brokers");

      assertThat(brokers.get(1).get("state").asString()).isEqualTo("failed");
      assertThat(brokers.get(1).get("reason").asString()).contains("cannot be read");
      for (int index : new int[] {0, 2}) {
        assertThat(brokers.get(index).get("state").asString()).isEqualTo("running");
        assertThat(brokers.get(index).has("reason")).isFalse();
      }
      deployment.api().post("/events", "{\"topic\":\"t\",\"value\":2}").ok(201);
    }
  }
}
