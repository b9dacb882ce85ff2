package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import tools.jackson.databind.JsonNode;

/**
 * A topic with three replicas, concurrent writers and a consumer. It records what was acknowledged
 * while a test injects faults, and then verifies it. Not thread-safe.
 */
final class TopicUnderLoad {
  private final Api api;
  private final String topic;
  private final Path dataDirectory;
  private final SplittableRandom random = new SplittableRandom(Seeds.current());
  private final History history = new History();
  private final AtomicLong counter = new AtomicLong();
  private Map<Integer, Long> committed = Map.of();
  private long consumerId = -1;

  /** Uses an existing topic. */
  TopicUnderLoad(Api api, String topic, Path dataDirectory) {
    this.api = api;
    this.topic = topic;
    this.dataDirectory = dataDirectory;
  }

  /** What a test does to the server. */
  interface Fault {
    void inject() throws IOException, InterruptedException;
  }

  /**
   * Starts the writers, commits the consumer's offsets, injects the fault and stops the writers.
   */
  void inject(Fault fault) throws IOException, InterruptedException {
    Writers writers = Writers.start(api, topic, history, counter);
    try {
      awaitAcks(200 + random.nextInt(1_500));
      String path =
          "/events?auto_commit=false&max_events=1000&topic="
              + topic
              + (consumerId < 0 ? "" : "&consumer_id=" + consumerId);
      JsonNode poll = sendWithRetries(() -> api.get(path));
      consumerId = poll.required("consumer_id").asLong();
      committed = commit(poll.required("cursor").asString());
      awaitAcks(200 + random.nextInt(1_500));
      fault.inject();
    } finally {
      writers.stop();
    }
  }

  /**
   * Asserts that the committed offsets and all acknowledged events have survived, and that no event
   * is stored twice.
   */
  void assertNothingIsLost() throws IOException, InterruptedException {
    assertThat(committedOffsets())
        .as("committed offsets, seed %d", Seeds.current())
        .isEqualTo(committed);
    assertThat(history.findViolations(TopicReader.readAll(api, topic)))
        .as("anomalies, seed %d", Seeds.current())
        .isEmpty();
  }

  /**
   * Retries a request while the status is 503, which can occur while leadership returns to the
   * preferred leaders.
   */
  private static JsonNode sendWithRetries(Callable<Api.Reply> request) {
    Api.Reply reply = Awaitility.await().until(request, response -> response.status() != 503);
    assertThat(reply.status()).as(reply.body().toString()).isEqualTo(200);
    return reply.body();
  }

  /** Waits until the given number of additional events is acknowledged. */
  void awaitAcks(int count) {
    int target = history.ackedCount() + count;
    Awaitility.await().until(() -> history.ackedCount() >= target);
  }

  /**
   * Commits by cursor, because a coordinator failover since the poll would have lost the consumer's
   * position.
   */
  private Map<Integer, Long> commit(String cursor) {
    var request = Api.object().put("consumer_id", consumerId).put("cursor", cursor);
    JsonNode response = sendWithRetries(() -> api.post("/offset", request));
    Map<Integer, Long> committed = new TreeMap<>();
    for (JsonNode row : response.required("committed")) {
      committed.put(row.required("partition").asInt(), row.required("offset").asLong());
    }
    assertThat(committed).isNotEmpty();
    return committed;
  }

  private Map<Integer, Long> committedOffsets() {
    JsonNode response = sendWithRetries(() -> api.get("/offset?consumer_id=" + consumerId));
    Map<Integer, Long> committed = new TreeMap<>();
    for (JsonNode row : response.required("partitions")) {
      if (row.path("committed").isNumber()) {
        committed.put(row.required("partition").asInt(), row.required("committed").asLong());
      }
    }
    return committed;
  }

  /** Waits until the three replicas of each partition have the same files. */
  void awaitIdenticalReplicas() {
    Awaitility.await()
        .untilAsserted(() -> {
          JsonNode description = api.get("/topic/" + topic).expect(200);
          for (JsonNode partition : description.required("partition_details")) {
            assertReplicasAreIdentical(partition, dataDirectory);
          }
        });
  }

  private static void assertReplicasAreIdentical(JsonNode partition, Path dataDirectory)
      throws IOException {
    List<Path> directories = new ArrayList<>();
    for (JsonNode replica : partition.required("replica_details")) {
      assertThat(replica.required("end_offset")).isEqualTo(partition.required("end_offset"));
      directories.add(dataDirectory.resolve(replica.required("directory").asString()));
    }
    assertThat(directories).hasSize(3);
    List<String> names = logFiles(directories.getFirst());
    assertThat(names).isNotEmpty();
    for (Path directory : directories) {
      assertThat(logFiles(directory)).isEqualTo(names);
      for (String name : names) {
        assertThat(directory.resolve(name))
            .hasSameBinaryContentAs(directories.getFirst().resolve(name));
      }
    }
  }

  private static List<String> logFiles(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(".log"))
          .sorted()
          .toList();
    }
  }
}
