package io.ottla.http.api;

import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries.NodeCommand;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.node.membership.PeerServices;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.security.authorization.Owner;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.queue.Queues;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/**
 * Tests that the cause of a failed inter-node call reaches the client or the log. The leaders of
 * all data groups are running, but reject every call. Node 4 has no brokers, so it must call them.
 */
@Isolated("captures the log of all nodes in the process")
@Tag("soak")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class FailedNodeCallsTest {
  private static final String CAUSE = "injected failure";
  private static final Logger LOG = (Logger) LoggerFactory.getLogger(Nodes.class.getPackageName());
  private static final ListAppender<ILoggingEvent> APPENDER = new ListAppender<>();

  @TempDir private static Path directory;
  private static EmbeddedNodes nodes;

  @JsonTypeName("unknown_command")
  private record UnknownCommand() implements NodeCommand {}

  @BeforeAll
  static void startNodes() throws Exception {
    InstantSource clock = InstantSource.system();
    nodes = EmbeddedNodes.bootstrap(directory, clock, clock, clock);
    nodes.createCluster("c1");
    nodes.addNode(directory);
    String topic = "{\"name\":\"t\",\"partitions\":3}";
    eventually(() -> assertThat(nodes.api(1).post("/topic", topic).status()).isIn(201, 409));
    eventually(() -> nodes.api(4).get("/search?topic=t").ok(200));
    String queue = "{\"name\":\"q\",\"topics\":[\"t\"]}";
    eventually(() -> assertThat(nodes.api(4).post("/queue", queue).status()).isIn(201, 409));
    Cluster cluster = nodes.deployment(1).onlineClusters().getFirst();
    for (int node = 1; node <= 3; node++) {
      for (var group : ClusterLayout.groups(cluster.identity()).subList(1, 4)) {
        PeerServices.fail(nodes.nodes(node), "leader/" + group.id(), CAUSE);
      }
    }
    APPENDER.list = new CopyOnWriteArrayList<>();
    APPENDER.start();
    LOG.setLevel(Level.WARN);
    LOG.addAppender(APPENDER);
  }

  @AfterAll
  static void stopNodes() throws IOException {
    LOG.detachAppender(APPENDER);
    LOG.setLevel(null);
    if (nodes != null) {
      nodes.close();
    }
  }

  @Test
  void failedReadBarrierIsNotReportedAsAMissingLeader() {
    assertReportsCause("/search?topic=t");
    assertReportsCause("/topic/t/volume");
    assertReportsCause("/events?topic=t&partition=0");
  }

  @Test
  void readOfAllPartitionsIsNotSilentlyEmpty() {
    assertReportsCause("/events?topic=t&partition=all");
    assertReportsCause("/events?topic=t&partition=all&until=latest");
  }

  @Test
  void nameOfAQueueIsNotAcceptedUnchecked() {
    assertRejectedWithCause(() -> Queues.validateNewQueue(cluster(), "billing"));
  }

  @Test
  void listOfTransactionsIsNotSilentlyIncomplete() {
    assertReportsCause("/transaction");
  }

  @Test
  void failedQueueQueryIsNotReportedAsAMissingLeader() {
    assertRejectedWithCause(() -> queue().counts());
    assertReportsCause("/queue/q/jobs?state=dead");
  }

  @Test
  void failedAcknowledgementReportsItsCause() {
    var release = new Ack(AckType.RELEASE, 1, 0, 1);

    assertThat(errorOf(() -> queue().partitions().getFirst().ack(List.of(release))).detail())
        .contains(CAUSE);
  }

  @Test
  void transactionReportsWhyItCannotCheckAPartition() {
    // The check accepts an old read barrier, so it calls the leader only for a new topic.
    assertThat(nodes.api(4).post("/topic", "{\"name\":\"u\",\"partitions\":3}").text())
        .contains("was created", CAUSE);
    String transaction =
        """
        {"events":[{"topic":"u","partition":0,"value":1},{"topic":"u","partition":1,"value":1},
        {"topic":"u","partition":2,"value":1}]}\
        """;

    assertThat(nodes.api(4).post("/transaction", transaction).text())
        .contains("node_call_failed", CAUSE);
  }

  @Test
  void failedDeletionOfProducersReportsItsCause() {
    assertRejectedWithCause(() ->
        cluster().maintenance().producerExpiry().expireOwnedBy(Owner.ANONYMOUS, Duration.ZERO));
  }

  @Test
  void partitionsAreNotAddedUnchecked() {
    String response = nodes.api(4).send("PATCH", "/topic/t", "{\"partitions\":4}").text();

    assertThat(cluster().view().topic("t").orElseThrow().partitions()).isEqualTo(3);
    assertThat(response).contains("node_call_failed", CAUSE);
  }

  @Test
  @Order(Integer.MAX_VALUE - 2)
  void failedMetadataBarrierIsNotReportedAsAMissingLeader() {
    var group = ClusterLayout.groups(cluster().identity()).getFirst();
    // The controller lists dead letters, and makes no call if it has the metadata leader.
    int leader = group.preferredBrokerId();
    eventually(() -> assertThat(cluster().locator().knownLeader(0)).hasValue(leader));
    nodes.moveControllerTo(cluster().locator().nodeOf(leader) % 3 + 1);
    for (int node = 1; node <= 3; node++) {
      PeerServices.fail(nodes.nodes(node), "leader/" + group.id(), CAUSE);
    }

    assertReportsCause("/limits");
    assertThat(List.of("/events?topic=missing&partition=0", "/queue/missing/jobs?state=dead"))
        .allSatisfy(path -> assertThat(nodes.api(4).get(path).text()).contains(CAUSE));
    var command = new MetadataCommand.RegisterProducer("p", Owner.ANONYMOUS);
    assertThat(errorOf(() -> cluster().submit(command, HangTimeout.DURATION)).detail())
        .contains(CAUSE);
  }

  @Test
  void callThatKeepsFailingIsLoggedEvenIfTheCallerIgnoresIt() {
    eventually(() -> {
      assertThat(nodes.nodes(4).peers().queryAll(new UnknownCommand())).isEmpty();
      assertThat(warnings()).anyMatch(line -> line.contains("unknown_command"));
    });
  }

  @Test
  @Order(Integer.MAX_VALUE - 1)
  void unreachableNodeIsLoggedEvenIfItIsNotAJoinAddress() throws IOException {
    APPENDER.list.clear();
    nodes.stop(4);
    eventually(() -> assertThat(warnings()).anyMatch(line -> line.contains("node is unreachable")));
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void descriptionNamesNoLeaderWhoseOffsetsItLacks() throws IOException {
    PeerServices.disconnect(nodes.nodes(2));
    PeerServices.disconnect(nodes.nodes(3));
    var topics = nodes.services(1).describeTopics(Permissions.ALL);

    assertThat(topics.describe(Optional.empty(), "t").partitions())
        .filteredOn(partition -> partition.leader().isPresent())
        .allMatch(partition ->
            partition.replicaDetails().stream()
                .anyMatch(replica -> replica.broker() == partition.leader().getAsInt()));
  }

  private static void assertReportsCause(String path) {
    eventually(() ->
        assertThat(nodes.api(4).get(path).text()).as(path).contains("node_call_failed", CAUSE));
  }

  private static void assertRejectedWithCause(Executable request) {
    eventually(() -> assertThat(errorOf(request).toString()).contains("NODE_CALL_FAILED", CAUSE));
  }

  private static Cluster cluster() {
    return nodes.deployment(4).onlineClusters().getFirst();
  }

  private static ServedQueue queue() {
    var queue = cluster().view().queue("q").orElseThrow();
    return ServedQueue.of(cluster(), queue, _ -> true);
  }

  private static List<String> warnings() {
    return APPENDER.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().pollInterval(Duration.ofMillis(500)).untilAsserted(assertion);
  }
}
