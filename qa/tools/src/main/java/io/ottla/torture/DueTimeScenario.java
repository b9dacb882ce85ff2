package io.ottla.torture;

import io.ottla.driver.Api;
import io.ottla.driver.BucketDirectories;
import io.ottla.torture.nodes.Machine;
import io.ottla.torture.nodes.NodeUnderTest;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Checks due times and leases under steps of a clock in both directions, a suspension and a
 * restore. Each round schedules jobs through every node before and after its fault, and takes them
 * all.
 *
 * <p>One node has the faults, and starts with a wrong clock. A single server cannot know the true
 * time, so its clock is corrected before jobs are published or taken. Among several nodes, it stays
 * wrong. Not thread-safe.
 */
public final class DueTimeScenario {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final Duration DELAY = Duration.ofSeconds(4);
  private static final Duration LEASE = Duration.ofSeconds(4);

  /** Longer than a run, and shorter than every error of the clock. */
  private static final Duration LONG_DELAY = Duration.ofHours(12);

  private static final Duration SUSPENSION = DueTimeChecker.MAX_LATENESS.multipliedBy(2);

  private final Run run;
  private final int nodeCount;
  private final DueTimeChecker checker;
  private final List<NodeUnderTest> nodes = new ArrayList<>();
  private final List<Api> apis = new ArrayList<>();
  private int jobCount;

  private interface Action {
    void run() throws IOException, InterruptedException;
  }

  /** Creates the scenario for a single server or for at least three nodes. */
  public DueTimeScenario(Run run, int nodeCount) {
    this.run = run;
    this.nodeCount = nodeCount;
    this.checker = new DueTimeChecker(run.findings());
  }

  /** Runs the scenario to completion and adds any anomalies to the run's findings. */
  public void execute() throws IOException, InterruptedException {
    try (Workspace workspace = run.createWorkspace()) {
      try {
        prepareNodes(workspace);
        NodeUnderTest faulty = nodes.get(run.random().nextInt(nodeCount));
        Duration error = Duration.ofDays(run.random().nextBoolean() ? 2 : -2);
        start(faulty, error);
        round("a correction", () -> {});
        round(
            "a step of " + error.negated().toDays() + " days", () -> step(faulty, error.negated()));
        round("a step of " + error.toDays() + " days", () -> step(faulty, error));
        faulty.shiftClock(Duration.ZERO);
        round("a suspension", () -> faulty.suspend(SUSPENSION));
        round("a restore", this::restore);
      } finally {
        apis.forEach(Api::close);
        for (NodeUnderTest node : nodes) {
          node.kill();
        }
      }
    }
  }

  private void prepareNodes(Workspace workspace) throws IOException {
    Path bucket = workspace.resolve("bucket");
    BucketDirectories.initialize(bucket);
    List<Machine> machines = Machine.onLoopback(nodeCount);
    for (int id = 1; id <= nodeCount; id++) {
      var node = new NodeUnderTest(id, machines, workspace.resolve("node-" + id), List.of());
      node.addArguments("--kafka-port=off", "--bucket=" + bucket);
      node.enableClockShifts();
      nodes.add(node);
      apis.add(new Api(node.url()));
    }
  }

  private void start(NodeUnderTest faulty, Duration error)
      throws IOException, InterruptedException {
    faulty.shiftClock(error);
    for (NodeUnderTest node : nodes) {
      node.launch();
    }
    awaitReady();
    create("/cluster", Api.object().put("name", "main").put("num_brokers", nodeCount));
    create("/topic", Api.object().put("name", "jobs").put("partitions", nodeCount));
    ObjectNode queue =
        Api.object()
            .put("name", "work")
            .put("lease_ms", LEASE.toMillis())
            .put("retry_backoff_ms", 0);
    queue.putArray("topics").add("jobs");
    create("/queue", queue);
    faulty.shiftClock(Duration.ZERO);
    Thread.sleep(POLL_INTERVAL); // The agent rereads the shift.
  }

  private void round(String fault, Action action) throws IOException, InterruptedException {
    awaitReady();
    abandonLease("the lease from before " + fault);
    scheduleJobs("before " + fault);
    action.run();
    awaitReady();
    checker.onAvailable(Instant.now());
    scheduleJobs("after " + fault);
    Instant horizon = Instant.now().plus(DELAY).plus(LEASE);
    for (int turn = 0; checker.expectsDeliveryBefore(horizon); turn++) {
      Api api = apis.get(turn % nodeCount);
      JsonNode taken = take(api);
      if (taken.path("events").isEmpty()) {
        Thread.sleep(POLL_INTERVAL);
      } else {
        retry(() ->
            api.post("/queue/work/ack", Api.object().set("accept", taken.get("lease")))
                .expect(200));
      }
    }
    Run.print("%s: %d deliveries checked so far", fault, checker.checkedCount());
  }

  /** An append makes a single server store a time from its wrong clock. */
  private void step(NodeUnderTest node, Duration error) throws IOException, InterruptedException {
    node.shiftClock(error);
    Thread.sleep(POLL_INTERVAL);
    if (nodeCount == 1) {
      publish(apis.getFirst(), Api.object().put("value", "unchecked"));
      node.shiftClock(Duration.ZERO);
      Thread.sleep(POLL_INTERVAL);
    }
  }

  private void restore() throws IOException, InterruptedException {
    Api api = apis.getFirst();
    retry(() -> api.post("/cluster/main/backup", Api.object()).expect(200));
    for (NodeUnderTest node : nodes) {
      node.kill();
      node.wipe();
    }
    for (NodeUnderTest node : nodes) {
      node.launch();
    }
    awaitReady();
    try (Api patient = new Api(api.url(), TIMEOUT)) {
      retry(() -> patient.restore("take_over=true", Api.object()).expect(201));
    }
  }

  /** Schedules jobs through each node, in the partition of each leader. */
  private void scheduleJobs(String when) throws IOException, InterruptedException {
    for (Api api : apis) {
      for (int partition = 0; partition < nodeCount; partition++) {
        for (Duration delay : List.of(DELAY, LONG_DELAY)) {
          String job = "job %d from %s".formatted(++jobCount, when);
          ObjectNode event =
              Api.object().put("id", "j" + jobCount).put("value", job).put("partition", partition);
          Instant dueAt = Instant.now().plus(delay);
          boolean isDelay = run.random().nextBoolean();
          publish(
              api,
              isDelay
                  ? event.put("delay_ms", delay.toMillis())
                  : event.put("due_at", dueAt.toString()));
          checker.expect(job, dueAt, isDelay ? Instant.now().plus(delay) : dueAt);
        }
      }
    }
  }

  /** Takes a job without acknowledging it, so that it is due again when its lease expires. */
  private void abandonLease(String job) throws IOException, InterruptedException {
    Api api = apis.getFirst();
    publish(api, Api.object().put("id", "j" + ++jobCount).put("value", job));
    Instant sentAt = Instant.now();
    retry(() -> {
      if (!take(api).findValuesAsString("value").contains(job)) {
        throw new IOException("no take has returned " + job);
      }
    });
    checker.expect(job, sentAt.plus(LEASE), Instant.now().plus(LEASE));
  }

  /** Takes jobs, and reports them to the checker. */
  private JsonNode take(Api api) throws IOException, InterruptedException {
    List<JsonNode> responses = new ArrayList<>();
    Instant sentAt = Instant.now();
    retry(() ->
        responses.add(
            api.post("/queue/work/take", Api.object().put("wait_ms", 0).put("max_events", 100))
                .expect(200)));
    JsonNode events = responses.getFirst().path("events");
    events.forEach(event -> checker.onDelivery(event.path("value").asString(), Instant.now()));
    if (events.isEmpty()) {
      checker.onEmptyTake(sentAt);
    }
    return responses.getFirst();
  }

  private static void publish(Api api, ObjectNode event) throws InterruptedException, IOException {
    retry(() -> expectSuccess(api.post("/events", event.put("topic", "jobs"))));
  }

  private void create(String path, JsonNode settings) throws IOException, InterruptedException {
    retry(() -> {
      Api.Reply reply = apis.getFirst().post(path, settings);
      if (reply.status() != 409) {
        expectSuccess(reply);
      }
    });
  }

  private static void expectSuccess(Api.Reply reply) throws IOException {
    reply.expect(reply.status() == 200 ? 200 : 201);
  }

  private void awaitReady() throws IOException, InterruptedException {
    for (Api api : apis) {
      retry(() -> api.get("/health/ready?scope=node").expect(200));
    }
  }

  /** Repeats a request that may fail while a node starts or a leader is elected. */
  private static void retry(Action request) throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (true) {
      try {
        request.run();
        return;
      } catch (IOException e) {
        if (System.nanoTime() - deadlineNanos > 0) {
          throw e;
        }
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }
}
