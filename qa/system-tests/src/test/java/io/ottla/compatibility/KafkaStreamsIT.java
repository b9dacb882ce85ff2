package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Api;
import io.ottla.testkit.KafkaCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Kafka Streams, with state, windows and a topic between two steps. */
class KafkaStreamsIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);

  /** The time of all events, so that they are in one window. */
  private static final long TIME_MS = 1_700_000_000_000L;

  private static final String BETWEEN = "word-count-words-repartition";

  @TempDir private Path directory;

  @Test
  void aWordCountGoesOnWhereItWasKilled() throws IOException, InterruptedException {
    try (KafkaCluster cluster = KafkaCluster.start(directory)) {
      cluster.createTopic("text", 3);
      cluster.createTopic("counts", 1);
      cluster.createTopic("counts-by-day", 1);
      publish(cluster, "To be, or not to be");

      Process first = start(cluster, "first");
      awaitCounts(cluster, Map.of("to", 2, "be", 2, "or", 1, "not", 1));
      // The program may count again what it has not committed when it is killed.
      awaitCommits(cluster, "text");
      awaitCommits(cluster, BETWEEN);
      // The next one deletes only what it has read itself.
      awaitTrimmed(cluster);
      first.destroyForcibly().waitFor();
      publish(cluster, "Let it be");
      Process second = start(cluster, "second");
      awaitCounts(cluster, Map.of("to", 2, "be", 3, "or", 1, "not", 1, "let", 1, "it", 1));
      awaitTrimmed(cluster);

      second.getOutputStream().close();
      assertThat(second.waitFor()).isZero();
    }
  }

  private Process start(KafkaCluster cluster, String name) throws IOException {
    return Judge.kafkaStreams("WordCount")
        .startInto(
            directory.resolve(name + ".log"),
            cluster.bootstrapServers(),
            directory.resolve("state").toString());
  }

  private static void publish(KafkaCluster cluster, String line)
      throws IOException, InterruptedException {
    var event = Api.object().put("topic", "text").put("value", line).put("timestamp", TIME_MS);
    cluster.api().post("/events", event).expect(201);
  }

  private static void awaitCounts(KafkaCluster cluster, Map<String, Integer> expected) {
    Awaitility.await()
        .atMost(LIMIT)
        .untilAsserted(
            () -> {
              assertThat(counts(cluster, "counts")).isEqualTo(expected);
              assertThat(counts(cluster, "counts-by-day")).isEqualTo(expected);
            });
  }

  /** Returns the latest count of each word. */
  private static Map<String, Integer> counts(KafkaCluster cluster, String topic)
      throws IOException, InterruptedException {
    Map<String, Integer> counts = new HashMap<>();
    for (JsonNode event :
        cluster
            .api()
            .get("/events?partition=0&offset=0&topic=" + topic)
            .expect(200)
            .required("events")) {
      counts.put(event.required("key").asString(), event.required("value").asInt());
    }
    return counts;
  }

  private static void awaitCommits(KafkaCluster cluster, String topic) {
    Awaitility.await()
        .atMost(LIMIT)
        .untilAsserted(
            () -> {
              JsonNode offsets =
                  cluster.api().get("/offset?group=word-count&topic=" + topic).expect(200);
              assertThat(offsets.required("partitions"))
                  .allSatisfy(
                      partition ->
                          assertThat(partition.path("committed").asLong(0))
                              .isEqualTo(partition.required("end_offset").asLong()));
            });
  }

  /** Waits until the program has deleted all that it has read again of its own topic. */
  private static void awaitTrimmed(KafkaCluster cluster) {
    Awaitility.await()
        .atMost(LIMIT)
        .untilAsserted(
            () ->
                assertThat(
                        cluster.api().get("/topic/" + BETWEEN).expect(200).required("partitions"))
                    .allSatisfy(
                        partition ->
                            assertThat(partition.required("start_offset"))
                                .isEqualTo(partition.required("end_offset"))));
  }
}
