package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Restores deleted topics. In requests, {@code '} stands for a double quote and {@code $} for the
 * name of the test's topic and queue.
 */
class UndoDeletionTest {
  @RegisterExtension static final SharedDeployment server = new SharedDeployment();

  private final String name = "u-" + UUID.randomUUID();
  private final Api api = server.api();

  @TempDir private Path directory;

  @BeforeAll
  static void createCluster() {
    server.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void createTopic() {
    post("/topic", "{'name':'$','partitions':1}").ok(201);
  }

  @Test
  void timeInTheFutureIsRejected() {
    backUp();
    String tomorrow = Instant.now().plus(Duration.ofDays(1)).toString();

    restore("topics=$&as=$-copy&at=" + tomorrow).invalid("at");
    restore("at=" + tomorrow).invalid("at");
  }

  @Test
  void deletedTopicComesFromTheLastRestorePointThatHadIt() {
    publish("{'value':1}");
    backUp();
    publish("{'value':2}");
    String lastTime = backUp();
    delete("/topic/$");
    backUp();
    createTopic(); // No restore point has this one.
    delete("/topic/$");
    backUp();

    JsonNode restored = restore("topics=$").ok(201);

    assertThat(restored.get("time").asString()).isEqualTo(lastTime);
    assertThat(values(get("/events?partition=0&topic=$"))).containsExactly("1", "2");
  }

  @Test
  void listingNamesADeletedTopicUntilItIsRestored() {
    post("/topic", "{'name':'$-earlier','partitions':1}").ok(201);
    delete("/topic/$-earlier");
    backUp();
    delete("/topic/$");
    Supplier<JsonNode> listed =
        () -> post("/backup/list", "{'from':'" + directory + "'}").ok(200).path("deleted_topics");

    assertThat(listed.get().findValuesAsString("name")).containsExactly(name);
    restore("topics=$").ok(201);
    assertThat(listed.get()).isEmpty();
  }

  @Test
  void topicsAreRestoredTogetherOnlyIfTheyHaveTheSameLastRestorePoint() {
    post("/topic", "{'name':'$-same','partitions':1}").ok(201);
    post("/topic", "{'name':'$-later','partitions':1}").ok(201);
    backUp();
    delete("/topic/$");
    delete("/topic/$-same");
    backUp();
    delete("/topic/$-later");
    backUp();

    restore("topics=$,$-later").invalid("topics");
    restore("topics=$,$-same").ok(201);
  }

  @Test
  void explicitTimeAfterTheDeletionAndTopicWithoutRestorePointAreNotFound() {
    backUp();
    post("/topic", "{'name':'$-brief','partitions':1}").ok(201);
    delete("/topic/$-brief");
    delete("/topic/$");
    String afterDeletion = backUp();

    restore("topics=$&at=" + afterDeletion).problem(404, "topic_not_found");
    restore("topics=$-brief").problem(404, "topic_not_found");
  }

  private void publish(String body) {
    post("/events?topic=$", body).ok(201);
  }

  private void delete(String target) {
    assertThat(api.delete(target.replace("$", name)).status()).isEqualTo(204);
  }

  private JsonNode get(String target) {
    return api.get(target.replace("$", name)).ok(200);
  }

  private static List<String> values(JsonNode response) {
    return response.findValuesAsString("value");
  }

  /** Returns the time of the new restore point. */
  private String backUp() {
    return new TestBackup(directory).addRestorePoint(api, "c1");
  }

  private Api.Response restore(String query) {
    return new TestBackup(directory).restore(api, query.replace("$", name));
  }

  private Api.Response post(String target, String body) {
    return send("POST", target, body);
  }

  private Api.Response send(String method, String target, String body) {
    return api.send(method, target.replace("$", name), body.replace('\'', '"').replace("$", name));
  }
}
