package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.node.membership.Build;
import io.ottla.cluster.node.membership.PeerServices;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.fetch.FetchBatches;
import io.ottla.service.fetch.FetchBatches.FetchLimits;
import io.ottla.service.fetch.FetchBatches.FetchedPartition;
import io.ottla.service.fetch.FetchBatches.PartitionFetch;
import io.ottla.service.fetch.FetchBatches.PendingFetch;
import io.ottla.service.fetch.ReadBufferPool;
import io.ottla.service.fetch.RequestedPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.OptionalInt;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests that long polls and fetches are linearizable, although they share read barriers. */
@Tag("merge")
class WaitingReadersTest {
  private static final int EVENTS = 45;

  private final AtomicInteger acknowledged = new AtomicInteger();
  private final ExecutorService readers = Executors.newVirtualThreadPerTaskExecutor();
  private EmbeddedNodes nodes;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    nodes = EmbeddedNodes.bootstrapWithStableLeaders(directory, Build.CURRENT);
    nodes.createCluster("c1");
    nodes.api(1).post("/topic", "{\"name\":\"t\",\"partitions\":3}").ok(201);
    // A poll omits a partition whose leadership is still moving to its preferred broker.
    for (int node : nodes.ids()) {
      for (int number = 1; number <= 3; number++) {
        var group = cluster(node).dataGroup(number);
        await()
            .until(() ->
                group.leader().filter(leader -> leader.brokerId() == group.number()).isPresent()
                    && group.leaderReader().isPresent());
      }
    }
  }

  @AfterEach
  void close() throws IOException {
    nodes.close();
    readers.close();
  }

  @Test
  void concurrentPollsReturnAllEventsThatWereAcknowledgedBeforeThem() throws Exception {
    List<Future<?>> results = new ArrayList<>();
    for (int i = 0; i < 9; i++) {
      Api api = nodes.api(1 + i % 3);
      results.add(readers.submit(() -> pollAllEvents(api)));
    }

    for (int i = 0; i < EVENTS; i++) {
      publish(i % 3);
    }

    for (Future<?> result : results) {
      result.get();
    }
  }

  private void pollAllEvents(Api api) {
    String position = "from=earliest";
    int received = 0;
    while (received < EVENTS) {
      int expected = acknowledged.get();
      JsonNode page = api.get("/events?topic=t&partition=all&wait_ms=5000&" + position).ok(200);
      received += page.required("events").size();
      assertThat(received).isBetween(expected, EVENTS);
      position = "cursor=" + page.required("cursor").asString();
    }
  }

  @Test
  void leaderThatWasJustConfirmedServesNoLaterReadWithoutAMajority() throws Exception {
    var group = cluster(1).dataGroup(cluster(1).view().topic("t").orElseThrow(), 0);
    int leader = group.leaderNode().orElseThrow();
    String topicPath = "/events?topic=t&partition=all";
    String cursor = nodes.api(leader).get(topicPath).ok(200).required("cursor").asString();
    publish(0);
    PendingFetch earlier = beginFetch(leader, group.number(), 1, FetchBatches.MAX_WAIT);
    publish(0);

    for (int node : nodes.ids()) {
      if (node != leader) {
        PeerServices.disconnect(nodes.nodes(node));
      }
    }

    assertThat(read(earlier))
        .as("confirmed by the append")
        .isInstanceOf(FetchedPartition.Batches.class);
    var poll =
        readers.submit(
            () -> nodes.api(leader).get("/events?topic=t&partition=0&offset=0&wait_ms=100"));
    var topicPoll =
        readers.submit(() -> nodes.api(leader).get(topicPath + "&wait_ms=100&cursor=" + cursor));
    List<Future<FetchedPartition>> fetches = new ArrayList<>();
    for (long offset : List.of(0L, 2L, 3L)) { // With records, at the end, and out of range.
      PendingFetch fetch = beginFetch(leader, group.number(), offset, Duration.ofMillis(100));
      fetches.add(readers.submit(() -> read(fetch)));
    }
    for (Future<FetchedPartition> fetch : fetches) {
      assertThat(fetch.get()).isInstanceOf(FetchedPartition.Unavailable.class);
    }
    assertThat(poll.get().status()).isEqualTo(503);
    topicPoll.get().problem(503, "no_leader");
  }

  @Test
  void leaderWithoutAMajoritySoonStopsServingABacklog() throws Exception {
    var group = cluster(1).dataGroup(cluster(1).view().topic("t").orElseThrow(), 0);
    int leader = group.leaderNode().orElseThrow();
    byte[] noise = new byte[700_000];
    new Random(1).nextBytes(noise);
    String event =
        "{\"partition\":0,\"value_base64\":\"" + Base64.getEncoder().encodeToString(noise) + "\"}";
    for (int i = 0; i < 14; i++) {
      nodes.api(leader).post("/events?topic=t", event).ok(201);
    }
    assertThat(read(beginFetch(leader, group.number(), 0, Duration.ZERO)))
        .isInstanceOf(FetchedPartition.Batches.class);

    for (int node : nodes.ids()) {
      if (node != leader) {
        PeerServices.disconnect(nodes.nodes(node));
      }
    }

    PendingFetch ofLastEvent = beginFetch(leader, group.number(), 13, Duration.ZERO);
    assertThat(read(ofLastEvent)).isInstanceOf(FetchedPartition.Unavailable.class);
    await()
        .until(() ->
            read(beginFetch(leader, group.number(), 0, Duration.ZERO))
                instanceof FetchedPartition.Unavailable);
  }

  private Cluster cluster(int node) {
    return nodes.deployment(node).onlineClusters().getFirst();
  }

  private void publish(int partition) {
    nodes.api(1).post("/events?topic=t", "{\"value\":1,\"partition\":" + partition + "}").ok(201);
    acknowledged.incrementAndGet();
  }

  private PendingFetch beginFetch(int node, int broker, long offset, Duration maxWait) {
    var request =
        new PartitionFetch(RequestedPartition.of("t", 0, OptionalInt.empty()), offset, 10_000);
    return nodes
        .services(node)
        .fetchBatches(Permissions.ALL)
        .begin(cluster(node), broker, List.of(request), new FetchLimits(1, 10_000, maxWait));
  }

  private static FetchedPartition read(PendingFetch fetch) throws InterruptedException {
    try (var lease = new ReadBufferPool(32, 256).lease(Permissions.ALL.claimant())) {
      return fetch.read(lease).getFirst();
    }
  }
}
