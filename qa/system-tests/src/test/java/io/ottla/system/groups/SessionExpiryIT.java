package io.ottla.system.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.system.History;
import io.ottla.system.SharedServer;
import io.ottla.system.Writers;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests rebalancing in a group of three members and six partitions when one member's session
 * expires and the member later returns.
 */
@Tag("merge")
class SessionExpiryIT {
  private static final String TOPIC = "handed-over";
  private static final String GROUP = "handing-over";
  private static final Duration SHORT_SESSION = Duration.ofSeconds(2);
  private static final Duration LONG_SESSION = Duration.ofHours(1);

  private static final String POLL_LIMITS = "max_events=20&wait_ms=100";

  private final GroupHistory history = new GroupHistory(SHORT_SESSION.toNanos());
  private final History produced = new History();
  private final AtomicLong counter = new AtomicLong();
  @RegisterExtension private static final SharedServer SERVER = new SharedServer();

  @AutoClose private Api api;

  @BeforeEach
  void start() throws IOException, InterruptedException {
    api = new Api(SERVER.url());
    api.post("/topic", Api.object().put("name", TOPIC).put("partitions", 6)).expect(201);
    produce(600);
  }

  @Test
  void expiredMemberLosesPartitionsAndGetsNewAssignmentOnReturn()
      throws IOException, InterruptedException {
    List<GroupMember> others = List.of(join(LONG_SESSION), join(LONG_SESSION));
    pollUntil(others, () -> isBalanced(others, List.of(3, 3)));
    for (GroupMember member : others) {
      assertThat(member.poll(api, POLL_LIMITS).status()).isEqualTo(200);
      assertThat(member.commitCursor(api).status()).isEqualTo(200);
    }
    // This session may expire between any two requests, so each step is a condition on a poll.
    GroupMember stalled = join(SHORT_SESSION);
    List<GroupMember> members = List.of(others.get(0), others.get(1), stalled);
    pollUntil(
        members, () -> isBalanced(members, List.of(2, 2, 2)) && !stalled.positions().isEmpty());
    Set<Integer> revoked = new TreeSet<>(stalled.assignment().assigned());
    Map<Integer, Long> uncommitted = new TreeMap<>(stalled.positions());
    Map<Integer, Long> committed = GroupMember.fetchCommittedOffsets(api, GROUP, TOPIC, history);
    assertThat(uncommitted).isNotEqualTo(committed);

    pollUntil(others, () -> isBalanced(others, List.of(3, 3)));

    assertLateCommitsAreRejected(stalled, uncommitted, revoked);
    produce(600);
    pollUntilDrained(others);

    pollUntil(
        members,
        () -> isBalanced(members, List.of(2, 2, 2)) && stalled.commitCursor(api).status() == 200);
    for (GroupMember member : others) {
      assertThat(member.commitCursor(api).status()).isEqualTo(200);
    }
    GroupMember.fetchCommittedOffsets(api, GROUP, TOPIC, history);
    assertThat(history.findViolations(produced)).isEmpty();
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

  /** Polls with every member until the condition holds. */
  private void pollUntil(List<GroupMember> members, Callable<Boolean> condition) {
    Awaitility.await()
        .until(() -> {
          for (GroupMember member : members) {
            assertThat(member.poll(api, "max_events=1").status()).isEqualTo(200);
          }
          return condition.call();
        });
  }

  /** Returns whether the assignments have the given sizes and no revocation is pending. */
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
        .pollInterval(Duration.ofMillis(10))
        .until(() -> {
          int before = history.deliveredCount();
          for (GroupMember member : members) {
            assertThat(member.poll(api, "max_events=1000").status()).isEqualTo(200);
            assertThat(member.commitPosition(api).status()).isEqualTo(200);
          }
          return history.deliveredCount() == before;
        });
  }

  private GroupMember join(Duration sessionTimeout) throws IOException, InterruptedException {
    return GroupMember.join(
        api, new GroupMember.JoinRequest(TOPIC, GROUP, sessionTimeout, false), history);
  }

  /** Publishes events with distinct keys, which distributes them over the partitions. */
  private void produce(int events) throws IOException, InterruptedException {
    Writers.produce(api, TOPIC, produced, counter, events);
  }
}
