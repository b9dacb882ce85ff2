package io.ottla.torture;

import io.ottla.testkit.Api;
import io.ottla.testkit.ServerMemory;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.hostile.HostileClients;
import io.ottla.torture.hostile.Neighbour;
import io.ottla.torture.hostile.Neighbour.Service;
import io.ottla.torture.load.Workload;
import io.ottla.torture.run.AttackedServer;
import io.ottla.torture.run.HeapWatch;
import io.ottla.torture.run.Insistence;
import io.ottla.torture.run.JournalFiles;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.ServerTokens;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.net.InetSocketAddress;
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
 * An attack by clients that misuse the server in every known way, beside the usual load. Each round
 * begins with a time without them, for comparison. One owner.
 */
public final class ClientsAttack {
  private static final String HOSTILE = "hostile";
  private static final String NEIGHBOUR = "neighbour";
  private static final int HOSTILE_PARTITIONS = 3;
  private static final int LARGE_EVENTS = 200;
  private static final int LARGE_EVENT_LETTERS = 100_000;
  private static final long KEPT_BYTES = 32 << 20;

  /** Half a megabyte, which is a small part of a journal's file. */
  private static final int PIECE_EVENTS = 5;

  /** The most pieces for one look at the heap: more than fill a file of each journal. */
  private static final int MOST_PIECES = 100;

  /**
   * The attack is long enough for Java's second compiler, which {@code ./ottla serve} uses, too.
   * What is kept only while there is memory to spare, such as indexes of closed segments, is
   * released after some twenty seconds without use. It would be measured otherwise.
   */
  private static final List<String> JVM_OPTIONS =
      List.of("-XX:TieredStopAtLevel=4", "-XX:SoftRefLRUPolicyMSPerMB=50");

  /**
   * The pause of the usual clients between requests. It leaves processor time free, since nobody is
   * served quickly when all processors are busy.
   */
  private static final Duration REST = Duration.ofMillis(250);

  /**
   * The pause of the hostile clients while a neighbour's times are compared with those in peace.
   */
  private static final Duration HOSTILE_REST = Duration.ofMillis(500);

  /** The shorter pause with which the hostile clients then flood the server. */
  private static final Duration FLOOD_REST = Duration.ofMillis(20);

  /** The time after which the server no longer keeps batches for readers that may come back. */
  private static final Duration READERS_FORGOTTEN = Duration.ofSeconds(35);

  private final Run run;
  private final Duration calm;
  private final Duration attack;
  private final Duration time;
  private final List<Double> slowdowns = new ArrayList<>();
  private int neighbourServed;
  private int neighbourRefused;

  /**
   * @param calm the time in each round without hostile clients
   * @param attack the time in each round with hostile clients
   * @param time the time for all rounds. At least one is made, or two if there is time for three.
   */
  public ClientsAttack(Run run, Duration calm, Duration attack, Duration time) {
    this.run = run;
    this.calm = calm;
    this.attack = attack;
    this.time = time;
  }

  /** Runs the attack to its end and adds every anomaly to the run's findings. */
  public void attack() throws IOException, InterruptedException {
    try (Workspace workspace = run.workspace()) {
      ServerTokens tokens = ServerTokens.create(workspace.resolve("tokens.json"));
      AttackedServer server =
          new AttackedServer(
              workspace.directory(), workspace.resolve("data"), JVM_OPTIONS, Optional.of(tokens));
      LoadedServer loaded = LoadedServer.start(run, server, Workload.Size.normal());
      try {
        loaded.workload().site().rest(REST);
        attack(loaded, tokens);
        loaded.judge();
        loaded.report();
      } finally {
        loaded.end();
      }
    }
  }

  private void attack(LoadedServer loaded, ServerTokens tokens)
      throws IOException, InterruptedException {
    long endNanos = System.nanoTime() + time.toNanos();
    try (Api api = loaded.server().api()) {
      prepare(api);
      InetSocketAddress address = new InetSocketAddress(api.url().getHost(), api.url().getPort());
      HostileClients clients =
          new HostileClients(address, HOSTILE, run.findings(), run.random().split());
      Neighbour neighbour = new Neighbour(api, NEIGHBOUR);
      neighbour.work(calm.toNanos());
      // The first round warms the server up, if there is another one.
      int measured = time.compareTo(calm.plus(attack).multipliedBy(3)) < 0 ? 0 : 1;
      long heapBytes = 0;
      long longestNanos = 0;
      for (int i = 0; i <= measured || endNanos - System.nanoTime() > longestNanos; i++) {
        if (i == measured) {
          heapBytes = heapBytes(loaded, api);
        }
        long begunNanos = System.nanoTime();
        round(clients, tokens, neighbour);
        lookWhetherReadyIsTrue(api);
        longestNanos = Math.max(longestNanos, System.nanoTime() - begunNanos);
      }
      Optional<Integer> ended = loaded.server().awaitEnd(Duration.ZERO);
      if (ended.isPresent()) {
        run.findings().add(Anomaly.NOT_HEALED, "clients have ended the server: " + ended.get());
        return;
      }
      HeapWatch.expectFreed(
          run, () -> heapBytes(loaded, api), heapBytes, KEPT_BYTES, "clients long gone");
      report(clients);
    }
  }

  private void prepare(Api api) throws IOException, InterruptedException {
    ObjectNode topic = Api.object().put("cluster", Workload.CLUSTER).put("partitions", 1);
    api.post("/topic", topic.put("name", NEIGHBOUR)).expect(201);
    topic.put("partitions", HOSTILE_PARTITIONS);
    api.post("/topic", topic.put("name", HOSTILE)).expect(201);
    for (int sent = 0; sent < LARGE_EVENTS; sent += 20) {
      publishLarge(api, 0, 20);
    }
  }

  private void publishLarge(Api api, int partition, int count)
      throws IOException, InterruptedException {
    ObjectNode request = Api.object().put("topic", HOSTILE);
    ArrayNode events = request.putArray("events");
    for (int i = 0; i < count; i++) {
      events.addObject().put("partition", partition).put("value", letters());
    }
    api.post("/events", request).expect(201);
  }

  private String letters() {
    StringBuilder letters = new StringBuilder(LARGE_EVENT_LETTERS);
    while (letters.length() < LARGE_EVENT_LETTERS) {
      letters.append(Long.toString(run.random().nextLong(Long.MAX_VALUE), Character.MAX_RADIX));
    }
    return letters.toString();
  }

  private void round(HostileClients clients, ServerTokens tokens, Neighbour neighbour)
      throws InterruptedException {
    Service peace = neighbour.work(calm.toNanos());
    Service attacked = beside(clients, tokens.limited(), HOSTILE_REST, neighbour);
    Service flooded = beside(clients, tokens.user(), FLOOD_REST, neighbour);
    neighbourServed += attacked.served() + flooded.served();
    neighbourRefused += attacked.refused() + flooded.refused();
    slowdowns.add(attacked.percentileMillis(99) / Math.max(0.001, peace.percentileMillis(99)));
    Run.say(
        "a neighbour's publishes: %s in peace; %s under attack; %s in a flood",
        times(peace), times(attacked), times(flooded));
  }

  private Service beside(HostileClients clients, String token, Duration rest, Neighbour neighbour)
      throws InterruptedException {
    try (HostileClients.Attack _ = clients.begin(token, rest)) {
      return neighbour.work(attack.toNanos() / 2);
    }
  }

  private static String times(Service service) {
    return String.format(
        Locale.ROOT,
        "p50 %.1f ms, p99 %.1f ms",
        service.percentileMillis(50),
        service.percentileMillis(99));
  }

  /** Checks that a server that reports itself ready accepts events in each partition. */
  private void lookWhetherReadyIsTrue(Api api) throws IOException, InterruptedException {
    Api.Reply ready = Insistence.get(api, "/health/ready");
    if (ready.status() != 200) {
      run.findings().add(Anomaly.NOT_HEALED, "not ready after an attack: " + ready.body());
      return;
    }
    for (int partition = 0; partition < HOSTILE_PARTITIONS; partition++) {
      ObjectNode event = Api.object().put("topic", HOSTILE).put("partition", partition);
      Api.Reply reply = api.post("/events", event.put("value", 1));
      if (reply.status() != 201) {
        run.findings().add(Anomaly.UNEXPECTED_ANSWER, "ready, but: " + reply);
      }
    }
  }

  /**
   * Returns the heap in use when the usual load has rested, and each journal has just begun a new
   * file. At any other moment, the heap would also hold batches for readers, and the entries of
   * files that are more or less full.
   */
  private long heapBytes(LoadedServer loaded, Api api) throws IOException, InterruptedException {
    loaded.workload().site().hold();
    try {
      LockSupport.parkNanos(READERS_FORGOTTEN.toNanos());
      beginJournalFiles(loaded.server().dataDirectory(), api);
      return ServerMemory.measure(loaded.server().pid()).heapBytes();
    } finally {
      loaded.workload().site().goOn();
    }
  }

  private void beginJournalFiles(Path data, Api api) throws IOException, InterruptedException {
    Path broker = data.resolve(Workload.CLUSTER).resolve("broker-1");
    JournalFiles before = JournalFiles.of(broker);
    int pieces = 0;
    // Each partition is in another group, which has a journal of its own.
    for (int partition = 0; partition < HOSTILE_PARTITIONS; partition++) {
      while (JournalFiles.of(broker).begunSince(before) <= partition && pieces < MOST_PIECES) {
        publishLarge(api, partition, PIECE_EVENTS);
        pieces++;
      }
      publishLarge(api, partition, 1); // all replicas forget the former file now
    }
  }

  private void report(HostileClients clients) {
    clients
        .counts()
        .forEach(
            (abuse, count) -> {
              Run.say("%,9d  %s", count, abuse);
              if (count == 0) {
                run.findings().add(Anomaly.NOT_DONE, "never done: " + abuse);
              }
            });
    Run.say("answers: %s", clients.answers());
    List<Double> sorted = slowdowns.stream().sorted().toList();
    Run.say(
        "a neighbour was served %,d times and refused %,d times; its p99 under attack was %.1f"
            + " times that in peace (median of %d rounds)",
        neighbourServed, neighbourRefused, sorted.get(sorted.size() / 2), sorted.size());
  }
}
