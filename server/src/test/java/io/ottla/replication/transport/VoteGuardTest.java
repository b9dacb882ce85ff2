package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.journal.AckWatermark;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.ratis.server.protocol.TermIndex;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class VoteGuardTest {
  private static final GroupSpec SPEC = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2, 3), 1);

  private final VoteGuard votes = new VoteGuard();

  private static TermIndex at(long term, long index) {
    return TermIndex.valueOf(term, index);
  }

  private boolean admits(
      int candidate, int voter, TermIndex last, Supplier<Map<Integer, TermIndex>> forcedEnds) {
    try {
      votes.admit(SPEC, candidate, voter, last, forcedEnds);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private boolean admits(int candidate, int voter, TermIndex last) {
    return admits(candidate, voter, last, Map::of);
  }

  @Test
  void aCandidateWithLessThanAMemberThatTakesPartIsNotElected() {
    Map<Integer, TermIndex> ends = Map.of(1, at(2, 10), 2, at(2, 9), 3, at(1, 50));

    assertThat(admits(2, 3, at(2, 9), () -> ends)).isFalse();
    assertThat(admits(3, 2, at(1, 50), () -> ends)).isFalse();
    assertThat(admits(1, 3, at(2, 10), () -> ends)).isTrue();
  }

  @Test
  void aMemberThatIsJudgedAndAboutToTakePartCountsWithAllThatItHas() {
    votes.judged(1, 1, at(2, 10), false);

    assertThat(admits(2, 3, at(2, 9))).isFalse();
    assertThat(admits(2, 3, at(2, 10))).isTrue();
  }

  /** The members have been asked without it, and it is no longer one that is about to take part. */
  @Test
  void aMemberThatBeginsToTakePartWhileTheOthersAreAskedCounts() {
    votes.judged(1, 1, at(2, 10), false);

    boolean admitted =
        admits(
            2,
            3,
            at(2, 9),
            () -> {
              votes.hosted(1, 1);
              return Map.of(2, at(2, 9), 3, at(2, 9));
            });

    assertThat(admitted).isFalse();
  }

  @Test
  void aCandidateWithLessThanIsNotedAsCommittedIsNotElectedThoughNobodyIsHereWhoHasIt() {
    AckWatermark note =
        new AckWatermark(at(2, 5), at(2, 8), 2, OptionalLong.empty(), Map.of(1, at(2, 8)));
    votes.publish(3, List.of(SPEC), Map.of(SPEC.id(), note));

    assertThat(admits(2, 3, at(2, 7))).isFalse();
    assertThat(admits(2, 3, at(2, 8))).isTrue();
  }

  @Test
  void aReplicaOfWhichNothingIsNotedVotesOnlyWhileAllMembersAreHere() {
    votes.judged(1, 1, at(2, 5), true);
    votes.judged(2, 1, at(2, 5), false);
    assertThat(admits(2, 1, at(2, 5))).isFalse();
    assertThat(admits(1, 2, at(2, 5))).isFalse();

    votes.lost(3, 1);
    assertThat(admits(2, 1, at(2, 5))).isTrue();

    votes.left(3);
    assertThat(admits(2, 1, at(2, 5))).isFalse();
    votes.sure(1, 1);
    assertThat(admits(2, 1, at(2, 5))).isTrue();
  }

  @Test
  void nobodyIsElectedOnceTheClusterEnds() {
    votes.end();

    assertThat(admits(1, 2, at(9, 9))).isFalse();
  }

  @Test
  void aVoteWaitsUntilEachStartingMemberIsJudgedOrHasFailed() {
    votes.expect(List.of(1, 2, 3));
    votes.judged(2, 1, at(2, 5), false);
    votes.judged(3, 1, at(2, 5), false);
    CompletableFuture<Boolean> early = new CompletableFuture<>();
    Thread voter = Thread.ofPlatform().start(() -> early.complete(admits(2, 3, at(2, 5))));
    Awaitility.await().until(() -> voter.getState() == Thread.State.TIMED_WAITING);

    votes.judged(1, 1, at(2, 6), false);

    assertThat(early).succeedsWithin(Duration.ofSeconds(20)).isEqualTo(false);
    votes.expect(List.of(1));
    votes.left(1);
    votes.startEnded(1);
    assertThat(admits(2, 3, at(2, 5))).isTrue();
  }

  @Test
  void whatAReplicaHadBeforeItWasRebuiltIsNotHeldAgainstIt() {
    votes.learn(1, 2, at(5, 100), at(4, 90), 5);

    votes.rebuilt(2, 1, at(4, 95));

    assertThat(votes.mayHaveAcked(1, 2)).isEqualTo(at(4, 95));
    assertThat(votes.newestTerm(1)).isEqualTo(5);
    assertThat(votes.complete(1, AckWatermark.NOTHING).committed()).isEqualTo(at(4, 90));
  }

  /**
   * Members come, are judged, take part, grow and go, also while a vote asks them. The model knows
   * what each of them has.
   */
  @Test
  void nobodyIsElectedWithLessThanAMemberThatIsHereAndWhoHasMostAlwaysMayBe() {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    Random random = new Random(seed);
    Map<Integer, TermIndex> judged = new HashMap<>();
    Map<Integer, TermIndex> hosted = new HashMap<>();
    long term = 1;
    for (int step = 0; step < 20_000; step++) {
      int member = 1 + random.nextInt(3);
      switch (random.nextInt(6)) {
        case 0 -> {
          if (!judged.containsKey(member) && !hosted.containsKey(member)) {
            judged.put(member, at(1 + random.nextLong(term), random.nextInt(100)));
            votes.judged(member, 1, judged.get(member), false);
          }
        }
        case 1 -> host(member, judged, hosted);
        case 2 ->
            hosted.computeIfPresent(member, (_, end) -> at(end.getTerm(), end.getIndex() + 1));
        case 3 -> {
          if (random.nextInt(10) == 0) {
            term++;
            hosted.remove(member);
            judged.remove(member);
            votes.left(member);
          }
        }
        default -> {
          Map<Integer, TermIndex> here = new HashMap<>(judged);
          here.putAll(hosted);
          TermIndex last = here.getOrDefault(member, at(1, random.nextInt(100)));
          boolean hasMost = here.values().stream().allMatch(end -> end.compareTo(last) <= 0);
          boolean meanwhile = random.nextInt(4) == 0;

          boolean admitted =
              admits(
                  member,
                  member % 3 + 1,
                  last,
                  () -> {
                    Map<Integer, TermIndex> ends = Map.copyOf(hosted);
                    if (meanwhile) {
                      new ArrayList<>(judged.keySet()).forEach(id -> host(id, judged, hosted));
                    }
                    return ends;
                  });

          assertThat(admitted).as("seed=%d step=%d here=%s", seed, step, here).isEqualTo(hasMost);
        }
      }
    }
  }

  private void host(int member, Map<Integer, TermIndex> judged, Map<Integer, TermIndex> hosted) {
    if (judged.containsKey(member)) {
      hosted.put(member, judged.remove(member));
      votes.hosted(member, 1);
    }
  }
}
