package io.ottla.system.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.ServerProcess;
import io.ottla.system.History;
import io.ottla.system.TestServer;
import io.ottla.testkit.LoadPause;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import tools.jackson.databind.JsonNode;

/** Tests that a group of a thousand members becomes stable after a period of joins and leaves. */
@Isolated("starts a thousand members")
@Tag("soak")
class BigGroupIT {
  private static final int MEMBERS = 1_000;
  private static final int PARTITIONS = 200;
  private static final String TOPIC = "orders";
  private static final String GROUP = "g1";
  private static final Duration CHURN_DURATION = Duration.ofSeconds(8);

  /** Longer than the test, so that the group cannot become stable by expiring members. */
  private static final Duration SESSION_TIMEOUT = Duration.ofHours(1);

  private final long seed = Seeds.current();
  private final SplittableRandom random = new SplittableRandom(seed);
  private final GroupHistory history = new GroupHistory(SESSION_TIMEOUT.toNanos());
  private final Map<Long, GroupMember> members = new ConcurrentHashMap<>();
  private final Queue<String> errors = new ConcurrentLinkedQueue<>();
  private final AtomicLong lastChangeNanos = new AtomicLong();
  private final List<Thread> threads = new ArrayList<>();
  @AutoClose private ServerProcess server;
  @AutoClose private Api api;

  @TempDir private Path directory;

  @AfterEach
  void stopMembers() throws InterruptedException {
    for (Thread thread : threads) {
      thread.interrupt();
      thread.join();
    }
  }

  @Test
  void groupOfThousandMembersStabilizesAfterChurn() throws IOException, InterruptedException {
    server = new TestServer(directory).start();
    api = new Api(server.url());
    api.post("/cluster", Api.object().put("name", "c1")).expect(201);
    api.post("/topic", Api.object().put("name", TOPIC).put("partitions", PARTITIONS)).expect(201);

    for (int i = 0; i < MEMBERS; i++) {
      SplittableRandom memberRandom = random.split();
      threads.add(Thread.ofVirtual().start(() -> runMember(memberRandom)));
    }
    Awaitility.await()
        .pollInterval(Duration.ofMillis(20))
        .until(() -> members.size() == MEMBERS || !errors.isEmpty());
    assertThat(errors).as("unexpected responses, seed %d", seed).isEmpty();
    long churnEndNanos = lastChangeNanos.get();
    Awaitility.await().pollInterval(Duration.ofMillis(50)).until(this::isStable);
    Duration elapsed = Duration.ofNanos(System.nanoTime() - churnEndNanos);

    System.out.printf("seed %d: group of %d members stable after %s%n", seed, MEMBERS, elapsed);
    assertThat(errors).as("unexpected responses, seed %d", seed).isEmpty();
    assertThat(history.findViolations(new History())).as("seed %d", seed).isEmpty();
  }

  /**
   * Joins during the churn period, sometimes leaves and rejoins, and then polls until interrupted.
   */
  private void runMember(SplittableRandom memberRandom) {
    try {
      LoadPause.pause(Duration.ofMillis(memberRandom.nextInt((int) CHURN_DURATION.toMillis() / 2)));
      if (memberRandom.nextInt(3) == 0) {
        GroupMember temporary = join();
        temporary.poll(api, "wait_ms=" + memberRandom.nextInt(1_000));
        LoadPause.pause(
            Duration.ofMillis(memberRandom.nextInt((int) CHURN_DURATION.toMillis() / 2)));
        expectSuccess(temporary.leave(api), "leave");
        lastChangeNanos.accumulateAndGet(System.nanoTime(), Math::max);
      }
      GroupMember member = join();
      lastChangeNanos.accumulateAndGet(System.nanoTime(), Math::max);
      members.put(member.id(), member);
      while (!Thread.currentThread().isInterrupted()) {
        expectSuccess(member.poll(api, "wait_ms=" + (5_000 + memberRandom.nextInt(5_000))), "poll");
      }
    } catch (IOException e) {
      errors.add(e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private GroupMember join() throws IOException, InterruptedException {
    return GroupMember.join(
        api, new GroupMember.JoinRequest(TOPIC, GROUP, SESSION_TIMEOUT, false), history);
  }

  private void expectSuccess(Api.Reply reply, String request) {
    if (reply.status() / 100 != 2) {
      errors.add(request + ": " + reply);
    }
  }

  /**
   * Returns whether the group is stable and balanced: every partition is assigned, no revocation is
   * pending, and no member has more than one partition.
   */
  private boolean isStable() throws IOException, InterruptedException {
    JsonNode group = api.get("/group/" + GROUP).expect(200);
    Map<Integer, Long> owners = new TreeMap<>();
    for (JsonNode member : group.required("members")) {
      long id = member.required("consumer_id").asLong();
      JsonNode assignment = member.required("assignment");
      if (assignment.size() > 1 || member.path("revoking").size() > 0) {
        return false;
      }
      for (JsonNode row : assignment) {
        owners.put(row.required("partition").asInt(), id);
      }
    }
    return group.required("members").size() == MEMBERS
        && group.required("state").asString().equals("stable")
        && owners.size() == PARTITIONS;
  }
}
