package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.memory.MemoryBudget;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** Tests the schema registry on several nodes, while its leader fails and while a node joins. */
@Tag("soak")
class SchemaFailoverTest {
  private static final String SUBJECTS = "/registry/c1/subjects/";
  private static final int RACERS = 4;

  @TempDir private static Path directory;
  @AutoClose private static EmbeddedNodes nodes;

  @AutoClose private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();

  @BeforeAll
  static void start() throws Exception {
    InstantSource clock = InstantSource.system();
    nodes = EmbeddedNodes.bootstrap(directory, clock, clock, clock);
    nodes.createCluster("c1");
  }

  @Test
  void incompatibleRegistrationsThatRaceThroughAFailoverHaveOneWinner() throws Exception {
    int leader =
        await().until(SchemaFailoverTest::metadataLeader, Optional::isPresent).orElseThrow();
    List<Integer> survivors = nodes.ids().stream().filter(node -> node != leader).toList();
    var count = new AtomicInteger();
    var lastRace = new AtomicInteger(Integer.MAX_VALUE);
    Map<String, Integer> winners = new ConcurrentHashMap<>();
    Callable<Void> racer =
        () -> {
          for (int race = count.incrementAndGet();
              race <= lastRace.get();
              race = count.incrementAndGet()) {
            winners.put("race-" + race, race("race-" + race, survivors));
          }
          return null;
        };
    var racers = Stream.generate(() -> executor.submit(racer)).limit(RACERS).toList();

    try {
      await().until(() -> !winners.isEmpty());
      nodes.stop(leader);
    } finally {
      lastRace.set(count.get() + RACERS);
    }
    for (Future<Void> task : racers) {
      task.get();
    }
    nodes.start(leader);

    for (int node : nodes.ids()) {
      assertThat(send(node, "GET", "/registry/c1/schemas?subjectPrefix=race-", null).ok(200))
          .map(version ->
              Map.entry(version.required("subject").asString(), version.required("id").asInt()))
          .containsExactlyInAnyOrderElementsOf(winners.entrySet());
    }
  }

  @Test
  void schemaFromAnyNodeIsFoundOnEveryNodeAtOnce() {
    for (int writer : nodes.ids()) {
      String versions = SUBJECTS + "from-" + writer + "/versions";
      String fixed = "{\"name\":\"F\",\"size\":" + writer + ",\"type\":\"fixed\"}";
      String body = JsonMapper.shared().writeValueAsString(Map.of("schema", fixed));
      int id = send(writer, "POST", versions, body).ok(200).required("id").asInt();

      for (int reader : nodes.ids()) {
        for (String path : List.of("/registry/c1/schemas/ids/" + id, versions + "/latest")) {
          assertThat(send(reader, "GET", path, null).ok(200).required("schema").asString())
              .isEqualTo(fixed);
        }
      }
    }
  }

  @Test
  void nodeJoinsWhenTheRegistryIsNearItsDefaultLimit() throws Exception {
    String large = schema("int", 250_000);
    int count = (int) (MemoryBudget.ofHeap(512L << 20).schemaBytes() * 3 / 4 / large.length());
    for (int i = 0; i < count; i++) {
      send(1, "POST", SUBJECTS + "large-" + i + "/versions", large).ok(200);
    }

    int node = nodes.addNode(directory);

    assertThat(send(node, "GET", "/registry/c1/schemas?subjectPrefix=large-", null).ok(200))
        .hasSize(count);
  }

  /** Returns the id of the winner. */
  private int race(String subject, List<Integer> survivors) throws Exception {
    String path = SUBJECTS + subject + "/versions";
    var rival = executor.submit(() -> send(survivors.getFirst(), "POST", path, schema("int", 0)));
    Api.Response own = send(survivors.getLast(), "POST", path, schema("string", 0));

    assertThat(List.of(own, rival.get()))
        .map(Api.Response::status)
        .containsExactlyInAnyOrder(200, 409);
    return (own.status() == 200 ? own : rival.get()).json().required("id").asInt();
  }

  private static String schema(String type, int padding) {
    return "{\"schema\":\"\\\"" + type + "\\\"" + " ".repeat(padding) + "\"}";
  }

  private static Optional<Integer> metadataLeader() {
    return nodes.ids().stream().filter(SchemaFailoverTest::leadsMetadata).findAny();
  }

  private static boolean leadsMetadata(int node) {
    return nodes.deployment(node).onlineClusters().stream()
        .flatMap(cluster -> cluster.locator().localBrokers().stream())
        .flatMap(broker -> broker.raft().stream())
        .anyMatch(raft -> raft.status(0).leaderReady());
  }

  /** Repeats a request until its outcome is known, as registry clients do. */
  private static Api.Response send(int node, String method, String path, String body) {
    return await()
        .until(
            () -> nodes.api(node).send(method, path, body), response -> response.status() != 503);
  }
}
