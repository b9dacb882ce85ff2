package io.ottla.torture;

import com.sun.management.UnixOperatingSystemMXBean;
import io.ottla.testkit.Api;
import io.ottla.testkit.ServerMemory;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.hostile.Neighbour;
import io.ottla.torture.hostile.Neighbour.Service;
import io.ottla.torture.hostile.SlowConnections;
import io.ottla.torture.hostile.SlowConnections.Kind;
import io.ottla.torture.run.AttackedServer;
import io.ottla.torture.run.HeapWatch;
import io.ottla.torture.run.Run;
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
 * An attack by thousands of connections that are idle, or that send or take a byte each second. A
 * neighbour must hardly notice them, and the server must forget them. One owner.
 */
public final class IdleAttack {
  private static final String TOPIC = "neighbour";

  /** Enough for all connections, with the buffers that each has. */
  private static final List<String> JVM_OPTIONS = List.of("-Xmx3g");

  private static final int MOST_IDLE = 10_000;
  private static final int EVENTS = 40;
  private static final int EVENT_LETTERS = 100_000;
  private static final double MOST_SLOWDOWN = 2;

  /** A difference that a single pause of the machine makes. */
  private static final double NOISE_MILLIS = 10;

  private static final Pattern CONNECTIONS =
      Pattern.compile("(?m)^ottla_http_connections ([0-9.E]+)$");

  private static final long KEPT_BYTES = 32 << 20;
  private static final Duration HEAL_WITHIN = Duration.ofSeconds(60);
  private static final long LOOK_NANOS = 500_000_000;

  private final Run run;
  private final Duration time;

  /**
   * @param time the time with the connections, and before that the same time without them
   */
  public IdleAttack(Run run, Duration time) {
    this.run = run;
    this.time = time;
  }

  /** Runs the attack to its end and adds every anomaly to the run's findings. */
  public void attack() throws IOException, InterruptedException {
    try (Workspace workspace = run.workspace()) {
      AttackedServer server =
          new AttackedServer(workspace.directory(), workspace.resolve("data"), JVM_OPTIONS);
      try {
        server.start();
        try (Api api = server.api()) {
          attack(server, api);
        }
      } finally {
        server.kill();
      }
    }
  }

  private void attack(AttackedServer server, Api api) throws IOException, InterruptedException {
    prepare(api);
    Neighbour neighbour = new Neighbour(api, TOPIC);
    neighbour.work(time.toNanos() / 2); // so that Java has compiled what it uses
    Service peace = neighbour.work(time.toNanos());
    long heapBytes = ServerMemory.measure(server.pid()).heapBytes();
    Map<Kind, Integer> counts =
        Map.of(Kind.IDLE, idle(), Kind.SENDS_SLOWLY, 1_000, Kind.READS_SLOWLY, 100);
    SlowConnections connections =
        SlowConnections.open(
            new InetSocketAddress(api.url().getHost(), api.url().getPort()), TOPIC, counts);
    Service crowded;
    long heldBytes;
    try (connections) {
      // Slow readers are closed early if others need the memory for answers.
      checkServed(api, counts.get(Kind.IDLE) + counts.get(Kind.SENDS_SLOWLY));
      crowded = neighbour.work(time.toNanos());
      heldBytes = ServerMemory.measure(server.pid()).heapBytes() - heapBytes;
    }
    Run.say("connections: %s; seen to be closed: %s", counts, connections.closed());
    Run.say("heap held for them: %.0f MB", heldBytes / 1e6);
    judge(peace, crowded);
    HeapWatch.expectFreed(
        run,
        () -> ServerMemory.measure(server.pid()).heapBytes(),
        heapBytes,
        KEPT_BYTES,
        "closed connections");
  }

  /** Checks that the server has accepted the connections. Others would wait outside of it. */
  private void checkServed(Api api, int wanted) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + HEAL_WITHIN.toNanos();
    int served = served(api);
    while (served < wanted && System.nanoTime() < deadline) {
      LockSupport.parkNanos(LOOK_NANOS);
      served = served(api);
    }
    Run.say("connections that the server has: %,d", served);
    if (served < wanted) {
      run.findings().add(Anomaly.NOT_DONE, served + " connections of " + wanted + " are served");
    }
  }

  private static int served(Api api) throws IOException, InterruptedException {
    Matcher connections = CONNECTIONS.matcher(api.text("/metrics"));
    return connections.find() ? (int) Double.parseDouble(connections.group(1)) : 0;
  }

  /** Returns how many idle connections both processes have descriptors for. */
  private static int idle() {
    long descriptors =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
            ? system.getMaxFileDescriptorCount()
            : Integer.MAX_VALUE;
    // The server keeps more than half of them for its files.
    return Math.clamp(descriptors / 3 - 1_500, 100, MOST_IDLE);
  }

  private static void prepare(Api api) throws IOException, InterruptedException {
    api.post("/cluster", Api.object().put("name", "c1")).expect(201);
    api.post("/topic", Api.object().put("name", TOPIC).put("partitions", 1)).expect(201);
    for (int sent = 0; sent < EVENTS; sent += 10) {
      ObjectNode request = Api.object().put("topic", TOPIC);
      ArrayNode events = request.putArray("events");
      for (int i = 0; i < 10; i++) {
        events.addObject().put("value", "x".repeat(EVENT_LETTERS));
      }
      api.post("/events", request).expect(201);
    }
  }

  private void judge(Service peace, Service crowded) {
    double before = peace.percentileMillis(99);
    double beside = crowded.percentileMillis(99);
    Run.say(
        "a neighbour's publishes: p50 %.1f ms, p99 %.1f ms in peace; p50 %.1f ms, p99 %.1f ms"
            + " beside them; %d refused",
        peace.percentileMillis(50),
        before,
        crowded.percentileMillis(50),
        beside,
        crowded.refused());
    if (crowded.refused() > 0) {
      run.findings()
          .add(Anomaly.UNEXPECTED_ANSWER, crowded.refused() + " publishes of a neighbour refused");
    }
    if (beside > before * MOST_SLOWDOWN + NOISE_MILLIS) {
      run.findings()
          .add(
              Anomaly.NOT_HEALED,
              "a neighbour's p99 grew from " + before + " to " + beside + " ms");
    }
  }
}
