package io.ottla.torture;

import io.ottla.driver.Api;
import io.ottla.testkit.TmpfsDisk;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.load.Workload;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import tools.jackson.databind.node.ObjectNode;

/**
 * Fills the small file system that holds the data directory, under load. Publishes must fail with
 * 507 while reads and deletions continue, and writes must resume automatically once space is freed.
 * Requires permission to mount. Not thread-safe.
 */
public final class DiskFullScenario {
  private static final long DISK_BYTES = 256 << 20;
  private static final int MAX_FREE_BYTES_WHEN_FULL = 1 << 20;
  private static final int MAX_ATTEMPTS = 20;
  private static final int EVENTS = 5_000;
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final Run run;
  private final int fillCount;
  private final Duration recoveryTimeout;

  /**
   * Creates the scenario.
   *
   * @param fillCount number of times to fill the disk
   * @param recoveryTimeout time within which reads and commits must succeed on a full disk, and
   *     publishes must succeed after space is freed
   */
  public DiskFullScenario(Run run, int fillCount, Duration recoveryTimeout) {
    this.run = run;
    this.fillCount = fillCount;
    this.recoveryTimeout = recoveryTimeout;
  }

  /**
   * Runs the scenario to completion and adds any anomalies to the run's findings.
   *
   * @return false if a tmpfs cannot be mounted on this machine
   */
  public boolean execute() throws IOException, InterruptedException {
    try (Workspace workspace = run.createWorkspace()) {
      Optional<TmpfsDisk> mounted = TmpfsDisk.mount(workspace.resolve("data"), DISK_BYTES);
      if (mounted.isEmpty()) {
        return false;
      }
      try (TmpfsDisk disk = mounted.get()) {
        execute(workspace, disk);
      }
    }
    return true;
  }

  private void execute(Workspace workspace, TmpfsDisk disk)
      throws IOException, InterruptedException {
    SingleNodeHarness harness =
        SingleNodeHarness.start(run, workspace, Workload.Size.normal(), List.of());
    try {
      Api api = harness.workload().context().api();
      for (int i = 0; i <= fillCount; i++) {
        api.post("/topic", Api.object().put("name", "spare-" + i)).expect(201);
      }
      for (int i = 0; i < fillCount; i++) {
        harness.workload().context().throttleAfter(harness.history().ackedCount() + EVENTS);
        harness.awaitAcked(harness.history().ackedCount() + EVENTS, TIMEOUT);
        fillAndVerify(harness, disk, i);
      }
      harness.awaitAcked(harness.history().ackedCount() + EVENTS, TIMEOUT);
      harness.verify();
      Run.print("disk full: %d times", fillCount);
      harness.report();
    } finally {
      harness.shutdown();
    }
  }

  /**
   * Waits until every broker has its ballast file, which reserves space for use on a full disk. A
   * broker recreates the file about a second after space becomes available.
   */
  private void awaitBallast(TmpfsDisk disk) throws InterruptedException {
    await(
        "every broker has its ballast file",
        TIMEOUT,
        () -> countBallastFiles(disk) + " ballast files",
        run.brokers() + " ");
  }

  private long countBallastFiles(TmpfsDisk disk) {
    Path cluster = disk.root().resolve(Workload.CLUSTER);
    return IntStream.rangeClosed(1, run.brokers())
        .filter(id -> Files.exists(cluster.resolve("broker-" + id + "/ballast")))
        .count();
  }

  /**
   * Fills the disk completely between two of the server's free-space checks. Retries if a check
   * intervenes: the filler then also consumes the released ballast, in which case the server
   * guarantees nothing.
   *
   * @return the number of bytes written
   */
  private long exhaustSpace(TmpfsDisk disk) throws IOException, InterruptedException {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      awaitBallast(disk);
      long bytes = disk.freeBytes();
      disk.fill(0);
      boolean isFull = disk.freeBytes() <= MAX_FREE_BYTES_WHEN_FULL;
      if (countBallastFiles(disk) == run.brokers()) {
        if (!isFull) {
          run.findings().add(Anomaly.UNEXPECTED_RESPONSE, "the disk was not full");
        }
        return bytes;
      }
      Run.print("the ballast was released while filling the disk; retrying");
      disk.deleteFiller();
    }
    throw new IOException("aborting: could not fill the disk before the ballast was released");
  }

  private void fillAndVerify(SingleNodeHarness harness, TmpfsDisk disk, int iteration)
      throws IOException, InterruptedException {
    ObjectNode commit = prepareCommit(harness.workload().context().api(), iteration);
    long bytes = exhaustSpace(disk);
    Api api = harness.workload().context().api();
    awaitStatus("a publish is rejected", TIMEOUT, () -> publish(api), 507);
    awaitStatus(
        "a partition can be read",
        recoveryTimeout,
        () -> api.get("/events?topic=orders&partition=0&offset=0&max_events=10"),
        200);
    awaitStatus(
        "an offset can be committed", recoveryTimeout, () -> api.post("/offset", commit), 200);
    awaitStatus(
        "a topic can be deleted", TIMEOUT, () -> api.delete("/topic/spare-" + iteration), 204, 404);
    disk.deleteFiller();
    long startedNanos = System.nanoTime();
    awaitStatus("events are acked again", recoveryTimeout, () -> publish(api), 201);
    Run.print(
        "filled with %d MiB; publishing resumed %.1f s after space was freed",
        bytes >> 20, (System.nanoTime() - startedNanos) / 1e9);
  }

  /** Joins a new consumer group and returns a commit request for the new member. */
  private static ObjectNode prepareCommit(Api api, int iteration)
      throws IOException, InterruptedException {
    ObjectNode join = Api.object().put("group", "full-" + iteration).put("from", "earliest");
    join.putArray("topics").add("orders");
    long consumerId = api.post("/consumer", join).expect(201).required("consumer_id").asLong();
    ObjectNode commit = Api.object().put("consumer_id", consumerId);
    commit
        .putArray("offsets")
        .add(Api.object().put("topic", "orders").put("partition", 0).put("offset", iteration));
    return commit;
  }

  /** Publishes to a topic that is neither verified nor deleted. */
  private Api.Reply publish(Api api) throws IOException, InterruptedException {
    var event = Api.object().put("topic", "spare-" + fillCount).put("value", "x");
    return api.post("/events", event.put("timeout_ms", 2_000));
  }

  private void awaitStatus(
      String description, Duration timeout, Callable<Api.Reply> request, int... statuses)
      throws InterruptedException {
    await(
        description,
        timeout,
        () -> sendAndDescribe(request),
        Arrays.stream(statuses).mapToObj(status -> status + " ").toArray(String[]::new));
  }

  /**
   * Polls until the probe's result starts with one of the prefixes. Records an anomaly on timeout.
   */
  private void await(
      String description, Duration timeout, Callable<String> probe, String... prefixes)
      throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      String observed = observe(probe);
      if (Arrays.stream(prefixes).anyMatch(observed::startsWith)) {
        return;
      }
      if (System.nanoTime() > deadline) {
        run.findings()
            .add(
                Anomaly.NOT_RECOVERED,
                "condition not met within "
                    + timeout
                    + ": "
                    + description
                    + "; last result: "
                    + observed);
        return;
      }
      LockSupport.parkNanos(50_000_000);
    }
  }

  private static String observe(Callable<String> probe) throws InterruptedException {
    try {
      return probe.call();
    } catch (InterruptedException | RuntimeException e) {
      throw e;
    } catch (Exception e) {
      // The request may succeed later.
      return e.toString();
    }
  }

  private static String sendAndDescribe(Callable<Api.Reply> request) throws Exception {
    Api.Reply reply = request.call();
    return reply.status() + " " + reply.body();
  }
}
