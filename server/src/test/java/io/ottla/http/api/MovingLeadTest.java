package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.listener.KafkaPorts;
import io.ottla.cluster.membership.DeploymentView.ClusterEntry;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests of several steps on three nodes, whose lead moves in between: none ends half. */
@Timeout(300)
@Tag("slow")
class MovingLeadTest {
  private static final List<Integer> ALL = List.of(1, 2, 3);

  /** The end of a backup, which has no events any more. */
  private static final int LAST_BYTES = 600;

  @TempDir private static Path directory;
  private static ServedNodes nodes;

  @BeforeAll
  static void threeNodes() throws IOException, InterruptedException {
    InstantSource clock = InstantSource.system();
    nodes = ServedNodes.found(directory, clock, clock, clock);
    nodes.createCluster("c1");
  }

  @AfterAll
  static void close() throws IOException {
    if (nodes != null) {
      nodes.close();
    }
  }

  @BeforeEach
  void allAreReady() {
    ALL.forEach(
        node ->
            until(
                () ->
                    leader().post("/cluster/c1/brokers/" + node + "/start", "{}").status() == 200));
    ALL.forEach(node -> until(() -> nodes.api(node).get("/health/ready").status() == 200));
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(ServedNodes.PATIENCE).until(condition);
  }

  private static Api leader() {
    return nodes.api(nodes.leading());
  }

  private static Optional<Cluster> cluster(int node, String name) {
    return nodes.deployment(node).onlineClusters().stream()
        .filter(c -> c.name().equals(name))
        .findAny();
  }

  private static void createTopic(String cluster, String name) {
    String topic = "{\"cluster\":\"%s\",\"name\":\"%s\",\"partitions\":1}".formatted(cluster, name);
    until(() -> List.of(201, 409).contains(leader().post("/topic", topic).status()));
  }

  private static void publish(String cluster, String topic) {
    String event = "{\"cluster\":\"%s\",\"topic\":\"%s\",\"value\":1}".formatted(cluster, topic);
    until(() -> leader().post("/events", event).status() == 201);
  }

  private static int count(String topic) {
    String read = "/events?cluster=c1&partition=0&offset=0&topic=" + topic;
    return await()
        .atMost(ServedNodes.PATIENCE)
        .until(() -> leader().get(read), answer -> answer.status() != 503)
        .ok(200)
        .get("events")
        .size();
  }

  private static void delete(String path) {
    until(() -> List.of(204, 404).contains(leader().delete(path).status()));
  }

  private static Socket connect(int node) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), nodes.port(node));
    socket.setSoTimeout((int) ServedNodes.PATIENCE.toMillis());
    return socket;
  }

  private static String head(String firstLines) {
    return firstLines + "\r\nHost: localhost\r\nConnection: close\r\n\r\n";
  }

  private static Socket begin(int node, String firstLines) throws IOException {
    Socket socket = connect(node);
    send(socket, head(firstLines));
    return socket;
  }

  private static void send(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(UTF_8));
  }

  private static String answer(Socket socket) throws IOException {
    return new String(socket.getInputStream().readAllBytes(), UTF_8);
  }

  /** Returns whether a leader has a partition of an invisible topic. */
  private static boolean holdsRestored() {
    return ALL.stream()
        .map(node -> cluster(node, "c1").orElseThrow())
        .anyMatch(MovingLeadTest::holdsRestored);
  }

  private static boolean holdsRestored(Cluster c1) {
    return c1.dataGroups().stream()
        .flatMap(group -> group.localLeader().stream())
        .flatMap(led -> led.configs().keySet().stream())
        .anyMatch(partition -> c1.view().topic(partition.topicId()).isEmpty());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRestoreWhoseNodeLosesTheLeadIsRefusedAndMayBeRepeated(boolean getsItBack) throws Exception {
    String topic = "saved-" + getsItBack;
    createTopic("c1", topic);
    publish("c1", topic);
    int events = count(topic);
    int first = nodes.leading();
    byte[] backup;
    String url = "http://127.0.0.1:" + nodes.port(first) + "/cluster/c1/backup?topics=" + topic;
    try (InputStream in = URI.create(url).toURL().openStream()) {
      backup = in.readAllBytes();
    }
    String restore = "/restore?as=copy-of-" + topic;

    String answer;
    String head = "POST " + restore + " HTTP/1.1\r\nContent-Type: application/x-tar";
    try (Socket socket = begin(first, head + "\r\nContent-Length: " + backup.length)) {
      socket.getOutputStream().write(backup, 0, backup.length - LAST_BYTES);
      until(MovingLeadTest::holdsRestored);
      int second = nodes.leadElsewhere();
      until(() -> nodes.api(second).get("/health/ready").status() == 200 && !holdsRestored());
      if (getsItBack) {
        nodes.lead(first);
      }
      socket.getOutputStream().write(backup, backup.length - LAST_BYTES, LAST_BYTES);
      answer = answer(socket);
    }

    assertThat(answer).startsWith("HTTP/1.1 503").contains("nothing was restored");
    allAreReady();
    leader().get("/topic/copy-of-" + topic + "?cluster=c1").problem(404, "topic_not_found");
    leader().post(restore, backup, "Content-Type", "application/x-tar").ok(201);
    assertThat(count("copy-of-" + topic)).isEqualTo(events);
  }

  @Test
  void anUploadThatFailsAfterItsNodeLostTheLeadStillTellsWhatWasCommitted() throws Exception {
    createTopic("c1", "lines");
    String answer;
    try (Socket socket =
        begin(
            nodes.leading(),
            "POST /events?cluster=c1&topic=lines HTTP/1.1\r\nTransfer-Encoding: chunked\r\n"
                + "Content-Type: application/x-ndjson")) {
      send(socket, chunk("{\"value\":1}\n".repeat(3)));
      until(() -> count("lines") == 3);

      nodes.leadElsewhere();
      send(socket, chunk("this is no JSON\n") + chunk(""));
      answer = answer(socket);
    }

    assertThat(answer).startsWith("HTTP/1.1 400").contains("\"count\":3");
  }

  private static String chunk(String text) {
    return Integer.toHexString(text.length()) + "\r\n" + text + "\r\n";
  }

  /** So it is if the leading node is killed right after the nodes have agreed on a cluster. */
  @Test
  void aClusterThatIsOnlyListedIsFinishedByWhoeverLeads() throws Exception {
    list("half");

    createTopic("half", "t");
    publish("half", "t");

    delete("/cluster/half");
  }

  private static void list(String name) throws IOException, InterruptedException {
    ClusterIdentity c1 = cluster(1, "c1").orElseThrow().identity();
    nodes
        .nodes(nodes.leading())
        .controller()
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
                List.of()),
            KafkaPorts.NONE,
            ALL);
  }

  @Test
  void aNodeThatLosesTheLeadWhileItCreatesAClusterLeavesItToTheOthers() throws Exception {
    int first = nodes.leading();
    var created =
        CompletableFuture.supplyAsync(() -> nodes.api(first).post("/cluster", "{\"name\":\"g\"}"));
    await()
        .atMost(ServedNodes.PATIENCE)
        .pollInterval(Duration.ofMillis(1))
        .until(
            () ->
                nodes.nodes(first).quorum().view().clusters().stream()
                    .anyMatch(MovingLeadTest::isG));

    nodes.leadElsewhere();
    createTopic("g", "t");
    publish("g", "t");

    assertThat(created.get().status()).isIn(201, 503);
    assertThat(nodes.nodes(first).quorum().view().clusters()).anyMatch(MovingLeadTest::isG);
    publish("g", "t");
    delete("/cluster/g");
  }

  private static boolean isG(ClusterEntry listed) {
    return listed.identity().name().equals("g");
  }

  @Test
  void aClusterThatANodeCannotJoinDoesNotKeepItFromFollowingTheOthers() throws Exception {
    int leading = nodes.leading();
    int other = leading % 3 + 1;
    inTheWay(other, "blocked");
    leader().post("/cluster", "{\"name\":\"blocked\"}").ok(201);
    leader().post("/cluster", "{\"name\":\"z\"}").ok(201);

    delete("/cluster/z");
    leader().post("/cluster", "{\"name\":\"z\"}").ok(201);

    Optional<UUID> again = cluster(leading, "z").map(Cluster::id);
    until(() -> cluster(other, "z").map(Cluster::id).equals(again));
    delete("/cluster/z");
    delete("/cluster/blocked");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPublishFollowsTheLeadWhenTheLeadingNodesBrokerCrashes(boolean isPassedOn) throws Exception {
    String topic = "followed-" + isPassedOn;
    createTopic("c1", topic);
    publish("c1", topic);
    int before = count(topic);
    int first = nodes.leading();
    String event = "{\"cluster\":\"c1\",\"topic\":\"%s\",\"value\":1}".formatted(topic);
    String broker = "/cluster/c1/brokers/" + first;
    Cluster c1 = cluster(first, "c1").orElseThrow();

    String answer;
    try (Socket socket = connect(isPassedOn ? first % 3 + 1 : first)) {
      var stop =
          CompletableFuture.supplyAsync(
              () -> nodes.api(first).post(broker + "/stop", "{\"mode\":\"crash\"}"),
              Thread::startVirtualThread);

      await()
          .atMost(ServedNodes.PATIENCE)
          .pollInterval(Duration.ofMillis(1))
          .until(() -> leadsNothing(c1));

      send(socket, head("POST /events HTTP/1.1\r\nContent-Length: " + event.length()) + event);
      answer = answer(socket);
      stop.get().ok(200);
    } finally {
      until(() -> leader().post(broker + "/start", "{}").status() == 200);
    }

    assertThat(answer).startsWith("HTTP/1.1 201");
    assertThat(count(topic)).isEqualTo(before + 1);
  }

  @Test
  void aPublishWhoseBodyComesAfterTheLeadHasMovedIsAppendedOnce() throws IOException {
    createTopic("c1", "late");

    String answer = publishAsTheLeadMoves("", event("late"));

    assertThat(answer).startsWith("HTTP/1.1 201");
    assertThat(count("late")).isEqualTo(1);
  }

  @Test
  void aCompressedPublishFollowsTheLead() throws IOException {
    createTopic("c1", "zipped");
    ByteArrayOutputStream zipped = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(zipped)) {
      gzip.write(event("zipped"));
    }

    String answer = publishAsTheLeadMoves("\r\nContent-Encoding: gzip", zipped.toByteArray());

    assertThat(answer).startsWith("HTTP/1.1 201");
    assertThat(count("zipped")).isEqualTo(1);
  }

  @Test
  void anUploadThatHasAppendedEventsGoesOnWithTheNextLeader() throws IOException {
    createTopic("c1", "begun");
    int first = nodes.leading();
    String upload = "POST /events?cluster=c1&topic=begun&lines=value HTTP/1.1";

    String answer;
    try (Socket socket =
        begin(first, upload + "\r\nContent-Type: application/x-ndjson\r\nContent-Length: 4")) {
      send(socket, "1\n");
      until(() -> count("begun") == 1);
      loseAllLeads(first);
      send(socket, "2\n");
      answer = answer(socket);
    }

    assertThat(answer).startsWith("HTTP/1.1 201").contains("\"count\":2");
    assertThat(count("begun")).isEqualTo(2);
  }

  private static byte[] event(String topic) {
    return "{\"cluster\":\"c1\",\"topic\":\"%s\",\"value\":1}".formatted(topic).getBytes(UTF_8);
  }

  /** The leading node takes the request, and gets its body only when it leads nothing any more. */
  private static String publishAsTheLeadMoves(String headers, byte[] body) throws IOException {
    int first = nodes.leading();
    String head = "POST /events HTTP/1.1\r\nExpect: 100-continue" + headers;
    try (Socket socket = begin(first, head + "\r\nContent-Length: " + body.length)) {
      byte[] goOn = "HTTP/1.1 100 Continue\r\n\r\n".getBytes(UTF_8);
      assertThat(socket.getInputStream().readNBytes(goOn.length)).isEqualTo(goOn);
      loseAllLeads(first);
      socket.getOutputStream().write(body);
      return answer(socket);
    }
  }

  private static void loseAllLeads(int node) {
    nodes.leadElsewhere();
    Cluster c1 = cluster(node, "c1").orElseThrow();
    leader().post("/cluster/c1/brokers/" + node + "/stop", "{}").ok(200);
    until(() -> leadsNothing(c1));
  }

  private static boolean leadsNothing(Cluster cluster) {
    return cluster.dataGroups().stream().allMatch(g -> g.replication().leadership().isEmpty());
  }

  private static void inTheWay(int node, String logDirectory) throws IOException {
    Path taken = Files.createDirectory(directory.resolve("node-" + node).resolve(logDirectory));
    Files.writeString(taken.resolve("notes.txt"), "somebody else's");
  }

  @Test
  void aClusterThatTheLeadingNodeCannotJoinIsRefusedOrCanBeDeleted() throws Exception {
    int leading = nodes.leading();
    inTheWay(leading, "taken");

    leader().post("/cluster", "{\"name\":\"taken\"}").problem(409, "log_directory_in_use");
    list("taken");
    assertThat(leader().delete("/cluster/taken").status()).isEqualTo(204);

    for (int node : ALL) {
      until(() -> cluster(node, "taken").isEmpty());
    }
    assertThat(directory.resolve("node-" + leading).resolve("taken/notes.txt")).exists();
  }
}
