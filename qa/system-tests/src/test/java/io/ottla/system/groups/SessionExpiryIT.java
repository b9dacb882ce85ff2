package io.ottla.system.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.system.History;
import io.ottla.system.SharedServer;
import io.ottla.system.Writers;
import io.ottla.testkit.Api;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Tests rebalancing in a group of three members and six partitions when one member's session
 * expires and the member later returns.
 */
@Isolated("timing-sensitive")
class SessionExpiryIT {
  private static final String TOPIC = "handed-over";
  private static final String GROUP = "handing-over";
  private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(2);

  /**
   * The guaranteed time within which a member's partitions are reassigned after its session
   * expires.
   */
  private static final Duration MAX_REBALANCE_TIME = Duration.ofSeconds(2);

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String POLL_LIMITS = "max_events=20&wait_ms=100";

  private final GroupHistory history = new GroupHistory(SESSION_TIMEOUT.toNanos());
  private final History produced = new History();
  private final AtomicLong counter = new AtomicLong();
  @RegisterExtension private static final SharedServer SERVER = new SharedServer();

  @AutoClose private Api api;

  @BeforeEach
  void start() throws IOException, InterruptedException {
    api = new Api(SERVER.url(), Duration.ofSeconds(20));
    api.post("/topic", Api.object().put("name", TOPIC).put("partitions", 6)).expect(201);
    produce(600);
  }

  @Test
  void expiredMemberLosesPartitionsAndGetsNewAssignmentOnReturn()
      throws IOException, InterruptedException {
    List<GroupMember> members = List.of(join(), join(), join());
    awaitBalance(members, List.of(2, 2, 2));
    for (GroupMember member : members) {
      assertThat(member.poll(api, POLL_LIMITS).status()).isEqualTo(200);
      assertThat(member.commitCursor(api).status()).isEqualTo(200);
    }
    GroupMember stalled = members.get(2);
    Set<Integer> revoked = new TreeSet<>(stalled.assignment().assigned());
    assertThat(stalled.poll(api, POLL_LIMITS).status()).isEqualTo(200);
    long stalledAtNanos = System.nanoTime();
    Map<Integer, Long> uncommitted = new TreeMap<>(stalled.positions());
    Map<Integer, Long> committed = GroupMember.fetchCommittedOffsets(api, GROUP, TOPIC, history);
    assertThat(uncommitted).isNotEqualTo(committed);

    List<GroupMember> others = members.subList(0, 2);
    awaitBalance(others, List.of(3, 3));
    Duration elapsed = Duration.ofNanos(System.nanoTime() - stalledAtNanos);

    assertThat(elapsed).isLessThanOrEqualTo(SESSION_TIMEOUT.plus(MAX_REBALANCE_TIME));
    assertLateCommitsAreRejected(stalled, uncommitted, revoked);
    produce(600);
    pollUntilDrained(others);

    List<GroupMember> allMembers = new ArrayList<>(members);
    awaitBalance(allMembers, List.of(2, 2, 2));
    for (GroupMember member : allMembers) {
      assertThat(member.commitCursor(api).status()).isEqualTo(200);
    }
    GroupMember.fetchCommittedOffsets(api, GROUP, TOPIC, history);
    assertThat(history.findViolations(produced)).isEmpty();
    System.out.printf("rebalance took %s with a session timeout of %s%n", elapsed, SESSION_TIMEOUT);
  }

  /**
   * Asserts that commits by offsets, cursor and position are all rejected and leave the committed
   * offsets unchanged.
   */
  private void assertLateCommitsAreRejected(
      GroupMember stalled, Map<Integer, Long> offsets, Set<Integer> revoked)
      throws IOException, InterruptedException {
    Map<Integer, Long> before = GroupMember.fetchCommittedOffsets(api, GROUP, TOPIC, history);
    Map<Integer, Long> revokedOffsets = new TreeMap<>(offsets);
    revokedOffsets.keySet().retainAll(revoked);

    assertRejected(stalled.commitOffsets(api, revokedOffsets));
    assertRejected(stalled.commitCursor(api));
    assertRejected(stalled.commitPosition(api));

    assertThat(GroupMember.fetchCommittedOffsets(api, GROUP, TOPIC, history)).isEqualTo(before);
  }

  private static void assertRejected(Api.Reply reply) {
    assertThat(reply.status()).as(reply.body().toString()).isEqualTo(409);
    assertThat(reply.body().required("code").asString()).isEqualTo("not_assigned");
  }

  /**
   * Polls with every member until the assignments have the given sizes and no revocation is
   * pending.
   */
  private void awaitBalance(List<GroupMember> members, List<Integer> sizes) {
    Awaitility.await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(10))
        .until(
            () -> {
              for (GroupMember member : members) {
                assertThat(member.poll(api, "max_events=1").status()).isEqualTo(200);
              }
              return isBalanced(members, sizes);
            });
  }

  private static boolean isBalanced(List<GroupMember> members, List<Integer> sizes) {
    Set<Integer> assigned = new TreeSet<>();
    members.forEach(member -> assigned.addAll(member.assignment().assigned()));
    return assigned.size() == 6
        && members.stream().allMatch(member -> member.assignment().revoking().isEmpty())
        && members.stream()
            .map(member -> member.assignment().assigned().size())
            .toList()
            .equals(sizes);
  }

  private void pollUntilDrained(List<GroupMember> members) {
    Awaitility.await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(10))
        .until(
            () -> {
              int before = history.deliveredCount();
              for (GroupMember member : members) {
                assertThat(member.poll(api, "max_events=1000").status()).isEqualTo(200);
                assertThat(member.commitPosition(api).status()).isEqualTo(200);
              }
              return history.deliveredCount() == before;
            });
  }

  private GroupMember join() throws IOException, InterruptedException {
    return GroupMember.join(
        api, new GroupMember.JoinRequest(TOPIC, GROUP, SESSION_TIMEOUT, false), history);
  }

  /** Publishes events with distinct keys, which distributes them over the partitions. */
  private void produce(int events) throws IOException, InterruptedException {
    Writers.produce(api, TOPIC, produced, counter, events);
  }
}
