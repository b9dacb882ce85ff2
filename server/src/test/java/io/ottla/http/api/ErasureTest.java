package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.node.membership.Build;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.replication.api.ReplicationSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Deletes events in each possible way, and searches all files for them. */
class ErasureTest {
  private static final String MARKER = "erase-me-";
  private static final List<String> TOPICS = List.of("dropped", "trimmed", "expired", "compacted");

  @TempDir private Path data;

  @Test
  @Tag("merge")
  void deletedEventsLeaveAllFilesOfAQuietServer() throws IOException {
    try (var server = EmbeddedDeployment.open(data, settings())) {
      Api api = server.api();
      api.post("/cluster", "{\"name\":\"c\"}").ok(201);
      publishMarkers(api);

      deleteMarkers(api);

      awaitErased(data);
      assertOtherEventsRemain(api);
    }
  }

  @Test
  void segmentAgeCompactsAQuietPartition() throws IOException {
    try (var server = EmbeddedDeployment.open(data, settings())) {
      Api api = server.api();
      api.post("/cluster", "{\"name\":\"c\",\"num_brokers\":1}").ok(201);
      api.post(
              "/topic",
              """
              {"name":"t","partitions":1,"cleanup_policy":"compact",
               "configs":{"segment.ms":"100","min.cleanable.dirty.ratio":"0.01"}}
              """)
          .ok(201);

      for (int i = 0; i < 10; i++) {
        api.post("/events", "{\"topic\":\"t\",\"key\":\"k\",\"value\":" + i + "}").ok(201);
      }

      eventually().untilAsserted(() -> assertThat(readValues(api, "t", 0)).containsExactly("9"));
    }
  }

  @Test
  @Tag("soak")
  void deletedEventsLeaveAllFilesOfABusyServerAfterARestart() throws IOException {
    try (var server = EmbeddedDeployment.open(data, TestDeployment.productionSettings())) {
      server.api().post("/cluster", "{\"name\":\"c\"}").ok(201);
      publishMarkers(server.api());
      deleteMarkers(server.api());
    }
    assertThat(filesContaining(data, MARKER)).isNotEmpty();

    try (var server = EmbeddedDeployment.open(data, settings())) {
      eventually()
          .untilAsserted(() -> {
            for (String topic : List.of("trimmed", "expired", "compacted")) {
              server.api().post("/events", event(topic, "more")).ok(201);
            }
            assertThat(filesContaining(data, MARKER)).isEmpty();
          });
      assertOtherEventsRemain(server.api());
    }
  }

  @Test
  @Tag("soak")
  void stoppedNodeDoesNotDelayTheOthersAndErasesWhenItReturns() throws Exception {
    InstantSource clock = InstantSource.system();
    BrokerSettings settings =
        TestDeployment.productionSettings().withErasureDeadline(Duration.ofSeconds(16));
    try (var nodes = EmbeddedNodes.bootstrap(data, settings, Build.CURRENT, clock, clock, clock)) {
      nodes.createCluster("c");
      nodes.moveControllerTo(1);
      publishMarkers(nodes.api(1));
      nodes.stop(3);

      deleteMarkers(nodes.api(1));

      awaitErased(data.resolve("node-1"));
      awaitErased(data.resolve("node-2"));
      assertThat(filesContaining(data.resolve("node-3"), MARKER)).isNotEmpty();

      nodes.start(3);

      awaitErased(data);
      eventually().untilAsserted(() -> assertOtherEventsRemain(nodes.api(3)));
    }
  }

  /** Returns a short deadline, and size limits that the events of a test do not reach. */
  private static BrokerSettings settings() {
    ReplicationSettings defaults = ReplicationSettings.production();
    var replication =
        new ReplicationSettings(
            defaults.electionTimeoutMin(),
            defaults.electionTimeoutMax(),
            defaults.firstElectionTimeoutMin(),
            defaults.firstElectionTimeoutMax(),
            128 * 1024,
            16 * 1024,
            defaults.checkpointIntervalBytes(),
            defaults.checkpointInterval(),
            defaults.lagRetentionBytes(),
            defaults.lagRetentionEntries(),
            defaults.stallTimeout(),
            defaults.leaderBalanceInterval(),
            defaults.erasureDeadline());
    return new BrokerSettings(replication, 100, 50, Duration.ofMillis(50), Duration.ofMillis(50))
        .withErasureDeadline(Duration.ofSeconds(4));
  }

  private void publishMarkers(Api api) {
    TOPICS.forEach(topic -> publishMarker(api, topic));
    // These events also pass through the outbox and the journal of another data group.
    api.post(
            "/transaction",
            """
            {"events":[{"topic":"dropped","value":"%1$s"},{"topic":"expired","value":"%1$s"},
                       {"topic":"compacted","key":"%1$scompacted","value":"%1$s"}]}
            """
                .formatted(MARKER))
        .ok(201);
  }

  /**
   * Creates a topic with markers at offsets 0 and 1. The second shares its batch with another
   * event.
   */
  private void publishMarker(Api api, String topic) {
    String marker = MARKER + topic;
    api.post(
            "/topic",
            "{\"name\":\"%s\",\"partitions\":1,\"compression\":\"none\"}".formatted(topic))
        .ok(201);
    api.post("/events", event(topic, marker)).ok(201);
    api.post(
            "/events",
            """
            {"topic":"%1$s","events":[
              {"id":"%2$s","key":"%2$s","value":"%2$s","headers":{"%2$s":"%2$s"}},
              {"id":"other","key":"other","value":"other"}]}
            """
                .formatted(topic, marker))
        .ok(201);
    eventually().until(() -> !filesContaining(data, marker).isEmpty());
  }

  private static String event(String topic, String text) {
    return "{\"topic\":\"%1$s\",\"key\":\"%2$s\",\"value\":\"%2$s\"}".formatted(topic, text);
  }

  private static void deleteMarkers(Api api) {
    assertThat(api.delete("/topic/dropped").status()).isEqualTo(204);
    api.delete("/topic/trimmed/events?partition=0&before=2").ok(200);
    api.send("PATCH", "/topic/expired", "{\"configs\":{\"retention.ms\":\"100\"}}").ok(200);
    api.send(
            "PATCH",
            "/topic/compacted",
            """
            {"cleanup_policy":"compact",
             "configs":{"max.compaction.lag.ms":"100","delete.retention.ms":"100"}}
            """)
        .ok(200);
    api.post(
            "/events",
            "{\"topic\":\"compacted\",\"key\":\"%scompacted\",\"value\":null}".formatted(MARKER))
        .ok(201);
  }

  private static void assertOtherEventsRemain(Api api) {
    assertThat(readValues(api, "trimmed", 2)).startsWith("other");
    assertThat(readValues(api, "compacted", 0)).startsWith("other");
  }

  private static List<String> readValues(Api api, String topic, long offset) {
    return api.get("/events?partition=0&topic=" + topic + "&offset=" + offset)
        .ok(200)
        .findValuesAsString("value");
  }

  private static void awaitErased(Path directory) {
    eventually().untilAsserted(() -> assertThat(filesContaining(directory, MARKER)).isEmpty());
  }

  /** A check is repeated if the server renames or deletes a file that it reads. */
  static ConditionFactory eventually() {
    return await()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(500))
        .ignoreExceptionsMatching(
            e -> e instanceof NoSuchFileException || e instanceof UncheckedIOException);
  }

  /**
   * If a file is renamed or deleted meanwhile, only its directory is searched again. A busy server
   * does that too often for a search of all directories to finish.
   */
  static List<Path> filesContaining(Path directory, String text) throws IOException {
    while (true) {
      List<Path> children;
      try (Stream<Path> paths = Files.list(directory)) {
        children = paths.toList();
      }
      try {
        return filesContaining(children, text);
      } catch (NoSuchFileException e) {
        // The next listing has the file's new name, if any.
      }
    }
  }

  private static List<Path> filesContaining(List<Path> paths, String text) throws IOException {
    List<Path> matches = new ArrayList<>();
    for (Path path : paths) {
      if (Files.isDirectory(path)) {
        matches.addAll(filesContaining(path, text));
      } else if (Files.readString(path, ISO_8859_1).contains(text)) {
        matches.add(path);
      }
    }
    return matches;
  }
}
