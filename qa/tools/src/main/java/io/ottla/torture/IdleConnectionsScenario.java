package io.ottla.torture;

import com.sun.management.UnixOperatingSystemMXBean;
import io.ottla.driver.Api;
import io.ottla.driver.ServerMemory;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.hostile.LatencyCanary;
import io.ottla.torture.hostile.LatencyCanary.PublishStats;
import io.ottla.torture.hostile.SlowConnections;
import io.ottla.torture.hostile.SlowConnections.Kind;
import io.ottla.torture.run.HeapLeakCheck;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.ServerUnderTest;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Opens thousands of connections that are idle, or that send or read one byte per second. They must
 * barely affect the latency of a well-behaved canary client, and the server must free their memory
 * afterwards. Not thread-safe.
 *
 * <p>The run fails if the canary client's p99 exceeds twice the baseline plus 10 ms, or if any of
 * its requests is rejected.
 */
public final class IdleConnectionsScenario {
  private static final String TOPIC = "canary";

  /** Enough heap for the buffers of all connections. */
  private static final List<String> JVM_OPTIONS = List.of("-Xmx3g");

  private static final int MAX_IDLE = 10_000;
  private static final int EVENTS = 40;
  private static final int EVENT_CHARS = 100_000;
  private static final double MAX_SLOWDOWN = 2;

  /** Latency tolerance for a single stall of the machine. */
  private static final double NOISE_MILLIS = 10;

  private static final Pattern CONNECTIONS_METRIC =
      Pattern.compile("(?m)^ottla_http_connections ([0-9.E]+)$");

  private static final long MAX_HEAP_GROWTH_BYTES = 32 << 20;
  private static final Duration ACCEPT_TIMEOUT = Duration.ofSeconds(60);
  private static final long POLL_NANOS = 500_000_000;

  private final Run run;
  private final Duration duration;

  /**
   * Creates the scenario.
   *
   * @param duration length of the baseline measurement, and of the measurement with the connections
   *     open
   */
  public IdleConnectionsScenario(Run run, Duration duration) {
    this.run = run;
    this.duration = duration;
  }

  /** Runs the scenario to completion and adds any anomalies to the run's findings. */
  public void execute() throws IOException, InterruptedException {
    try (Workspace workspace = run.createWorkspace()) {
      ServerUnderTest server =
          new ServerUnderTest(workspace.directory(), workspace.resolve("data"), JVM_OPTIONS);
      try {
        server.start();
        try (Api api = server.api()) {
          execute(server, api);
        }
      } finally {
        server.kill();
      }
    }
  }

  private void execute(ServerUnderTest server, Api api) throws IOException, InterruptedException {
    prepare(api);
    LatencyCanary canary = new LatencyCanary(api, TOPIC);
    canary.measure(duration.toNanos() / 2); // JIT warm-up
    PublishStats baseline = canary.measure(duration.toNanos());
    long heapBytes = ServerMemory.measure(server.pid()).heapBytes();
    Map<Kind, Integer> counts =
        Map.of(Kind.IDLE, idleConnectionLimit(), Kind.SENDS_SLOWLY, 1_000, Kind.READS_SLOWLY, 100);
    SlowConnections connections =
        SlowConnections.open(
            new InetSocketAddress(api.url().getHost(), api.url().getPort()), TOPIC, counts);
    PublishStats underLoad;
    long heldBytes;
    try (connections) {
      // Slow readers are not counted: the server closes them early if it needs their response
      // memory.
      awaitAccepted(api, counts.get(Kind.IDLE) + counts.get(Kind.SENDS_SLOWLY));
      underLoad = canary.measure(duration.toNanos());
      heldBytes = ServerMemory.measure(server.pid()).heapBytes() - heapBytes;
    }
    Run.print("connections: %s; closed by the server: %s", counts, connections.closedCounts());
    Run.print("heap used by the connections: %.0f MB", heldBytes / 1e6);
    verifyLatency(baseline, underLoad);
    HeapLeakCheck.expectFreed(
        run,
        () -> ServerMemory.measure(server.pid()).heapBytes(),
        heapBytes,
        MAX_HEAP_GROWTH_BYTES,
        "closed connections");
  }

  /**
   * Verifies that the server has accepted the connections, rather than leaving them in the listen
   * backlog.
   */
  private void awaitAccepted(Api api, int expected) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + ACCEPT_TIMEOUT.toNanos();
    int accepted = connectionCount(api);
    while (accepted < expected && System.nanoTime() < deadline) {
      LockSupport.parkNanos(POLL_NANOS);
      accepted = connectionCount(api);
    }
    Run.print("connections open on the server: %,d", accepted);
    if (accepted < expected) {
      run.findings()
          .add(
              Anomaly.INCOMPLETE_RUN,
              "the server accepted only " + accepted + " of " + expected + " connections");
    }
  }

  private static int connectionCount(Api api) throws IOException, InterruptedException {
    Matcher matcher = CONNECTIONS_METRIC.matcher(api.text("/metrics"));
    return matcher.find() ? (int) Double.parseDouble(matcher.group(1)) : 0;
  }

  /**
   * Returns the number of idle connections that fit the file descriptor limit of both processes.
   */
  private static int idleConnectionLimit() {
    long descriptors =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
            ? system.getMaxFileDescriptorCount()
            : Integer.MAX_VALUE;
    // The server reserves more than half of its descriptors for files.
    return Math.clamp(descriptors / 3 - 1_500, 100, MAX_IDLE);
  }

  private static void prepare(Api api) throws IOException, InterruptedException {
    api.post("/cluster", Api.object().put("name", "c1")).expect(201);
    api.post("/topic", Api.object().put("name", TOPIC).put("partitions", 1)).expect(201);
    for (int sent = 0; sent < EVENTS; sent += 10) {
      ObjectNode request = Api.object().put("topic", TOPIC);
      ArrayNode events = request.putArray("events");
      for (int i = 0; i < 10; i++) {
        events.addObject().put("value", "x".repeat(EVENT_CHARS));
      }
      api.post("/events", request).expect(201);
    }
  }

  private void verifyLatency(PublishStats baseline, PublishStats underLoad) {
    double baselineP99 = baseline.percentileMillis(99);
    double loadedP99 = underLoad.percentileMillis(99);
    Run.print(
        "canary publish latency: p50 %.1f ms, p99 %.1f ms baseline; p50 %.1f ms, p99 %.1f ms"
            + " with the connections open; %d failed",
        baseline.percentileMillis(50),
        baselineP99,
        underLoad.percentileMillis(50),
        loadedP99,
        underLoad.failures());
    if (underLoad.failures() > 0) {
      run.findings()
          .add(Anomaly.UNEXPECTED_RESPONSE, underLoad.failures() + " canary publishes failed");
    }
    if (loadedP99 > baselineP99 * MAX_SLOWDOWN + NOISE_MILLIS) {
      run.findings()
          .add(
              Anomaly.NOT_RECOVERED,
              "canary p99 latency rose from " + baselineP99 + " to " + loadedP99 + " ms");
    }
  }
}
