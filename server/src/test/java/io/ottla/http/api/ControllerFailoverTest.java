package io.ottla.http.api;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.backup.restore.RestoreProgress;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.HookedDisk;
import io.ottla.service.admin.backup.RestoreBackup;
import io.ottla.service.admin.backup.TestRestores;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.Precedence;
import io.ottla.testkit.HangTimeout;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests that multi-step requests on three nodes either complete or fail cleanly when leadership
 * changes between their steps.
 */
@Tag("soak")
class ControllerFailoverTest {
  private static final List<Integer> NODE_IDS = List.of(1, 2, 3);

  @TempDir private static Path directory;
  private static EmbeddedNodes nodes;

  @BeforeAll
  static void startNodes() throws IOException, InterruptedException {
    InstantSource clock = InstantSource.system();
    nodes = EmbeddedNodes.bootstrap(directory, clock, clock, clock);
    nodes.createCluster("c1");
  }

  @AfterAll
  static void close() throws IOException {
    if (nodes != null) {
      nodes.close();
    }
  }

  @BeforeEach
  void ensureAllReady() {
    NODE_IDS.forEach(node ->
        awaitTrue(() ->
            controller().post("/cluster/c1/brokers/" + node + "/start", "{}").status() == 200));
    NODE_IDS.forEach(
        node -> awaitTrue(() -> nodes.api(node).get("/health/ready?scope=node").status() == 200));
  }

  private static void awaitTrue(Callable<Boolean> condition) {
    await().until(condition);
  }

  private static Api controller() {
    return nodes.api(nodes.controllerId());
  }

  private static Optional<Cluster> cluster(int node, String name) {
    return nodes.deployment(node).onlineClusters().stream()
        .filter(c -> c.name().equals(name))
        .findAny();
  }

  private static void createTopic(String cluster, String name) {
    String topic = "{\"cluster\":\"%s\",\"name\":\"%s\",\"partitions\":1}".formatted(cluster, name);
    awaitTrue(() -> List.of(201, 409).contains(controller().post("/topic", topic).status()));
  }

  private static void publish(String cluster, String topic) {
    String event = "{\"cluster\":\"%s\",\"topic\":\"%s\",\"value\":1}".formatted(cluster, topic);
    awaitTrue(() -> controller().post("/events", event).status() == 201);
  }

  private static int eventCount(String topic) {
    String path = "/events?cluster=c1&partition=0&offset=0&topic=" + topic;
    return await()
        .until(() -> controller().get(path), response -> response.status() != 503)
        .ok(200)
        .get("events")
        .size();
  }

  private static void delete(String path) {
    awaitTrue(() -> List.of(204, 404).contains(controller().delete(path).status()));
  }

  private static Socket connect(int node) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), nodes.port(node));
    socket.setSoTimeout(HangTimeout.MILLIS);
    return socket;
  }

  private static String requestHead(String firstLines) {
    return firstLines + "\r\nHost: localhost\r\nConnection: close\r\n\r\n";
  }

  private static Socket startRequest(int node, String firstLines) throws IOException {
    Socket socket = connect(node);
    send(socket, requestHead(firstLines));
    return socket;
  }

  private static void send(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(UTF_8));
  }

  private static String readResponse(Socket socket) throws IOException {
    return new String(socket.getInputStream().readAllBytes(), UTF_8);
  }

  /**
   * Returns whether any leader has a partition of a topic that is not yet visible in the metadata.
   */
  private static boolean hasRestoringPartition() {
    return NODE_IDS.stream()
        .map(node -> cluster(node, "c1").orElseThrow())
        .anyMatch(ControllerFailoverTest::hasRestoringPartition);
  }

  private static boolean hasRestoringPartition(Cluster c1) {
    return c1.dataGroups().stream()
        .flatMap(group -> group.localLeader().stream())
        .flatMap(replica -> replica.configs().keySet().stream())
        .anyMatch(partition -> c1.view().topic(partition.topicId()).isEmpty());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void restoreFailsOnControllerChangeAndCanBeRetried(
      boolean regainsLeadership, @TempDir Path backups) throws Exception {
    String topic = "saved-" + regainsLeadership;
    createTopic("c1", topic);
    publish("c1", topic);
    int events = eventCount(topic);
    int oldController = nodes.controllerId();
    TestBackup backup = TestBackup.create(controller(), "c1", backups);
    var request =
        new RestoreBackup.RestoreRequest(
            Optional.empty(),
            List.of(topic),
            Optional.of("copy-of-" + topic),
            Optional.empty(),
            false,
            false);
    AtomicBoolean hasMoved = new AtomicBoolean();
    RestoreProgress moveWhileCopying =
        (phase, _, _) -> {
          if (phase.equals("copying events") && !hasMoved.getAndSet(true)) {
            assertThatCode(() -> moveControllerDuringRestore(oldController, regainsLeadership))
                .doesNotThrowAnyException();
          }
        };

    var result =
        new TestRestores(nodes.services(oldController).restoreBackup())
            .topics(backup.selector(), request, moveWhileCopying);

    assertThat(error(result).detail()).contains("nothing was restored");
    ensureAllReady();
    controller().get("/topic/copy-of-" + topic + "?cluster=c1").problem(404, "topic_not_found");
    backup.restore(controller(), "topics=" + topic + "&as=copy-of-" + topic).ok(201);
    assertThat(eventCount("copy-of-" + topic)).isEqualTo(events);
  }

  @Test
  void statusOfARestoreSurvivesElections(@TempDir Path backups) throws Exception {
    createTopic("c1", "reported");
    TestBackup backup = TestBackup.create(controller(), "c1", backups);
    int oldController = nodes.controllerId();
    backup.restore(controller(), "topics=reported&as=reported-copy").ok(201);
    JsonNode first = controller().get("/restore").ok(200).at("/restores/0");

    nodes.moveController();
    backup.restore(controller(), "topics=reported&as=reported-copy").problem(409, "topic_exists");
    nodes.moveControllerTo(oldController);

    JsonNode latest = controller().get("/restore").ok(200);
    assertThat(latest.findValuesAsString("state")).startsWith("failed", "succeeded");
    assertThat(controller().get("/restore/" + first.get("id").asString()).ok(200)).isEqualTo(first);
  }

  private static void moveControllerDuringRestore(int oldController, boolean regainsLeadership)
      throws Exception {
    awaitTrue(ControllerFailoverTest::hasRestoringPartition);
    int newController = nodes.moveController();
    awaitTrue(() ->
        nodes.api(newController).get("/health/ready").status() == 200 && !hasRestoringPartition());
    if (regainsLeadership) {
      nodes.moveControllerTo(oldController);
    }
  }

  @Test
  void uploadThatFailsAfterControllerChangeReportsCommittedCount() throws Exception {
    createTopic("c1", "lines");
    String response;
    try (Socket socket =
        startRequest(
            nodes.controllerId(),
            "POST /events?cluster=c1&topic=lines HTTP/1.1\r\nTransfer-Encoding: chunked\r\n"
                + "Content-Type: application/x-ndjson")) {
      send(socket, chunk("{\"value\":1}\n".repeat(3)));
      awaitTrue(() -> eventCount("lines") == 3);

      nodes.moveController();
      send(socket, chunk("this is no JSON\n") + chunk(""));
      response = readResponse(socket);
    }

    assertThat(response).startsWith("HTTP/1.1 400").contains("\"count\":3");
  }

  private static String chunk(String text) {
    return Integer.toHexString(text.length()) + "\r\n" + text + "\r\n";
  }

  /** Simulates a controller that is killed right after the quorum has committed a new cluster. */
  @Test
  void controllerCompletesClusterThatWasOnlyRegistered() throws Exception {
    registerCluster("half");

    createTopic("half", "t");
    publish("half", "t");

    delete("/cluster/half");
  }

  private static void registerCluster(String name) throws IOException, InterruptedException {
    ClusterIdentity c1 = cluster(1, "c1").orElseThrow().identity();
    nodes
        .nodes(nodes.controllerId())
        .controllerClient()
        .create(
            new ClusterIdentity(
                UUID.randomUUID(),
                c1.number(),
                name,
                name,
                c1.defaultPartitions(),
                c1.retentionHours(),
                UUID.randomUUID(),
                c1.brokers(),
                c1.createdAtMs(),
                false,
                List.of(),
                Optional.empty(),
                Precedence.FIRST),
            KafkaPorts.NONE,
            NODE_IDS,
            Optional.empty());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clusterCreationCompletesAfterControllerChange(boolean isForwarded) throws Exception {
    int oldController = nodes.controllerId();
    var created = createWithoutMajority("g", isForwarded ? oldController % 3 + 1 : oldController);

    nodes.moveController();
    controller().post("/cluster", "{\"name\":\"other\"}").ok(201);
    awaitTrue(() -> cluster(oldController, "other").isPresent());
    for (int node : nodesExcept(oldController)) {
      Files.delete(directory.resolve("node-" + node).resolve("g/notes.txt"));
    }

    created.get().ok(201);
    createTopic("g", "t");
    publish("g", "t");
    delete("/cluster/g");
    delete("/cluster/other");
    NODE_IDS.forEach(
        node -> awaitTrue(() -> !Files.exists(directory.resolve("node-" + node).resolve("g"))));
  }

  @Test
  void clusterCreationEndsWhenNewControllerDeletesTheCluster() throws Exception {
    int oldController = nodes.controllerId();
    var created = createWithoutMajority("doomed", oldController);

    nodes.moveController();
    delete("/cluster/doomed");

    assertThat(created.get().problem(503, "not_ready").get("detail").asString())
        .endsWith("another request has deleted it");
    assertThat(cluster(oldController, "doomed")).isEmpty();
  }

  @Test
  void creationThatWaitsForItsClusterBlocksNoOtherChange() throws Exception {
    var created = createWithoutMajority("stuck", nodes.controllerId());

    nodes.deployment(nodes.controllerId()).creator().ensureCluster(Optional.of("next"));
    controller().post("/cluster", "{\"name\":\"next\"}").ok(201);
    delete("/cluster/next");
    assertThat(created).isNotDone();
    delete("/cluster/stuck");

    assertThat(created.get().problem(503, "not_ready").get("detail").asString())
        .endsWith("another request has deleted it");
  }

  @Test
  void clusterCreationEndsWhenItsNodeStops() throws Exception {
    int oldController = nodes.controllerId();
    var created = createWithoutMajority("late", oldController);

    nodes.stop(oldController);
    nodes.start(oldController);

    assertThat(created.get().problem(503, "not_ready").get("detail").asString())
        .endsWith("the server is stopping");
    delete("/cluster/late");
  }

  @Test
  void clusterCreationReportsDiskErrorAndCompletesWhenItIsGone() throws Exception {
    AtomicBoolean isFailing = new AtomicBoolean(true);
    Path failingPath = directory.resolve("node-1").resolve("faulty");
    nodes.setDisk(
        HookedDisk.before((operation, path) -> {
          if (isFailing.get() && operation.equals("writeDurably") && path.startsWith(failingPath)) {
            throw new IOException("injected failure");
          }
        }));
    nodes.stop(1);
    nodes.start(1);
    nodes.awaitInSync();
    nodes.moveControllerTo(1);

    var response = nodes.api(1).post("/cluster", "{\"name\":\"faulty\"}");
    var conflict =
        nodes.api(1).post("/cluster", "{\"name\":\"second\",\"log_directory\":\"faulty/x\"}");
    isFailing.set(false);

    assertThat(response.problem(503, "not_ready").get("detail").asString())
        .contains("node 1 cannot create its directories");
    assertThat(conflict.problem(409, "log_directory_in_use").get("detail").asString())
        .endsWith("overlaps the directory of cluster faulty");
    awaitTrue(() -> cluster(1, "faulty").isPresent());
    delete("/cluster/faulty");
  }

  /** Requests a cluster that only the controller can join, and waits until it has. */
  private static Future<Api.Response> createWithoutMajority(String name, int receivingNode)
      throws IOException {
    int controllerId = nodes.controllerId();
    for (int node : nodesExcept(controllerId)) {
      occupyDirectory(node, name);
    }
    Api api = nodes.api(receivingNode);
    var created =
        CompletableFuture.supplyAsync(
            () -> api.post("/cluster", "{\"name\":\"%s\"}".formatted(name)),
            Thread::startVirtualThread);
    awaitTrue(() -> cluster(controllerId, name).isPresent());
    return created;
  }

  private static List<Integer> nodesExcept(int excluded) {
    return NODE_IDS.stream().filter(node -> node != excluded).toList();
  }

  @Test
  void nodeThatCannotHostOneClusterStillReconcilesOthers() throws Exception {
    int controllerId = nodes.controllerId();
    int otherNode = controllerId % 3 + 1;
    occupyDirectory(otherNode, "blocked");
    controller().post("/cluster", "{\"name\":\"blocked\"}").ok(201);
    controller().post("/cluster", "{\"name\":\"z\"}").ok(201);

    delete("/cluster/z");
    controller().post("/cluster", "{\"name\":\"z\"}").ok(201);

    Optional<UUID> recreatedId = cluster(controllerId, "z").map(Cluster::id);
    awaitTrue(() -> cluster(otherNode, "z").map(Cluster::id).equals(recreatedId));
    delete("/cluster/z");
    delete("/cluster/blocked");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void publishReachesNewLeaderAfterBrokerOnControllerCrashes(boolean isForwarded) throws Exception {
    String topic = "followed-" + isForwarded;
    createTopic("c1", topic);
    publish("c1", topic);
    int before = eventCount(topic);
    int oldController = nodes.controllerId();
    String event = "{\"cluster\":\"c1\",\"topic\":\"%s\",\"value\":1}".formatted(topic);
    String broker = "/cluster/c1/brokers/" + oldController;
    Cluster c1 = cluster(oldController, "c1").orElseThrow();

    String response;
    try (Socket socket = connect(isForwarded ? oldController % 3 + 1 : oldController)) {
      var stop =
          CompletableFuture.supplyAsync(
              () ->
                  nodes
                      .api(oldController)
                      .post(broker + "/stop?force=true", "{\"mode\":\"crash\"}"),
              Thread::startVirtualThread);

      await().pollInterval(Duration.ofMillis(1)).until(() -> hasNoLocalLeader(c1));

      send(
          socket,
          requestHead("POST /events HTTP/1.1\r\nContent-Length: " + event.length()) + event);
      response = readResponse(socket);
      stop.get().ok(200);
    } finally {
      awaitTrue(() -> controller().post(broker + "/start", "{}").status() == 200);
    }

    assertThat(response).startsWith("HTTP/1.1 201");
    assertThat(eventCount(topic)).isEqualTo(before + 1);
  }

  @Test
  void publishWhoseBodyArrivesAfterFailoverIsAppendedOnce() throws IOException {
    createTopic("c1", "late");

    String response = publishDuringFailover("", event("late"));

    assertThat(response).startsWith("HTTP/1.1 201");
    assertThat(eventCount("late")).isEqualTo(1);
  }

  @Test
  void compressedPublishReachesNewLeader() throws IOException {
    createTopic("c1", "zipped");
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(compressed)) {
      gzip.write(event("zipped"));
    }

    String response = publishDuringFailover("\r\nContent-Encoding: gzip", compressed.toByteArray());

    assertThat(response).startsWith("HTTP/1.1 201");
    assertThat(eventCount("zipped")).isEqualTo(1);
  }

  @Test
  void partlyAppendedUploadContinuesOnNewLeader() throws IOException {
    createTopic("c1", "begun");
    int oldController = nodes.controllerId();
    String upload = "POST /events?cluster=c1&topic=begun&lines=value HTTP/1.1";

    String response;
    try (Socket socket =
        startRequest(
            oldController,
            upload + "\r\nContent-Type: application/x-ndjson\r\nContent-Length: 4")) {
      send(socket, "1\n");
      awaitTrue(() -> eventCount("begun") == 1);
      removeLeadership(oldController);
      send(socket, "2\n");
      response = readResponse(socket);
    }

    assertThat(response).startsWith("HTTP/1.1 201").contains("\"count\":2");
    assertThat(eventCount("begun")).isEqualTo(2);
  }

  private static byte[] event(String topic) {
    return "{\"cluster\":\"c1\",\"topic\":\"%s\",\"value\":1}".formatted(topic).getBytes(UTF_8);
  }

  /**
   * Sends the request headers to the controller, and the body only after that node has lost all
   * leadership. Returns the raw response.
   */
  private static String publishDuringFailover(String headers, byte[] body) throws IOException {
    int oldController = nodes.controllerId();
    String head = "POST /events HTTP/1.1\r\nExpect: 100-continue" + headers;
    try (Socket socket = startRequest(oldController, head + "\r\nContent-Length: " + body.length)) {
      byte[] continueResponse = "HTTP/1.1 100 Continue\r\n\r\n".getBytes(UTF_8);
      assertThat(socket.getInputStream().readNBytes(continueResponse.length))
          .isEqualTo(continueResponse);
      removeLeadership(oldController);
      socket.getOutputStream().write(body);
      return readResponse(socket);
    }
  }

  private static void removeLeadership(int node) {
    nodes.moveController();
    Cluster c1 = cluster(node, "c1").orElseThrow();
    controller().post("/cluster/c1/brokers/" + node + "/stop?force=true", "{}").ok(200);
    awaitTrue(() -> hasNoLocalLeader(c1));
  }

  private static boolean hasNoLocalLeader(Cluster cluster) {
    return cluster.dataGroups().stream().allMatch(g -> g.replication().leadership().isEmpty());
  }

  @Test
  void nodeForgetsDeletedClusterWhoseDirectoryWasRemovedByHand() throws Exception {
    int otherNode = nodes.controllerId() % 3 + 1;
    controller().post("/cluster", "{\"name\":\"removed\"}").ok(201);
    awaitTrue(() -> cluster(otherNode, "removed").isPresent());
    nodes.stop(otherNode);
    new SystemDisk().deleteTree(directory.resolve("node-" + otherNode).resolve("removed"));
    delete("/cluster/removed");

    nodes.start(otherNode);
    nodes.awaitInSync();

    assertThat(nodes.deployment(otherNode).offlineClusters()).isEmpty();
  }

  private static void occupyDirectory(int node, String logDirectory) throws IOException {
    Path occupied = Files.createDirectory(directory.resolve("node-" + node).resolve(logDirectory));
    Files.writeString(occupied.resolve("notes.txt"), "somebody else's");
  }

  @Test
  void clusterThatControllerCannotHostIsRejectedOrDeletable() throws Exception {
    int controllerId = nodes.controllerId();
    occupyDirectory(controllerId, "taken");

    controller().post("/cluster", "{\"name\":\"taken\"}").problem(409, "log_directory_in_use");
    registerCluster("taken");
    assertThat(controller().delete("/cluster/taken").status()).isEqualTo(204);

    for (int node : NODE_IDS) {
      awaitTrue(() -> cluster(node, "taken").isEmpty());
    }
    assertThat(directory.resolve("node-" + controllerId).resolve("taken/notes.txt")).exists();
  }
}
