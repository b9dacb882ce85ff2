package io.ottla.system.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.ServerProcess;
import io.ottla.system.History;
import io.ottla.system.TestServer;
import io.ottla.system.Writers;
import io.ottla.system.groups.ChaosMember.Context;
import io.ottla.system.groups.GroupHistory.Outcome;
import io.ottla.system.groups.GroupHistory.Span;
import io.ottla.testkit.LoadPause;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests a consumer group whose members perform random operations while the server is killed and
 * restarted. Each round uses a new group and topic. {@code -Dottla.rounds} sets the number of
 * rounds, and {@code -Dottla.seed} reproduces the random choices of a run.
 */
@Tag("soak")
@Timeout(value = 12, unit = TimeUnit.HOURS)
class GroupChaosIT {
  private static final int ROUNDS = Integer.getInteger("ottla.rounds", 1);
  private static final int KILLS = 2;
  private static final Duration SESSION_TIMEOUT = Duration.ofMillis(1_500);
  private static final Writers.Rate WRITE_RATE = new Writers.Rate(2, Duration.ofMillis(10));

  private final long seed = Seeds.current();
  private final SplittableRandom random = new SplittableRandom(seed);
  private final AtomicLong counter = new AtomicLong();
  private final List<Thread> threads = new ArrayList<>();
  @AutoClose private ServerProcess process;
  private volatile ChaosMember.Server server;
  private TestServer fixture;

  @TempDir private Path directory;

  @AfterEach
  void tearDown() throws InterruptedException {
    stopMembers();
    if (server != null) {
      server.api().close();
    }
  }

  @Test
  void noEventOrCommitIsLostUnderRandomOperationsAndKills()
      throws IOException, InterruptedException {
    fixture = new TestServer(directory);
    startServer();
    server.api().post("/cluster", Api.object().put("name", "c1")).expect(201);

    for (int number = 0; number < ROUNDS; number++) {
      new Round("orders-" + number, "group-" + number).run();
    }
  }

  /** Starts or restarts the server and makes it visible to the members once it is ready. */
  private void startServer() throws IOException, InterruptedException {
    process = fixture.start();
    Api api = new Api(process.url());
    TestServer.awaitReady(process, api);
    int incarnation = server == null ? 0 : server.incarnation() + 1;
    if (server != null) {
      server.api().close();
    }
    server = new ChaosMember.Server(incarnation, api);
  }

  private void stopMembers() throws InterruptedException {
    threads.forEach(Thread::interrupt);
    for (Thread thread : threads) {
      thread.join();
    }
    threads.clear();
  }

  /** One round of the test, with its own group and topic. */
  private final class Round {
    private final String topic;
    private final String group;
    private final History produced = new History();
    private final GroupHistory history = new GroupHistory(SESSION_TIMEOUT.toNanos());
    private Context context;

    private Round(String topic, String group) {
      this.topic = topic;
      this.group = group;
    }

    private void run() throws IOException, InterruptedException {
      server.api().post("/topic", Api.object().put("name", topic).put("partitions", 6)).expect(201);
      Map<Integer, Integer> leaders = coordinators();
      boolean autoCommit = random.nextBoolean();
      context =
          new Context(
              new GroupMember.JoinRequest(topic, group, SESSION_TIMEOUT, autoCommit),
              history,
              () -> server,
              !autoCommit);
      int memberCount = 3 + random.nextInt(4);
      for (int i = 0; i < memberCount; i++) {
        threads.add(Thread.ofVirtual().start(new ChaosMember(random.split(), context)));
      }
      for (int kill = 0; kill < KILLS; kill++) {
        produceFor(Duration.ofMillis(1_200 + random.nextInt(1_500)), true);
        long killedAt = System.nanoTime();
        startServer();
        awaitCoordinators(leaders);
        history.recordFailover(new Span(killedAt, System.nanoTime()));
      }
      produceFor(Duration.ofMillis(1_500), false);
      stopMembers();
      drain();
      verify(memberCount, autoCommit);
    }

    /**
     * Produces for the given duration, optionally kills the server, and waits for in-flight writes
     * to complete or fail.
     */
    private void produceFor(Duration duration, boolean kill) throws InterruptedException {
      Writers writers = Writers.start(server.api(), topic, produced, counter, WRITE_RATE);
      LoadPause.pause(duration);
      if (kill) {
        process.kill();
      }
      writers.stop();
    }

    /**
     * Consumes and commits the remaining events with a new member, which acquires all partitions
     * once the other members' sessions expire.
     */
    private void drain() throws IOException, InterruptedException {
      GroupMember finalMember = GroupMember.join(server.api(), context.joinRequest(), history);
      Map<Integer, Long> endOffsets = endOffsets();
      Awaitility.await()
          .pollInterval(Duration.ofMillis(5))
          .until(() -> {
            Api.Reply reply = finalMember.poll(server.api(), "max_events=5000&wait_ms=100");
            if (reply.status() == 200 && finalMember.commitCursor(server.api()).status() == 200) {
              return GroupMember.fetchCommittedOffsets(server.api(), group, topic, history)
                  .equals(endOffsets);
            }
            return false;
          });
    }

    private void verify(int memberCount, boolean autoCommit) {
      assertThat(history.findViolations(produced)).as("anomalies, seed %d", seed).isEmpty();
      assertThat(context.unexpectedResponses()).as("unexpected responses, seed %d", seed).isEmpty();
      assertThat(produced.ackedCount()).isPositive();
      System.out.printf(
          "seed %d: %s, %d members, auto_commit %b: %d acked, %d delivered, commits %d acked, %d"
              + " rejected, %d unknown%n",
          seed,
          group,
          memberCount,
          autoCommit,
          produced.ackedCount(),
          history.deliveredCount(),
          history.commitCount(Outcome.ACKED),
          history.commitCount(Outcome.FAILED),
          history.commitCount(Outcome.UNKNOWN));
    }

    private Map<Integer, Long> endOffsets() throws IOException, InterruptedException {
      return GroupMember.parseOffsets(
          describeTopic(topic).required("partition_details"), "end_offset");
    }
  }

  /**
   * Waits until leadership has returned to the preferred leaders after a restart. Until then,
   * coordinators can still change.
   */
  private void awaitCoordinators(Map<Integer, Integer> leaders) {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(20))
        .until(() -> coordinators().equals(leaders));
  }

  /** Returns the leader of each partition of {@code __consumer_offsets}. */
  private Map<Integer, Integer> coordinators() throws IOException, InterruptedException {
    Map<Integer, Integer> leaders = new TreeMap<>();
    for (JsonNode partition : describeTopic("__consumer_offsets").required("partition_details")) {
      leaders.put(partition.required("partition").asInt(), partition.path("leader").asInt(-1));
    }
    return leaders;
  }

  private JsonNode describeTopic(String name) throws IOException, InterruptedException {
    return server.api().get("/topic/" + name).expect(200);
  }
}
