package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.testkit.KafkaCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests a consumer group whose members are kcat, the Java client and kafka-python. */
class MixedGroupIT {
  private static final String TOPIC = "shared";
  private static final String GROUP = "mixed";
  private static final int EVENTS = 300;

  @TempDir private Path directory;

  @Test
  void differentClientsDividePartitionsAndRebalanceAfterKill()
      throws IOException, InterruptedException {
    try (KafkaCluster cluster = KafkaCluster.start(directory)) {
      cluster.createTopic(TOPIC, 6);
      Map<String, Process> members =
          Map.of(
              "kcat",
              startKcat(cluster),
              "java",
              startJavaConsumer(cluster),
              "python",
              startPythonConsumer(cluster));
      awaitMembers(cluster, members.size());

      publish(cluster, 0);
      awaitConsumed(EVENTS);
      for (String member : members.keySet()) {
        assertThat(consumedBy(member)).as(member).isNotEmpty();
      }
      members.get("kcat").destroyForcibly().waitFor();
      publish(cluster, EVENTS);
      awaitConsumed(2 * EVENTS);

      for (Process member : members.values()) {
        member.destroyForcibly().waitFor();
      }
    }
  }

  private Process startKcat(KafkaCluster cluster) throws IOException {
    return ReferenceClient.kcat()
        .startWithLog(
            directory.resolve("kcat"),
            "-b",
            cluster.bootstrapServers(),
            "-q",
            "-u",
            "-X",
            "auto.offset.reset=earliest",
            "-X",
            "session.timeout.ms=6000",
            "-X",
            "heartbeat.interval.ms=500",
            "-G",
            GROUP,
            TOPIC);
  }

  private Process startJavaConsumer(KafkaCluster cluster) throws IOException {
    return ReferenceClient.kafkaTool("4.0.2", "consumer.ConsoleConsumer")
        .startWithLog(
            directory.resolve("java"),
            "--bootstrap-server",
            cluster.bootstrapServers(),
            "--topic",
            TOPIC,
            "--group",
            GROUP,
            "--from-beginning",
            "--consumer-property",
            "heartbeat.interval.ms=500");
  }

  private Process startPythonConsumer(KafkaCluster cluster) throws IOException {
    return ReferenceClient.python("kafka_python")
        .startWithLog(
            directory.resolve("python"), "follow", cluster.bootstrapServers(), TOPIC, GROUP);
  }

  /** Waits until the group has {@code count} members, each with assigned partitions. */
  private static void awaitMembers(KafkaCluster cluster, int count) {
    Awaitility.await()
        .ignoreExceptions()
        .untilAsserted(() -> {
          JsonNode members = cluster.api().get("/group/" + GROUP).expect(200).required("members");
          assertThat(members).hasSize(count);
          assertThat(members)
              .allSatisfy(member -> assertThat(member.required("assignment")).isNotEmpty());
        });
  }

  private static void publish(KafkaCluster cluster, int firstValue)
      throws IOException, InterruptedException {
    var request = Api.object();
    var events = request.putArray("events");
    for (int i = firstValue; i < firstValue + EVENTS; i++) {
      events.addObject().put("key", "k" + i).put("value", i);
    }
    cluster.api().post("/events", request.put("topic", TOPIC)).expect(201);
  }

  private void awaitConsumed(int count) {
    Set<String> expected =
        Set.copyOf(IntStream.range(0, count).mapToObj(Integer::toString).toList());
    Awaitility.await()
        .untilAsserted(() -> {
          Set<String> consumed = new HashSet<>();
          for (String member : List.of("kcat", "java", "python")) {
            consumed.addAll(consumedBy(member));
          }
          assertThat(consumed).containsAll(expected);
        });
  }

  /** Returns the values that a member has printed so far. */
  private List<String> consumedBy(String member) throws IOException {
    return Files.readAllLines(directory.resolve(member));
  }
}
