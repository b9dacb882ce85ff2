package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.testkit.KafkaCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests kcat, the command-line client built on librdkafka. */
class KcatIT {
  private static final int LINES = 3_000;

  private static KafkaCluster cluster;

  private final ReferenceClient kcat = ReferenceClient.kcat();

  @TempDir private static Path directory;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    cluster = KafkaCluster.start(directory);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /**
   * Returns lines that are compressible individually. librdkafka sends a batch uncompressed if
   * compression would enlarge it, and on a busy machine the first batch may hold just one line.
   */
  private static String compressibleLines() {
    String padding = "again and ".repeat(30);
    return IntStream.range(0, LINES)
        .mapToObj(i -> "line " + i + " " + padding + "\n")
        .collect(Collectors.joining());
  }

  /** Verifies Ottla's segment file with Kafka's DumpLogSegments tool. */
  @ParameterizedTest
  @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
  void batchesAreStoredWithProducerCodec(String codec) throws IOException, InterruptedException {
    String topic = "codec-" + codec;
    cluster.createTopic(topic, 1);

    String lines = compressibleLines();
    kcat.runWithInput(lines, "-b", cluster.bootstrapServers(), "-P", "-t", topic, "-z", codec);

    String consumed = kcat.run("-b", cluster.bootstrapServers(), "-C", "-t", topic, "-e", "-q");
    assertThat(consumed).isEqualTo(lines);
    Path file = leaderSegmentFile(topic);
    ReferenceClient dumpTool = ReferenceClient.kafkaTool("4.4.0", "DumpLogSegments");
    List<String> batches =
        dumpTool
            .run("--files", file.toString())
            .lines()
            .filter(line -> line.contains("baseOffset"))
            .toList();
    assertThat(batches)
        .isNotEmpty()
        .allSatisfy(batch ->
            assertThat(batch.toLowerCase(Locale.ROOT))
                .contains("compresscodec: " + codec, "isvalid: true"));
  }

  private static Path leaderSegmentFile(String topic) throws IOException, InterruptedException {
    JsonNode partition =
        cluster.api().get("/topic/" + topic).expect(200).required("partition_details").get(0);
    int leader = partition.required("leader").asInt();
    for (JsonNode replica : partition.required("replica_details")) {
      if (replica.required("broker").asInt() == leader) {
        Path logDirectory =
            KafkaCluster.dataDirectory(directory, leader)
                .resolve(replica.required("directory").asString());
        return logDirectory.resolve("00000000000000000000.log");
      }
    }
    throw new AssertionError("leader replica not found in " + partition);
  }

  @Test
  void listsMetadataAndLooksUpOffsets() throws IOException, InterruptedException {
    cluster.createTopic("shown", 3);
    for (int i = 0; i < 5; i++) {
      var event = Api.object().put("topic", "shown").put("partition", 1);
      cluster.api().post("/events", event.put("value", i).put("timestamp", 1_000 + i)).expect(201);
    }

    String metadata = kcat.run("-b", cluster.bootstrapServers(), "-L", "-t", "shown");
    String offsetForTime = kcat.run("-b", cluster.bootstrapServers(), "-Q", "-t", "shown:1:1003");

    assertThat(metadata)
        .contains(" " + KafkaCluster.BROKERS + " brokers:", "topic \"shown\" with 3 partitions:");
    assertThat(offsetForTime.strip()).isEqualTo("shown [1] offset 3");
    for (String startOffset : List.of("3", "-2", "s@1003")) {
      String consumed =
          kcat.run(
              "-b",
              cluster.bootstrapServers(),
              "-C",
              "-t",
              "shown",
              "-p",
              "1",
              "-o",
              startOffset,
              "-e",
              "-q");
      assertThat(consumed).as(startOffset).isEqualTo("3\n4\n");
    }
  }
}
