package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.testkit.KafkaCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests a Kafka Streams application that uses state stores, windows and a repartition topic. */
class KafkaStreamsIT {

  /** The timestamp of all events, so that they fall into the same window. */
  private static final long TIMESTAMP_MS = 1_700_000_000_000L;

  private static final String REPARTITION_TOPIC = "word-count-words-repartition";

  @TempDir private Path directory;

  @Test
  void wordCountResumesAfterKill() throws IOException, InterruptedException {
    try (KafkaCluster cluster = KafkaCluster.start(directory)) {
      cluster.createTopic("text", 3);
      cluster.createTopic("counts", 1);
      cluster.createTopic("counts-by-day", 1);
      publish(cluster, "To be, or not to be");

      Process first = startWordCount(cluster, "first");
      awaitCounts(cluster, Map.of("to", 2, "be", 2, "or", 1, "not", 1));
      // Input that is uncommitted at the time of the kill could be counted twice.
      awaitCommits(cluster, "text");
      awaitCommits(cluster, REPARTITION_TOPIC);
      // The next instance purges only the records that it has consumed itself.
      awaitRepartitionPurge(cluster);
      first.destroyForcibly().waitFor();
      publish(cluster, "Let it be");
      Process second = startWordCount(cluster, "second");
      awaitCounts(cluster, Map.of("to", 2, "be", 3, "or", 1, "not", 1, "let", 1, "it", 1));
      awaitRepartitionPurge(cluster);

      second.getOutputStream().close();
      assertThat(second.waitFor()).isZero();
    }
  }

  private Process startWordCount(KafkaCluster cluster, String name) throws IOException {
    return ReferenceClient.kafkaStreams("WordCount")
        .startWithLog(
            directory.resolve(name + ".log"),
            cluster.bootstrapServers(),
            directory.resolve("state").toString());
  }

  private static void publish(KafkaCluster cluster, String line)
      throws IOException, InterruptedException {
    var event = Api.object().put("topic", "text").put("value", line).put("timestamp", TIMESTAMP_MS);
    cluster.api().post("/events", event).expect(201);
  }

  private static void awaitCounts(KafkaCluster cluster, Map<String, Integer> expected) {
    Awaitility.await()
        .untilAsserted(() -> {
          assertThat(readCounts(cluster, "counts")).isEqualTo(expected);
          assertThat(readCounts(cluster, "counts-by-day")).isEqualTo(expected);
        });
  }

  /** Returns the latest count of each word. */
  private static Map<String, Integer> readCounts(KafkaCluster cluster, String topic)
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
        .untilAsserted(() -> {
          JsonNode offsets =
              cluster.api().get("/offset?group=word-count&topic=" + topic).expect(200);
          assertThat(offsets.required("partitions"))
              .allSatisfy(partition ->
                  assertThat(partition.path("committed").asLong(0))
                      .isEqualTo(partition.required("end_offset").asLong()));
        });
  }

  /** Waits until the application has consumed and purged all records of its repartition topic. */
  private static void awaitRepartitionPurge(KafkaCluster cluster) {
    Awaitility.await()
        .untilAsserted(() ->
            assertThat(
                    cluster
                        .api()
                        .get("/topic/" + REPARTITION_TOPIC)
                        .expect(200)
                        .required("partition_details"))
                .allSatisfy(partition ->
                    assertThat(partition.required("start_offset"))
                        .isEqualTo(partition.required("end_offset"))));
  }
}
