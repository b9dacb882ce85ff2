package io.ottla.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.testkit.Api;
import io.ottla.testkit.Api.Reply;
import io.ottla.testkit.LoadPause;
import io.ottla.testkit.LocalNodes;
import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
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
 * Changes of several steps on three processes, whose leading one is killed at any moment. Each
 * change ends whole or not at all, and an answer of success is true.
 *
 * <p>The kills of the rounds are spread over the time that the change takes when it is left alone.
 * {@code -Dottla.rounds} says how many there are, and {@code -Dottla.seed} repeats their moments.
 */
@Timeout(value = 1, unit = TimeUnit.HOURS)
@Tag("slow")
class InterruptedChangesIT {
  private static final int ROUNDS = Integer.getInteger("ottla.rounds", 2);
  private static final long SEED = Long.getLong("ottla.seed", System.nanoTime());
  private static final List<Integer> ALL = List.of(1, 2, 3);
  private static final Duration LONG = Duration.ofMinutes(2);
  private static final int EVENTS = 900;
  private static final int NO_ANSWER = 0;

  @TempDir private static Path directory;
  @AutoClose private static LocalNodes nodes;

  private final Random random = new Random(SEED);
  private long undisturbedNanos;

  private interface Request {
    Reply send(Api api) throws IOException, InterruptedException;
  }

  @BeforeAll
  static void threeNodes() throws IOException, InterruptedException {
    System.out.println("seed " + SEED);
    List<ServerProcess.Command> alone = new ArrayList<>();
    for (int id : ALL) {
      Path home = Files.createDirectory(directory.resolve("node-" + id));
      alone.add(
          new TestServer(home)
              .command("--port", "0", "--kafka-port", "off", "--data-dir", data(id).toString()));
    }
    nodes = LocalNodes.start(alone, LONG);
  }

  private static Path data(int node) {
    return directory.resolve("node-" + node).resolve("data");
  }

  private static Reply ask(int node, Request request) throws IOException, InterruptedException {
    try (Api api = new Api(nodes.node(node).url(), LONG)) {
      return request.send(api);
    }
  }

  /** Repeats a request for as long as the answer says that this may help. */
  private static Reply ask(Request request) {
    return await().atMost(LONG).until(() -> ask(1, request), reply -> reply.status() != 503);
  }

  private static void awaitReady() {
    for (int node : ALL) {
      await().atMost(LONG).until(() -> ask(node, api -> api.get("/health/ready")).status() == 200);
    }
  }

  private static int leading() throws IOException {
    awaitReady();
    for (JsonNode node : ask(api -> api.get("/node")).expect(200).required("nodes")) {
      if (node.required("leading").asBoolean()) {
        return node.required("id").asInt();
      }
    }
    throw new IOException("no node leads");
  }

  /**
   * Sends a request to the leading node, and returns its status. Round 0 measures its time. In the
   * others the node is killed meanwhile, and started again.
   */
  private int interrupted(int round, Request request) throws Exception {
    int leading = leading();
    FutureTask<Integer> status =
        new FutureTask<>(
            () -> {
              try {
                return ask(leading, request).status();
              } catch (IOException e) {
                return NO_ANSWER;
              }
            });
    long startNanos = System.nanoTime();
    Thread.startVirtualThread(status);
    if (round == 0) {
      assertThat(status.get()).isBetween(200, 299);
      undisturbedNanos = System.nanoTime() - startNanos;
    } else {
      double part = (round - random.nextDouble()) / ROUNDS;
      LoadPause.pause(Duration.ofNanos((long) (part * undisturbedNanos)));
      nodes.node(leading).kill();
      System.out.printf("killed at %.2f of its time: status %d%n", part, status.get());
      nodes.restart(leading);
    }
    awaitReady();
    return status.get();
  }

  private static Request creation(String cluster) {
    return api -> api.post("/cluster", Api.object().put("name", cluster));
  }

  /** Gives a cluster the topic t with its events. */
  private static void fill(String cluster) throws IOException {
    var topic = Api.object().put("cluster", cluster).put("name", "t");
    assertThat(ask(api -> api.post("/topic", topic)).status()).isIn(201, 409);
    byte[] lines = "{\"value\":1}\n".repeat(EVENTS).getBytes(UTF_8);
    String upload = "/events?topic=t&cluster=" + cluster;
    ask(api -> api.post(upload, "application/x-ndjson", lines)).expect(201);
  }

  private static Reply describe(String cluster, String topic) {
    return ask(api -> api.get("/topic/" + topic + "?cluster=" + cluster));
  }

  private static long events(String cluster, String topic) throws IOException {
    JsonNode partitions = describe(cluster, topic).expect(200).required("partitions");
    return partitions.valueStream().mapToLong(one -> one.required("end_offset").asLong()).sum();
  }

  private static void remove(String cluster) {
    assertThat(ask(api -> api.delete("/cluster/" + cluster)).status()).isIn(204, 404);
    awaitGone(cluster);
  }

  private static void awaitGone(String cluster) {
    for (int node : ALL) {
      await().atMost(LONG).until(() -> Files.notExists(data(node).resolve(cluster)));
    }
  }

  @Test
  void aClusterIsCreatedWholeOrNotAtAll() throws Exception {
    for (int round = 0; round <= ROUNDS; round++) {
      int status = interrupted(round, creation("made"));

      int again = ask(creation("made")).status();
      assertThat(again).isIn(status == 201 ? List.of(409) : List.of(201, 409));
      fill("made");
      assertThat(events("made", "t")).isEqualTo(EVENTS);
      remove("made");
    }
  }

  @Test
  void aClusterIsDeletedOnAllNodesOrOnNone() throws Exception {
    for (int round = 0; round <= ROUNDS; round++) {
      ask(creation("gone")).expect(201);
      fill("gone");

      int status = interrupted(round, api -> api.delete("/cluster/gone"));

      if (status == 204 || describe("gone", "t").status() == 404) {
        awaitGone("gone");
        ask(api -> api.get("/cluster/gone")).expect(404);
      } else {
        assertThat(events("gone", "t")).isEqualTo(EVENTS);
        remove("gone");
      }
    }
  }

  @Test
  void aRestoredTopicHasAllItsEventsOrIsNotThere() throws Exception {
    ask(creation("saved")).expect(201);
    fill("saved");
    byte[] backup;
    try (InputStream in =
        nodes.node(1).url().resolve("/cluster/saved/backup").toURL().openStream()) {
      backup = in.readAllBytes();
    }
    for (int round = 0; round <= ROUNDS; round++) {
      String copy = "copy-" + round;
      Request restore = api -> api.post("/restore?as=" + copy, "application/x-tar", backup);

      int status = interrupted(round, restore);

      if (status != 201 && describe("saved", copy).status() == 404) {
        ask(restore).expect(201);
      }
      assertThat(events("saved", copy)).isEqualTo(EVENTS);
    }
    remove("saved");
  }
}
