package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.metadata.Queue;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests takes that wait, and the hand-off to webhooks. */
@Tag("merge")
class IdleWorkersTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();
  @RegisterExtension final QueueFixture queue = new QueueFixture(deployment.api());

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void retryOfAFirstAttemptGetsTheSameJob(boolean isRepeatedByGateway) {
    createQueue();
    queue.publish("{'value':1},{'value':2}");

    JsonNode lost = post("take", "'id':'a','first_attempt':true");
    JsonNode retried = post("take", "'id':'a','first_attempt':" + isRepeatedByGateway);

    assertThat(retried.get("events")).hasSize(1).isEqualTo(lost.get("events"));
  }

  @Test
  void retryEndsTheWaitOfItsEarlierAttempt() {
    var earlier = startWaiting("'id':'a','first_attempt':true");

    post("take", "'id':'a'");
    queue.publish("{'value':1}");

    assertThat(earlier.join().get("events")).isEmpty();
    assertThat(post("take", "'wait_ms':60000").at("/events/0/delivery").asInt()).isOne();
  }

  @ParameterizedTest
  @CsvSource({"w, 0", "other, 1"})
  void endPollsAffectsOnlyTheNamedWorker(String name, int expectedEvents) {
    var poll = startWaiting("'worker':'w'");

    post("ack", "'end_polls':'" + name + "'");
    queue.publish("{'value':1}");

    assertThat(poll.join().get("events")).hasSize(expectedEvents);
  }

  @Test
  void waitingWorkerFollowsAPauseAndNewSettings() {
    var poll = startWaiting("'id':'a'");

    queue.send("PATCH", "/queue/$", "{'paused':true}").ok(200);
    queue.publish("{'value':1}");
    queue.awaitFields("ready=1");
    queue.send("PATCH", "/queue/$", "{'paused':false,'lease_ms':123000}").ok(200);

    assertThat(poll.join().get("lease_ms").asInt()).isEqualTo(123_000);
    assertThat(poll.join().at("/events/0/delivery").asInt()).isOne();
  }

  /** Each waiting take holds a view, so their memory would grow with workers times partitions. */
  @Test
  void viewsOfAQueueShareTheirPartitionsUntilItsTopicChanges() {
    createQueue();
    ServingCluster cluster = deployment.deployment().onlineClusters().getFirst();
    Queue definition = cluster.view().queue(queue.name()).orElseThrow();
    ServedQueue served = ServedQueue.of(cluster, definition, _ -> true);

    assertThat(ServedQueue.of(cluster, definition, _ -> true).partitions())
        .isSameAs(served.partitions());

    queue.send("PATCH", "/topic/$", "{'partitions':7}").ok(200);

    assertThat(ServedQueue.of(cluster, definition, _ -> true).partitions()).hasSize(7);
  }

  @Test
  void webhookNeedsNoProposalForItsTake() throws IOException {
    HttpServer endpoint =
        HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    endpoint.createContext("/", exchange -> exchange.sendResponseHeaders(204, -1));
    endpoint.start();
    try {
      String url = "http://127.0.0.1:" + endpoint.getAddress().getPort();
      queue.send("POST", "/webhook", "{'name':'$','topics':['$'],'url':'" + url + "'}").ok(201);

      // A sender that is still checking for due events takes the next one itself.
      await().until(() -> proposalsForOneDelivery() == 2);
    } finally {
      endpoint.stop(0);
    }
  }

  private long proposalsForOneDelivery() {
    long before = proposals();
    int accepted = queue.get("/webhook/$").get("accepted").asInt();
    queue.publish("{'value':1}");
    await().until(() -> queue.get("/webhook/$").get("accepted").asInt() > accepted);
    return proposals() - before;
  }

  private static long proposals() {
    DataGroup group = deployment.deployment().onlineClusters().getFirst().dataGroup(1);
    return LongStream.of(group.accumulator().histograms().requests().snapshot().counts()).sum();
  }

  private void createQueue() {
    queue.send("POST", "/queue", "{'name':'$','topics':['$'],'lease_ms':3600000}").ok(201);
  }

  /** Creates the queue, and returns once the server has received a long poll for it. */
  private CompletableFuture<JsonNode> startWaiting(String fields) {
    createQueue();
    var poll =
        CompletableFuture.supplyAsync(
            () -> post("take", "'wait_ms':60000," + fields), Thread::startVirtualThread);
    await().until(() -> queue.get("/queue/$").hasNonNull("last_worker_at"));
    return poll;
  }

  private JsonNode post(String action, String fields) {
    return queue.send("POST", "/queue/$/" + action, "{" + fields + "}").ok(200);
  }
}
