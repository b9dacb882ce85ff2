package io.ottla.http.api;

import static io.ottla.cluster.runtime.Interceptors.intercept;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.node.membership.Build;
import io.ottla.cluster.node.membership.PeerServices;
import io.ottla.http.handler.queue.QueueRoutes;
import io.ottla.http.handler.queue.QueueRoutes.QueueJson;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.queue.Lease;
import io.ottla.service.queue.QueueEvent;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.queue.TakeEvents.TakeRequest;
import io.ottla.service.queue.TakeEvents.TakeResult;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.TakeMode;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Counts what a job costs on three nodes, and checks that the short path starves no partition. */
@Tag("merge")
@Execution(ExecutionMode.SAME_THREAD)
class JobPathTest {
  private static final int WORKERS = 16;
  private static final int JOBS_PER_WORKER = 100;

  @TempDir private static Path directory;
  private static EmbeddedNodes nodes;

  private final String name = "q-" + UUID.randomUUID();
  private final AtomicLong leaderQueries = new AtomicLong();

  /** The number of the query that fails as it does after a leader change, from 1; 0 for none. */
  private long rejectedQuery;

  private ErrorCode rejection = ErrorCode.NO_LEADER;

  @BeforeAll
  static void startNodes() throws Exception {
    nodes = EmbeddedNodes.bootstrapWithStableLeaders(directory, Build.CURRENT);
    nodes.createCluster("c1");
  }

  @AfterAll
  static void close() throws IOException {
    if (nodes != null) {
      nodes.close();
    }
  }

  @Test
  void jobInARemotePartitionIsOneProposalAndNoQuery() throws Exception {
    createQueue(1, 21);
    int leaderNode = queueOn(1).partitions().getFirst().group().leaderNode().orElseThrow();
    var worker = new Worker(leaderNode % 3 + 1);
    worker.next(AckType.ACCEPT);
    Counts before = counts();

    for (int i = 0; i < 20; i++) {
      worker.next(AckType.ACCEPT);
    }

    Counts cost = counts().minus(before);
    assertThat(cost.forwarded()).isEqualTo(20);
    assertThat(cost.queries()).isZero();
  }

  @Test
  void workersOfAllNodesShareProposalsAndRarelyQuery() throws Exception {
    double jobs = WORKERS * JOBS_PER_WORKER;
    createQueue(3, 3 * WORKERS * JOBS_PER_WORKER);

    Counts cost = runWorkers();

    assertThat(cost.proposals()).isLessThan((long) jobs);
    assertThat(cost.calls())
        .as("a proposal needs two, or three if it is forwarded")
        .isLessThan((long) (3 * jobs));
    // At most one request in eight looks for the next partition, in each of two remote groups.
    assertThat(cost.queries()).isLessThan((long) (jobs / 4));
  }

  @Test
  void descriptionSurvivesALeaderChangeDuringAnyOfItsQueries() throws Exception {
    createQueue(1, 5);

    do {
      leaderQueries.set(0);
      rejectedQuery++;
      QueueJson description = QueueJson.of(nodes.services(1), Permissions.ALL, queueOn(1), false);

      assertThat(description.topics()).containsExactly(name);
    } while (leaderQueries.get() >= rejectedQuery);
    assertThat(rejectedQuery).isGreaterThan(2);
  }

  @Test
  void failureOfAnyQueryAfterAChangeSaysThatTheQueueWasSaved() {
    createQueue(1, 5);
    rejection = ErrorCode.NOT_READY; // It ends the wait for a leader, as the timeout does.
    List<String> details = new ArrayList<>();

    do {
      leaderQueries.set(0);
      rejectedQuery++;
      try {
        QueueRoutes.describeSaved(
            queueOn(1), saved -> QueueJson.of(nodes.services(1), Permissions.ALL, saved, true));
      } catch (ServiceException e) {
        details.add(e.error().detail());
      }
    } while (leaderQueries.get() >= rejectedQuery);

    assertThat(details)
        .hasSizeGreaterThan(2)
        .allMatch(text -> text.startsWith(name + " was saved"));
  }

  @Test
  void workerReachesEveryPartitionAlthoughItsOwnNeverRunEmpty() throws Exception {
    createQueue(6, 6);
    var worker = new Worker(1);
    Set<Integer> served = new HashSet<>();

    while (served.size() < 6) {
      served.add(worker.next(AckType.RETURN).partition().key().partition());
    }

    assertThat(served).containsExactlyInAnyOrder(0, 1, 2, 3, 4, 5);
  }

  @Test
  void retryOnAnotherNodeGetsTheSameJobFromAnyPartition() throws Exception {
    createQueue(3, 30);
    var worker = new Worker(1);
    var otherNode = new Worker(2);
    worker.next(AckType.ACCEPT);

    for (int i = 1; i < 30; i++) {
      TakeRequest request = worker.request(AckType.ACCEPT);
      QueueEvent lost = otherNode.send(request);
      QueueEvent retried = worker.send(request);

      assertThat(retried.partition().key()).isEqualTo(lost.partition().key());
      assertThat(retried.offset()).isEqualTo(lost.offset());
      assertThat(retried.range().deliveries()).isOne();
    }
  }

  @Test
  void idleWorkersOfTheLeadersNodeAndOfAnotherBothGetJobs() throws Exception {
    createQueue(1, 1);
    int leaderNode = queueOn(1).partitions().getFirst().group().leaderNode().orElseThrow();
    var local = new Worker(leaderNode);
    var remote = new Worker(leaderNode % 3 + 1);
    local.next(AckType.ACCEPT);
    Semaphore taken = new Semaphore(0);

    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      // Each stops after ten jobs, so the one that is faster leaves the last ones to the other.
      List<Future<?>> workers = new ArrayList<>();
      for (Worker worker : List.of(local, remote)) {
        workers.add(executor.submit(() -> worker.awaitJobs(10, taken)));
      }
      for (int i = 0; i < 20; i++) {
        nodes.api(leaderNode).post("/events?topic=" + name, "{\"value\":1}").ok(201);
        assertThat(taken.tryAcquire(HangTimeout.SECONDS, TimeUnit.SECONDS)).isTrue();
      }
      for (Future<?> worker : workers) {
        worker.get();
      }
    }
  }

  @Test
  void endPollsReachesTheTakesOnOtherNodes() {
    createQueue(1, 1);
    var isEnded = new AtomicBoolean();

    try (var poll =
        nodes
            .services(1)
            .namedPolls()
            .register(queueOn(1), Permissions.ALL.owner(), "w", WaitingClient.ALWAYS_CONNECTED)) {
      poll.onDisconnect(() -> isEnded.set(true));
      nodes.api(2).post("/queue/" + name + "/ack", "{\"end_polls\":\"w\"}").ok(200);

      await().untilTrue(isEnded);
    }
  }

  /** Runs workers on all nodes, and returns what their jobs cost. */
  private Counts runWorkers() throws Exception {
    List<Callable<Void>> workers = new ArrayList<>();
    for (int i = 0; i < WORKERS; i++) {
      var worker = new Worker(i % 3 + 1);
      worker.next(AckType.ACCEPT);
      workers.add(() -> {
        for (int job = 0; job < JOBS_PER_WORKER; job++) {
          worker.next(AckType.ACCEPT);
        }
        return null;
      });
    }
    Counts before = counts();
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<Void> worker : executor.invokeAll(workers)) {
        worker.get();
      }
    }
    return counts().minus(before);
  }

  private void createQueue(int partitions, int jobs) {
    Api api = nodes.api(1);
    api.post("/topic", "{\"name\":\"%s\",\"partitions\":%d}".formatted(name, partitions)).ok(201);
    api.post(
            "/queue",
            "{\"name\":\"%s\",\"topics\":[\"%s\"],\"lease_ms\":3600000}".formatted(name, name))
        .ok(201);
    String events = String.join(",", Collections.nCopies(jobs, "{\"value\":1}"));
    api.post("/events?topic=" + name, "{\"events\":[" + events + "]}").ok(201);
    for (int node : nodes.ids()) {
      await()
          .until(() -> ServiceResult.of(() -> queueOn(node).awaitReady()).toOptional().isPresent());
    }
  }

  private static ServingCluster clusterOn(int node) {
    return nodes.deployment(node).onlineClusters().getFirst();
  }

  /** Returns the queue as a node serves it, with a cluster that counts queries to leaders. */
  private ServedQueue queueOn(int node) {
    ServingCluster counting =
        intercept(
            ServingCluster.class,
            clusterOn(node),
            (_, result) -> result instanceof DataGroup group ? countingQueries(group) : result);
    return ServedQueue.of(counting, counting.view().queue(name).orElseThrow(), _ -> true);
  }

  private DataGroup countingQueries(DataGroup group) {
    return intercept(
        DataGroup.class,
        group,
        (method, result) -> {
          if (method.equals("queryLeader") && leaderQueries.incrementAndGet() == rejectedQuery) {
            throw new ServiceException(rejection, "the leader has changed");
          }
          return result;
        });
  }

  /**
   * Totals of all nodes.
   *
   * @param proposals the Raft entries of the data groups
   * @param forwarded the proposals that were sent to a remote leader
   * @param calls the requests between nodes, each of which has a response
   */
  private record Counts(long proposals, long forwarded, long queries, long calls) {
    Counts minus(Counts other) {
      return new Counts(
          proposals - other.proposals,
          forwarded - other.forwarded,
          queries - other.queries,
          calls - other.calls);
    }
  }

  private Counts counts() {
    long proposals = 0;
    long forwarded = 0;
    long calls = 0;
    for (int node : nodes.ids()) {
      calls += PeerServices.requestCount(nodes.nodes(node));
      for (int number = 1; number <= 3; number++) {
        DataGroup group = clusterOn(node).dataGroup(number);
        long sent =
            LongStream.of(group.accumulator().histograms().requests().snapshot().counts()).sum();
        proposals += group.hasRemoteLeader() ? 0 : sent;
        forwarded += group.hasRemoteLeader() ? sent : 0;
      }
    }
    return new Counts(proposals, forwarded, leaderQueries.get(), calls);
  }

  /** Holds one job at a time, and acknowledges it with the next take, as the libraries do. */
  private final class Worker {
    private final int node;
    private final ServedQueue queue;
    private List<QueueEvent> held = List.of();

    Worker(int node) {
      this.node = node;
      this.queue = queueOn(node);
    }

    QueueEvent next(AckType type) throws InterruptedException {
      return send(request(type));
    }

    /** Takes jobs in long polls that only a job ends, and releases a permit for each. */
    int awaitJobs(int count, Semaphore taken) throws InterruptedException {
      for (int i = 0; i < count; i++) {
        send(request(AckType.ACCEPT, HangTimeout.DURATION));
        taken.release();
      }
      return count;
    }

    TakeRequest request(AckType type) {
      return request(type, Duration.ofSeconds(2));
    }

    private TakeRequest request(AckType type, Duration maxWait) {
      Map<QueueKey, List<Ack>> acks = Map.of();
      for (QueueEvent job : held) {
        var ack = new Ack(type, job.range().lease(), job.offset(), job.offset() + 1);
        acks = Map.of(job.partition().key(), List.of(ack));
      }
      var limits = new ReadLimits(1, 1 << 20, maxWait);
      return new TakeRequest(
          Lease.randomId(), TakeMode.WORKER_RETRY, acks, limits, WaitingClient.ALWAYS_CONNECTED);
    }

    QueueEvent send(TakeRequest request) throws InterruptedException {
      TakeResult result = nodes.services(node).takeEvents().take(queue, request);
      assertThat(result.error()).isEmpty();
      held = result.events();
      return held.getFirst();
    }
  }
}
