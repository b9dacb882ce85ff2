package io.ottla.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
import io.ottla.driver.Api.Reply;
import io.ottla.driver.LocalNodes;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.LoadPause;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Kills the controller of a three-node deployment during multi-step administrative operations. Each
 * operation must be atomic, and must have taken effect if it returned success.
 *
 * <p>The kill times of the rounds are distributed over the operation's normal duration. {@code
 * -Dottla.rounds} sets the number of kills, and {@code -Dottla.seed} reproduces their timing.
 */
@Timeout(value = 1, unit = TimeUnit.HOURS)
@Tag("soak")
class InterruptedChangesIT {
  private static final int ROUNDS = Integer.getInteger("ottla.rounds", 2);
  private static final long SEED = Seeds.current();
  private static final List<Integer> NODE_IDS = List.of(1, 2, 3);
  private static final int EVENTS = 900;
  private static final int NO_RESPONSE = 0;

  @TempDir private static Path directory;
  @AutoClose private static LocalNodes nodes;

  private final Random random = new Random(SEED);
  private long baselineNanos;

  private interface Request {
    Reply send(Api api) throws IOException, InterruptedException;
  }

  @BeforeAll
  static void startNodes() throws IOException, InterruptedException {
    System.out.println("seed " + SEED);
    List<ServerProcess.Command> commands = new ArrayList<>();
    for (int id : NODE_IDS) {
      Path nodeDirectory = Files.createDirectory(directory.resolve("node-" + id));
      commands.add(
          new TestServer(nodeDirectory)
              .command(
                  "--port",
                  "0",
                  "--kafka-port",
                  "off",
                  "--data-dir",
                  dataDirectory(id).toString()));
    }
    nodes = LocalNodes.start(commands, HangTimeout.DURATION);
  }

  private static Path dataDirectory(int node) {
    return directory.resolve("node-" + node).resolve("data");
  }

  private static Reply sendTo(int node, Request request) throws IOException, InterruptedException {
    try (Api api = new Api(nodes.node(node).url())) {
      return request.send(api);
    }
  }

  /** Sends a request to node 1, retrying while the status is 503. */
  private static Reply sendWithRetries(Request request) {
    return await().until(() -> sendTo(1, request), reply -> reply.status() != 503);
  }

  private static void awaitReady() {
    for (int node : NODE_IDS) {
      await().until(() -> sendTo(node, api -> api.get("/health/ready?scope=node")).status() == 200);
    }
  }

  private static int findController() throws IOException {
    awaitReady();
    for (JsonNode node : sendWithRetries(api -> api.get("/node")).expect(200).required("nodes")) {
      if (node.required("controller").asBoolean()) {
        return node.required("id").asInt();
      }
    }
    throw new IOException("no controller is elected");
  }

  /**
   * Sends a request to the controller. Round 0 only measures its duration. Later rounds kill the
   * controller partway through that duration and restart it.
   *
   * @return the HTTP status, or {@link #NO_RESPONSE} if the connection failed
   */
  private int sendAndKillController(int round, Request request) throws Exception {
    int controller = findController();
    FutureTask<Integer> status =
        new FutureTask<>(() -> {
          try {
            return sendTo(controller, request).status();
          } catch (IOException e) {
            return NO_RESPONSE;
          }
        });
    long startNanos = System.nanoTime();
    Thread.startVirtualThread(status);
    if (round == 0) {
      assertThat(status.get()).isBetween(200, 299);
      baselineNanos = System.nanoTime() - startNanos;
    } else {
      double fraction = (round - random.nextDouble()) / ROUNDS;
      LoadPause.pause(Duration.ofNanos((long) (fraction * baselineNanos)));
      nodes.node(controller).kill();
      System.out.printf(
          "controller killed: fractionOfDuration=%.2f status=%d%n", fraction, status.get());
      nodes.restart(controller);
    }
    awaitReady();
    return status.get();
  }

  private static Request createClusterRequest(String cluster) {
    return api -> api.post("/cluster", Api.object().put("name", cluster));
  }

  /** Creates topic {@code t} in the cluster and publishes {@link #EVENTS} events to it. */
  private static void populate(String cluster) throws IOException {
    var topic = Api.object().put("cluster", cluster).put("name", "t");
    assertThat(sendWithRetries(api -> api.post("/topic", topic)).status()).isIn(201, 409);
    byte[] lines = "{\"value\":1}\n".repeat(EVENTS).getBytes(UTF_8);
    String uploadPath = "/events?topic=t&cluster=" + cluster;
    sendWithRetries(api -> api.post(uploadPath, "application/x-ndjson", lines)).expect(201);
  }

  private static Reply describeTopic(String cluster, String topic) {
    return sendWithRetries(api -> api.get("/topic/" + topic + "?cluster=" + cluster));
  }

  private static long eventCount(String cluster, String topic) throws IOException {
    JsonNode partitions = describeTopic(cluster, topic).expect(200).required("partition_details");
    return partitions
        .valueStream()
        .mapToLong(partition -> partition.required("end_offset").asLong())
        .sum();
  }

  private static void deleteCluster(String cluster) {
    assertThat(sendWithRetries(api -> api.delete("/cluster/" + cluster)).status()).isIn(204, 404);
    awaitDirectoriesDeleted(cluster);
  }

  private static void awaitDirectoriesDeleted(String cluster) {
    for (int node : NODE_IDS) {
      await().until(() -> Files.notExists(dataDirectory(node).resolve(cluster)));
    }
  }

  @Test
  void clusterCreationIsAtomic() throws Exception {
    for (int round = 0; round <= ROUNDS; round++) {
      int status = sendAndKillController(round, createClusterRequest("made"));

      int retryStatus = sendWithRetries(createClusterRequest("made")).status();
      assertThat(retryStatus).isIn(status == 201 ? List.of(409) : List.of(201, 409));
      populate("made");
      assertThat(eventCount("made", "t")).isEqualTo(EVENTS);
      deleteCluster("made");
    }
  }

  @Test
  void clusterIsDeletedOnAllNodesOrNone() throws Exception {
    for (int round = 0; round <= ROUNDS; round++) {
      sendWithRetries(createClusterRequest("gone")).expect(201);
      populate("gone");

      int status = sendAndKillController(round, api -> api.delete("/cluster/gone"));

      if (status == 204 || describeTopic("gone", "t").status() == 404) {
        awaitDirectoriesDeleted("gone");
        sendWithRetries(api -> api.get("/cluster/gone")).expect(404);
      } else {
        assertThat(eventCount("gone", "t")).isEqualTo(EVENTS);
        deleteCluster("gone");
      }
    }
  }

  @Test
  void restoredTopicIsCompleteOrAbsent() throws Exception {
    sendWithRetries(createClusterRequest("saved")).expect(201);
    populate("saved");
    String backup = directory.resolve("backup").toString();
    sendWithRetries(api -> api.post("/cluster/saved/backup", Api.object().put("to", backup)))
        .expect(200);
    for (int round = 0; round <= ROUNDS; round++) {
      String restoredTopic = "copy-" + round;
      Request restore =
          api -> api.restore("into=saved&as=" + restoredTopic, Api.object().put("from", backup));

      int status = sendAndKillController(round, restore);
      await()
          .until(() ->
              !sendWithRetries(api -> api.get("/restore"))
                  .expect(200)
                  .findValuesAsString("state")
                  .contains("running"));

      if (status != 201 && describeTopic("saved", restoredTopic).status() == 404) {
        sendWithRetries(restore).expect(201);
      }
      assertThat(eventCount("saved", restoredTopic)).isEqualTo(EVENTS);
    }
    deleteCluster("saved");
  }
}
