package io.ottla.system.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ottla.driver.Api;
import io.ottla.system.History;
import io.ottla.system.SharedServer;
import io.ottla.system.Writers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/**
 * Tests that committed offsets appear in the SQLite catalog of every broker, and as plain JSON in
 * {@code __consumer_offsets}.
 */
@Tag("merge")
class CommitVisibilityIT {
  private static final String TOPIC = "catalogued";
  private static final String GROUP = "cataloguers";
  private static final String COMMITS_QUERY =
      "SELECT c.partition_number, c.\"offset\" FROM offset_commitments c"
          + " JOIN consumer_groups g ON g.id = c.consumer_group_id"
          + " JOIN topics t ON t.id = c.topic_id"
          + " WHERE g.group_name = 'cataloguers' AND t.name = 'catalogued'";

  @RegisterExtension private static final SharedServer SERVER = new SharedServer();

  @AutoClose private static Api api;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    api = new Api(SERVER.url());
    api.post("/topic", Api.object().put("name", TOPIC)).expect(201);
    Writers.produce(api, TOPIC, new History(), new AtomicLong(), 300);
  }

  @Test
  void catalogOfEveryBrokerContainsCommittedOffsets() throws IOException, InterruptedException {
    assumeThat(hasSqlite()).as("sqlite3 is not on the PATH").isTrue();

    for (int round = 0; round < 3; round++) {
      Map<Integer, Long> committed = pollAndCommit();

      for (int broker = 1; broker <= 3; broker++) {
        Path catalog = SERVER.dataDirectory().resolve("c1/broker-" + broker + "/catalog.db");
        await().untilAsserted(() -> assertThat(queryCommits(catalog)).isEqualTo(committed));
      }
    }
  }

  @Test
  void offsetsTopicStoresCommitsAsPlainJson() throws IOException, InterruptedException {
    for (int round = 0; round < 3; round++) {
      Map<Integer, Long> committed = pollAndCommit();

      assertThat(replayCommits(offsetsPartition())).isEqualTo(committed);
    }
  }

  private static ConditionFactory await() {
    return Awaitility.await().pollInterval(Duration.ofMillis(50));
  }

  /** Polls and commits, then returns the committed offsets reported by {@code GET /offset}. */
  private static Map<Integer, Long> pollAndCommit() throws IOException, InterruptedException {
    JsonNode poll =
        api.get("/events?topic=" + TOPIC + "&group=" + GROUP + "&max_events=70&auto_commit=false")
            .expect(200);
    long consumerId = poll.required("consumer_id").asLong();
    api.post("/offset", Api.object().put("consumer_id", consumerId)).expect(200);
    JsonNode offsets = api.get("/offset?group=" + GROUP + "&topic=" + TOPIC).expect(200);
    api.delete("/consumer/" + consumerId).expect(204);
    Map<Integer, Long> committed =
        GroupMember.parseOffsets(offsets.required("partitions"), "committed");
    assertThat(committed).isNotEmpty();
    return committed;
  }

  private static int offsetsPartition() throws IOException, InterruptedException {
    return api.get("/group/" + GROUP).expect(200).required("offsets_partition").asInt();
  }

  /**
   * Replays a partition of {@code __consumer_offsets} and returns the latest committed offset for
   * each partition of the test topic.
   */
  private static Map<Integer, Long> replayCommits(int partition)
      throws IOException, InterruptedException {
    Map<Integer, Long> commits = new TreeMap<>();
    String path =
        "/events?topic=__consumer_offsets&partition=" + partition + "&max_events=100000&offset=";
    long offset = 0;
    while (true) {
      JsonNode response = api.get(path + offset).expect(200);
      for (JsonNode event : response.required("events")) {
        applyCommitRecord(event, commits);
      }
      if (response.required("next_offset").asLong() == offset) {
        return commits;
      }
      offset = response.required("next_offset").asLong();
    }
  }

  private static void applyCommitRecord(JsonNode event, Map<Integer, Long> commits) {
    JsonNode key = Api.parse(event.required("key").asString());
    boolean matches =
        key.required("type").asString().equals("offset")
            && key.required("group").asString().equals(GROUP)
            && key.required("topic").asString().equals(TOPIC);
    if (matches && event.required("value").isNull()) {
      commits.remove(key.required("partition").asInt());
    } else if (matches) {
      commits.put(
          key.required("partition").asInt(), event.required("value").required("offset").asLong());
    }
  }

  private static boolean hasSqlite() throws InterruptedException {
    try {
      return new ProcessBuilder("sqlite3", "-version").start().waitFor() == 0;
    } catch (IOException e) {
      return false;
    }
  }

  private static Map<Integer, Long> queryCommits(Path catalog)
      throws IOException, InterruptedException {
    Process sqlite =
        new ProcessBuilder(
                "sqlite3", "-readonly", "-cmd", ".timeout 5000", catalog.toString(), COMMITS_QUERY)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    String rows = new String(sqlite.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(sqlite.waitFor()).isZero();
    Map<Integer, Long> commits = new TreeMap<>();
    rows.lines()
        .forEach(row -> {
          int separator = row.indexOf('|');
          commits.put(
              Integer.valueOf(row.substring(0, separator)),
              Long.valueOf(row.substring(separator + 1)));
        });
    return commits;
  }
}
