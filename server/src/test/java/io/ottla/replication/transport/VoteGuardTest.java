package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.journal.AckWatermark;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.ratis.server.protocol.TermIndex;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class VoteGuardTest {
  private static final GroupSpec SPEC = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2, 3), 1);

  private final VoteGuard guard = new VoteGuard();

  private static TermIndex at(long term, long index) {
    return TermIndex.valueOf(term, index);
  }

  private boolean admits(
      int candidate,
      int voter,
      TermIndex lastEntry,
      Supplier<Map<Integer, TermIndex>> fsyncedEnds) {
    try {
      guard.checkVote(SPEC, candidate, voter, lastEntry, fsyncedEnds);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private boolean admits(int candidate, int voter, TermIndex lastEntry) {
    return admits(candidate, voter, lastEntry, Map::of);
  }

  @Test
  void brokerOnStandbyNeitherVotesNorRequestsVotes() {
    guard.setStandby(Set.of(3));

    assertThat(admits(1, 3, at(2, 10))).isFalse();
    assertThat(admits(3, 1, at(2, 10))).isFalse();
    assertThat(admits(1, 2, at(2, 10))).isTrue();

    guard.setStandby(Set.of());
    assertThat(admits(1, 3, at(2, 10))).isTrue();
  }

  @Test
  void rejectsCandidateThatLagsRunningMember() {
    Map<Integer, TermIndex> ends = Map.of(1, at(2, 10), 2, at(2, 9), 3, at(1, 50));

    assertThat(admits(2, 3, at(2, 9), () -> ends)).isFalse();
    assertThat(admits(3, 2, at(1, 50), () -> ends)).isFalse();
    assertThat(admits(1, 3, at(2, 10), () -> ends)).isTrue();
  }

  @Test
  void rejectsCandidateThatLagsValidatedStartingMember() {
    guard.onReplicaValidated(1, 1, at(2, 10), false);

    assertThat(admits(2, 3, at(2, 9))).isFalse();
    assertThat(admits(2, 3, at(2, 10))).isTrue();
  }

  /**
   * Covers a race: the member starts too late to be among the queried running members, but is no
   * longer listed as starting afterwards.
   */
  @Test
  void considersMemberThatStartsWhileJournalEndsAreQueried() {
    guard.onReplicaValidated(1, 1, at(2, 10), false);

    boolean admitted =
        admits(
            2,
            3,
            at(2, 9),
            () -> {
              guard.onReplicaStarted(1, 1);
              return Map.of(2, at(2, 9), 3, at(2, 9));
            });

    assertThat(admitted).isFalse();
  }

  @Test
  void rejectsCandidateBelowCommittedWatermarkEvenIfNoMemberHasEntry() {
    AckWatermark watermark =
        new AckWatermark(at(2, 5), at(2, 8), 2, OptionalLong.empty(), Map.of(1, at(2, 8)));
    guard.publishWatermarks(3, List.of(SPEC), Map.of(SPEC.id(), watermark));

    assertThat(admits(2, 3, at(2, 7))).isFalse();
    assertThat(admits(2, 3, at(2, 8))).isTrue();
  }

  @Test
  void replicaWithoutWatermarkVotesOnlyWhileAllMembersArePresent() {
    guard.onReplicaValidated(1, 1, at(2, 5), true);
    guard.onReplicaValidated(2, 1, at(2, 5), false);
    assertThat(admits(2, 1, at(2, 5))).isFalse();
    assertThat(admits(1, 2, at(2, 5))).isFalse();

    guard.onReplicaLost(3, 1);
    assertThat(admits(2, 1, at(2, 5))).isTrue();

    guard.onBrokerStopped(3);
    assertThat(admits(2, 1, at(2, 5))).isFalse();
    guard.markVerified(1, 1);
    assertThat(admits(2, 1, at(2, 5))).isTrue();
  }

  @Test
  void rejectsVotesAfterClusterShutdown() {
    guard.shutDown();

    assertThat(admits(1, 2, at(9, 9))).isFalse();
  }

  @Test
  void voteWaitsUntilEveryStartingMemberIsValidatedOrHasFailed() {
    guard.onBrokersStarting(List.of(1, 2, 3));
    guard.onReplicaValidated(2, 1, at(2, 5), false);
    guard.onReplicaValidated(3, 1, at(2, 5), false);
    CompletableFuture<Boolean> pendingVote = new CompletableFuture<>();
    Thread voter = Thread.ofPlatform().start(() -> pendingVote.complete(admits(2, 3, at(2, 5))));
    Awaitility.await().until(() -> voter.getState() == Thread.State.TIMED_WAITING);

    guard.onReplicaValidated(1, 1, at(2, 6), false);

    assertThat(pendingVote).succeedsWithin(HangTimeout.DURATION).isEqualTo(false);
    guard.onBrokersStarting(List.of(1));
    guard.onBrokerStopped(1);
    guard.onStartupFinished(1);
    assertThat(admits(2, 3, at(2, 5))).isTrue();
  }

  @Test
  void rebuildResetsMembersWatermarkButKeepsTermAndCommitIndex() {
    guard.recordProgress(1, 2, at(5, 100), at(4, 90), 5);

    guard.onReplicaRebuilt(2, 1, at(4, 95));

    assertThat(guard.maxAckedEntry(1, 2)).isEqualTo(at(4, 95));
    assertThat(guard.highestTerm(1)).isEqualTo(5);
    assertThat(guard.completeWatermark(1, AckWatermark.EMPTY).committed()).isEqualTo(at(4, 90));
  }

  /**
   * Members are randomly validated, started, appended to and stopped, and some start in the middle
   * of a vote. A reference model tracks the journal end of each.
   */
  @Test
  void admitsCandidateIfAndOnlyIfNoPresentMemberIsAhead() {
    long seed = Seeds.current();
    Random random = new Random(seed);
    Map<Integer, TermIndex> validated = new HashMap<>();
    Map<Integer, TermIndex> running = new HashMap<>();
    long term = 1;
    for (int step = 0; step < 20_000; step++) {
      int member = 1 + random.nextInt(3);
      switch (random.nextInt(6)) {
        case 0 -> {
          if (!validated.containsKey(member) && !running.containsKey(member)) {
            validated.put(member, at(1 + random.nextLong(term), random.nextInt(100)));
            guard.onReplicaValidated(member, 1, validated.get(member), false);
          }
        }
        case 1 -> startReplica(member, validated, running);
        case 2 ->
            running.computeIfPresent(member, (_, end) -> at(end.getTerm(), end.getIndex() + 1));
        case 3 -> {
          if (random.nextInt(10) == 0) {
            term++;
            running.remove(member);
            validated.remove(member);
            guard.onBrokerStopped(member);
          }
        }
        default -> {
          Map<Integer, TermIndex> presentMembers = new HashMap<>(validated);
          presentMembers.putAll(running);
          TermIndex lastEntry = presentMembers.getOrDefault(member, at(1, random.nextInt(100)));
          boolean isUpToDate =
              presentMembers.values().stream().allMatch(end -> end.compareTo(lastEntry) <= 0);
          boolean startDuringVote = random.nextInt(4) == 0;

          boolean admitted =
              admits(
                  member,
                  member % 3 + 1,
                  lastEntry,
                  () -> {
                    Map<Integer, TermIndex> ends = Map.copyOf(running);
                    if (startDuringVote) {
                      new ArrayList<>(validated.keySet())
                          .forEach(id -> startReplica(id, validated, running));
                    }
                    return ends;
                  });

          assertThat(admitted)
              .as("seed=%d step=%d present=%s", seed, step, presentMembers)
              .isEqualTo(isUpToDate);
        }
      }
    }
  }

  private void startReplica(
      int member, Map<Integer, TermIndex> validated, Map<Integer, TermIndex> running) {
    if (validated.containsKey(member)) {
      running.put(member, validated.remove(member));
      guard.onReplicaStarted(member, 1);
    }
  }
}
