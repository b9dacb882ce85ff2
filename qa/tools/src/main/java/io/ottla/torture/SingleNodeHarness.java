package io.ottla.torture;

import io.ottla.driver.Api;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.History;
import io.ottla.torture.history.ReplicaFiles;
import io.ottla.torture.load.Workload;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.ServerUnderTest;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs a single-node server under a mixed workload and verifies its data at the end. Used by most
 * fault scenarios. Confined to the fault injection thread.
 */
public final class SingleNodeHarness {
  private static final Map<String, Integer> TOPICS = Map.of("orders", 3, "visits", 2);
  private static final int SEGMENT_BYTES = 1 << 20;
  private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(60);

  private final Run run;
  private final ServerUnderTest server;
  private final History history;
  private final Workload workload;
  private final List<Duration> startupTimes = new ArrayList<>();

  private SingleNodeHarness(Run run, ServerUnderTest server, History history, Workload workload) {
    this.run = run;
    this.server = server;
    this.history = history;
    this.workload = workload;
  }

  /** Starts a server on an empty directory, creates topics and starts the clients. */
  static SingleNodeHarness start(
      Run run, Workspace workspace, Workload.Size size, List<String> jvmOptions)
      throws IOException, InterruptedException {
    return start(
        run,
        new ServerUnderTest(workspace.directory(), workspace.resolve("data"), jvmOptions),
        size);
  }

  /** Starts a server that has no data yet, creates topics and starts the clients. */
  static SingleNodeHarness start(Run run, ServerUnderTest server, Workload.Size size)
      throws IOException, InterruptedException {
    History history = new History(run.seed(), run.findings());
    Workload workload = new Workload(history, TOPICS, size, run.random().split());
    SingleNodeHarness harness = new SingleNodeHarness(run, server, history, workload);
    try {
      server.start();
      workload.context().setServerUrl(server.url());
      workload.create(run.brokers(), Api.object().put("segment_bytes", SEGMENT_BYTES));
    } catch (IOException | InterruptedException | RuntimeException e) {
      server.kill();
      throw e;
    }
    workload.start();
    return harness;
  }

  ServerUnderTest server() {
    return server;
  }

  History history() {
    return history;
  }

  Workload workload() {
    return workload;
  }

  List<Duration> startupTimes() {
    return startupTimes;
  }

  /** Kills the server. Records an anomaly if it had already exited. */
  void kill() throws InterruptedException {
    if (!server.kill()) {
      run.findings().add(Anomaly.NOT_RECOVERED, "the server exited before it was killed");
    }
  }

  /** Restarts the server and verifies that no committed offset was lost. */
  void restart() throws IOException, InterruptedException {
    startupTimes.add(server.start());
    workload.context().setServerUrl(server.url());
    workload.verifyCommits();
  }

  /**
   * Waits until the total number of acknowledged events reaches {@code events}.
   *
   * @return false on timeout
   */
  boolean awaitAcked(long events, Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (history.ackedCount() < events) {
      if (System.nanoTime() > deadline) {
        return false;
      }
      LockSupport.parkNanos(5_000_000);
    }
    return true;
  }

  /**
   * Stops the workload, waits for the replicas to catch up and verifies all events. Then stops the
   * server and compares the replica files.
   */
  public void verify() throws IOException, InterruptedException {
    workload.stop();
    List<String> topics = new ArrayList<>(workload.context().topics());
    topics.add("__consumer_offsets");
    server
        .awaitReplicas(topics, RECOVERY_TIMEOUT)
        .forEach(lagging -> run.findings().add(Anomaly.NOT_RECOVERED, lagging));
    workload.readAllAndVerify();
    if (!server.stop()) {
      run.findings().add(Anomaly.NOT_RECOVERED, "the server did not stop cleanly");
    }
    new ReplicaFiles(server.dataDirectory().resolve(Workload.CLUSTER), run.brokers(), TOPICS)
        .differences()
        .forEach(difference -> run.findings().add(Anomaly.DIVERGENCE, difference));
  }

  /** Prints the statistics of the run. */
  public void report() {
    workload.report();
    if (!startupTimes.isEmpty()) {
      List<Duration> sorted = startupTimes.stream().sorted().toList();
      Run.print(
          "time to ready after a restart: p50 %.1f s, max %.1f s",
          Run.seconds(sorted.get(sorted.size() / 2)), Run.seconds(sorted.getLast()));
    }
  }

  /** Stops the clients and kills the server if it is still running. */
  public void shutdown() throws InterruptedException {
    workload.context().stop();
    server.kill();
    workload.stop();
  }
}
