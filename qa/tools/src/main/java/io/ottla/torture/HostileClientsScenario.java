package io.ottla.torture;

import io.ottla.driver.Api;
import io.ottla.driver.ServerMemory;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.hostile.HostileClients;
import io.ottla.torture.hostile.LatencyCanary;
import io.ottla.torture.hostile.LatencyCanary.PublishStats;
import io.ottla.torture.load.Workload;
import io.ottla.torture.run.HeapLeakCheck;
import io.ottla.torture.run.JournalFiles;
import io.ottla.torture.run.RetryingRequests;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.ServerCertificate;
import io.ottla.torture.run.ServerTokens;
import io.ottla.torture.run.ServerUnderTest;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Runs every kind of hostile client alongside the normal workload, while a well-behaved canary
 * client measures publish latency. Each round starts with a baseline period without hostile
 * clients. Not thread-safe.
 *
 * <p>The run fails if the server exits, returns a response that {@code openapi.yaml} does not list,
 * or loses acknowledged events. It also fails if the server reports that it is ready but does not
 * accept an event in every partition.
 *
 * <p>Each minute has three phases:
 *
 * <ol>
 *   <li>Only the standard workload runs, as a baseline.
 *   <li>The hostile clients share a token that is rate-limited to 20 requests and 1 MiB per second.
 *   <li>The hostile clients flood the server with an unlimited token.
 * </ol>
 *
 * <p>The canary client's latency is reported for each phase. It never fails the run, because the
 * hostile clients compete with the server for CPU.
 *
 * <p>After the run, heap usage must return to within 32 MB of its initial value. It is measured
 * with the workload paused and just after every journal has rolled to a new file; otherwise, cached
 * batches and journal entries would distort the result. Memory that the JVM reclaims under pressure
 * is excluded.
 */
public final class HostileClientsScenario {
  private static final String HOSTILE_TOPIC = "hostile";
  private static final String CANARY_TOPIC = "canary";
  private static final int HOSTILE_PARTITIONS = 3;
  private static final int LARGE_EVENTS = 200;
  private static final int LARGE_EVENT_CHARS = 100_000;
  private static final long MAX_HEAP_GROWTH_BYTES = 32 << 20;

  /**
   * Events per batch when filling a journal file: half a megabyte, a small fraction of the file.
   */
  private static final int FILL_BATCH_EVENTS = 5;

  /** Maximum batches per heap measurement; more than enough to fill one file of each journal. */
  private static final int MAX_FILL_BATCHES = 100;

  /**
   * Enables the C2 compiler, as {@code ./ottla serve} does, because this scenario runs long enough
   * to benefit. Also clears soft references, such as the indexes of closed segments, after about 20
   * idle seconds, so that they do not count as heap growth.
   */
  private static final List<String> JVM_OPTIONS =
      List.of("-XX:TieredStopAtLevel=4", "-XX:SoftRefLRUPolicyMSPerMB=50");

  /**
   * Delay between the requests of the normal clients. Leaves CPU headroom, because latency is high
   * for all clients on a saturated machine.
   */
  private static final Duration THINK_TIME = Duration.ofMillis(250);

  /** Delay between hostile requests while the canary's latency is compared with the baseline. */
  private static final Duration HOSTILE_THINK_TIME = Duration.ofMillis(500);

  /** Delay between hostile requests in the flood phase that follows. */
  private static final Duration FLOOD_THINK_TIME = Duration.ofMillis(20);

  /** Idle time after which the server has evicted the batches that it caches for readers. */
  private static final Duration READ_CACHE_EXPIRY = Duration.ofSeconds(35);

  private final Run run;
  private final Duration baselineTime;
  private final Duration hostileTime;
  private final Duration totalTime;
  private final List<Double> slowdowns = new ArrayList<>();
  private int canarySuccesses;
  private int canaryFailures;

  /**
   * Creates the scenario.
   *
   * @param baselineTime time per round without hostile clients
   * @param hostileTime time per round with hostile clients
   * @param totalTime time budget for all rounds. At least one round runs, or at least two if the
   *     budget covers three.
   */
  public HostileClientsScenario(
      Run run, Duration baselineTime, Duration hostileTime, Duration totalTime) {
    this.run = run;
    this.baselineTime = baselineTime;
    this.hostileTime = hostileTime;
    this.totalTime = totalTime;
  }

  /**
   * Runs the scenario to completion and adds any anomalies to the run's findings.
   *
   * @param usesTls whether the server and all its clients use TLS
   */
  public void execute(boolean usesTls) throws IOException, InterruptedException {
    try (Workspace workspace = run.createWorkspace()) {
      ServerTokens tokens = ServerTokens.create(workspace.resolve("tokens.json"));
      ServerUnderTest server =
          new ServerUnderTest(
              workspace.directory(), workspace.resolve("data"), JVM_OPTIONS, Optional.of(tokens));
      if (usesTls) {
        server.useTls(ServerCertificate.issueAndTrust(workspace.resolve("certificates")));
      }
      SingleNodeHarness harness = SingleNodeHarness.start(run, server, Workload.Size.normal());
      try {
        harness.workload().context().setThinkTime(THINK_TIME);
        execute(harness, tokens);
        harness.verify();
        harness.report();
      } finally {
        harness.shutdown();
      }
    }
  }

  private void execute(SingleNodeHarness harness, ServerTokens tokens)
      throws IOException, InterruptedException {
    long endNanos = System.nanoTime() + totalTime.toNanos();
    try (Api api = harness.server().api()) {
      createTopics(api);
      HostileClients clients =
          new HostileClients(api.url(), HOSTILE_TOPIC, run.findings(), run.random().split());
      LatencyCanary canary = new LatencyCanary(api, CANARY_TOPIC);
      canary.measure(baselineTime.toNanos());
      // Use the first round as a warm-up if the time budget allows.
      int warmUpRounds =
          totalTime.compareTo(baselineTime.plus(hostileTime).multipliedBy(3)) < 0 ? 0 : 1;
      long heapBytes = 0;
      long maxRoundNanos = 0;
      for (int i = 0; i <= warmUpRounds || endNanos - System.nanoTime() > maxRoundNanos; i++) {
        if (i == warmUpRounds) {
          heapBytes = measureHeap(harness, api);
        }
        long startNanos = System.nanoTime();
        runRound(clients, tokens, canary);
        verifyReadiness(api);
        maxRoundNanos = Math.max(maxRoundNanos, System.nanoTime() - startNanos);
      }
      Optional<Integer> exitCode = harness.server().awaitExit(Duration.ZERO);
      if (exitCode.isPresent()) {
        run.findings()
            .add(
                Anomaly.NOT_RECOVERED,
                "the server exited under hostile load with code " + exitCode.get());
        return;
      }
      HeapLeakCheck.expectFreed(
          run,
          () -> measureHeap(harness, api),
          heapBytes,
          MAX_HEAP_GROWTH_BYTES,
          "disconnected clients");
      report(clients);
    }
  }

  private void createTopics(Api api) throws IOException, InterruptedException {
    ObjectNode topic = Api.object().put("cluster", Workload.CLUSTER).put("partitions", 1);
    api.post("/topic", topic.put("name", CANARY_TOPIC)).expect(201);
    topic.put("partitions", HOSTILE_PARTITIONS);
    api.post("/topic", topic.put("name", HOSTILE_TOPIC)).expect(201);
    for (int sent = 0; sent < LARGE_EVENTS; sent += 20) {
      publishLarge(api, 0, 20);
    }
  }

  private void publishLarge(Api api, int partition, int count)
      throws IOException, InterruptedException {
    ObjectNode request = Api.object().put("topic", HOSTILE_TOPIC);
    ArrayNode events = request.putArray("events");
    for (int i = 0; i < count; i++) {
      events.addObject().put("partition", partition).put("value", randomValue());
    }
    api.post("/events", request).expect(201);
  }

  private String randomValue() {
    StringBuilder value = new StringBuilder(LARGE_EVENT_CHARS);
    while (value.length() < LARGE_EVENT_CHARS) {
      value.append(Long.toString(run.random().nextLong(Long.MAX_VALUE), Character.MAX_RADIX));
    }
    return value.toString();
  }

  private void runRound(HostileClients clients, ServerTokens tokens, LatencyCanary canary)
      throws InterruptedException {
    PublishStats baseline = canary.measure(baselineTime.toNanos());
    PublishStats rateLimited =
        measureUnderAbuse(clients, tokens.limited(), HOSTILE_THINK_TIME, canary);
    PublishStats flooded = measureUnderAbuse(clients, tokens.user(), FLOOD_THINK_TIME, canary);
    canarySuccesses += rateLimited.successes() + flooded.successes();
    canaryFailures += rateLimited.failures() + flooded.failures();
    slowdowns.add(
        rateLimited.percentileMillis(99) / Math.max(0.001, baseline.percentileMillis(99)));
    Run.print(
        "canary publish latency: %s baseline; %s with rate-limited hostile clients; %s in a flood",
        formatLatency(baseline), formatLatency(rateLimited), formatLatency(flooded));
  }

  private PublishStats measureUnderAbuse(
      HostileClients clients, String token, Duration thinkTime, LatencyCanary canary)
      throws InterruptedException {
    try (HostileClients.Session _ = clients.start(token, thinkTime)) {
      return canary.measure(hostileTime.toNanos() / 2);
    }
  }

  private static String formatLatency(PublishStats stats) {
    return String.format(
        Locale.ROOT,
        "p50 %.1f ms, p99 %.1f ms",
        stats.percentileMillis(50),
        stats.percentileMillis(99));
  }

  /** Verifies that the server reports ready, and that each partition actually accepts events. */
  private void verifyReadiness(Api api) throws IOException, InterruptedException {
    Api.Reply ready = RetryingRequests.get(api, "/health/ready");
    if (ready.status() != 200) {
      run.findings().add(Anomaly.NOT_RECOVERED, "not ready after hostile load: " + ready.body());
      return;
    }
    for (int partition = 0; partition < HOSTILE_PARTITIONS; partition++) {
      ObjectNode event = Api.object().put("topic", HOSTILE_TOPIC).put("partition", partition);
      Api.Reply reply = api.post("/events", event.put("value", 1));
      if (reply.status() != 201) {
        run.findings()
            .add(
                Anomaly.UNEXPECTED_RESPONSE,
                "the server reports ready, but a publish failed: " + reply);
      }
    }
  }

  /**
   * Measures the used heap with the workload paused and every journal freshly rolled. Otherwise the
   * result would include cached batches and a varying number of entries from the open journal
   * files.
   */
  private long measureHeap(SingleNodeHarness harness, Api api)
      throws IOException, InterruptedException {
    harness.workload().context().suspend();
    try {
      LockSupport.parkNanos(READ_CACHE_EXPIRY.toNanos());
      rollJournals(harness.server().dataDirectory(), api);
      return ServerMemory.measure(harness.server().pid()).heapBytes();
    } finally {
      harness.workload().context().resume();
    }
  }

  private void rollJournals(Path data, Api api) throws IOException, InterruptedException {
    Path broker = data.resolve(Workload.CLUSTER).resolve("broker-1");
    JournalFiles before = JournalFiles.of(broker);
    int batches = 0;
    // Each partition is in a different data group, and so has its own journal.
    for (int partition = 0; partition < HOSTILE_PARTITIONS; partition++) {
      while (JournalFiles.of(broker).rolledSince(before) <= partition
          && batches < MAX_FILL_BATCHES) {
        publishLarge(api, partition, FILL_BATCH_EVENTS);
        batches++;
      }
      publishLarge(api, partition, 1); // makes all replicas evict the previous file
    }
  }

  private void report(HostileClients clients) {
    clients
        .counts()
        .forEach((abuse, count) -> {
          Run.print("%,9d  %s", count, abuse);
          if (count == 0) {
            run.findings().add(Anomaly.INCOMPLETE_RUN, "hostile action never completed: " + abuse);
          }
        });
    Run.print("responses: %s", clients.responseCounts());
    List<Double> sorted = slowdowns.stream().sorted().toList();
    Run.print(
        "canary publishes: %,d succeeded, %,d failed; p99 with hostile clients was %.1f times"
            + " the baseline (median of %d rounds)",
        canarySuccesses, canaryFailures, sorted.get(sorted.size() / 2), sorted.size());
  }
}
