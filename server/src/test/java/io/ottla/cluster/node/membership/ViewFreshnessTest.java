package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.node.membership.ViewFreshness.Report;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ViewFreshnessTest {
  private static final Report FOLLOWER = new Report(7, false);
  private static final Report CONTROLLER = new Report(7, true);

  private long nowNanos;
  private final ViewFreshness freshness = new ViewFreshness(() -> nowNanos);

  private static boolean confirms(int nodeCount, long localIndex, List<Report> reports) {
    ViewFreshness node = new ViewFreshness(() -> 0);
    node.update(reports, 0, nodeCount, localIndex, localIndex);
    return node.staleReason().isEmpty();
  }

  @Test
  void viewIsNotTrustedAfterStartupUntilItIsConfirmed() {
    assertThat(freshness.isConfirmedWithin(Duration.ofDays(1))).isFalse();
  }

  @Test
  void controllerOrHalfOfTheNodesConfirmView() {
    assertThat(confirms(4, 7, List.of(FOLLOWER, FOLLOWER))).isTrue();
    assertThat(confirms(5, 7, List.of(FOLLOWER, FOLLOWER))).isFalse();
    assertThat(confirms(9, 7, List.of(FOLLOWER, CONTROLLER))).isTrue();
  }

  @Test
  void nodeWithoutPeersConfirmsNothingEvenIfItWasController() {
    assertThat(confirms(3, 7, List.of(CONTROLLER))).isFalse();
    assertThat(confirms(2, 7, List.of(FOLLOWER))).isFalse();
    assertThat(confirms(1, 7, List.of(CONTROLLER))).isTrue();
  }

  @Test
  void slowStartupIsNotReadyButWarnsOnlyIfItLasts() {
    nowNanos += Duration.ofSeconds(10).toNanos();
    assertThat(freshness.staleReason()).isPresent();
    assertThat(freshness.warning()).isEmpty();

    nowNanos += Duration.ofSeconds(21).toNanos();
    assertThat(freshness.warning()).isPresent();
  }

  @Test
  void warnsAsSoonAsConfirmedViewIsStale() {
    freshness.update(List.of(FOLLOWER, CONTROLLER), nowNanos, 3, 7, 7);

    nowNanos += Duration.ofSeconds(6).toNanos();

    assertThat(freshness.warning()).isPresent();
  }

  @Test
  void confirmationExpires() {
    freshness.update(List.of(FOLLOWER, CONTROLLER), nowNanos, 3, 7, 7);

    nowNanos += Duration.ofSeconds(6).toNanos();
    freshness.update(List.of(FOLLOWER), nowNanos, 3, 7, 7);

    assertThat(freshness.isIsolated()).isTrue();
    assertThat(freshness.isConfirmedWithin(Duration.ofSeconds(30))).isTrue();
    assertThat(freshness.age()).hasSeconds(6);
  }

  @Test
  void nodeThatCannotPersistViewIsStaleButNotIsolated() {
    freshness.update(List.of(new Report(6, false), CONTROLLER), nowNanos, 3, 7, 6);

    assertThat(freshness.isIsolated()).isFalse();
    assertThat(freshness.staleReason().orElseThrow()).contains("not yet written");
  }

  @Test
  void confirmedViewIncludesEveryChangeThatMajorityHasPersisted() {
    int confirmations = 0;
    for (int seed = 0; seed < 5_000; seed++) {
      Random random = new Random(seed);
      int nodeCount = random.nextInt(3, 10);
      List<Long> indexes = random.longs(nodeCount, 0, 4).boxed().toList();
      long majorityIndex = indexes.stream().sorted().toList().get((nodeCount - 1) / 2);
      long committedIndex = Collections.max(indexes);
      List<Report> reports = new ArrayList<>(List.of(new Report(indexes.getFirst(), false)));
      for (long index : indexes.subList(1, random.nextInt(nodeCount) + 1)) {
        boolean isStarting = random.nextInt(5) == 0;
        boolean isController = index == committedIndex && random.nextBoolean();
        reports.add(isStarting ? new Report(-1, false) : new Report(index, isController));
      }

      if (confirms(nodeCount, indexes.getFirst(), reports)) {
        confirmations++;
        assertThat(indexes.getFirst()).as("seed %s", seed).isGreaterThanOrEqualTo(majorityIndex);
      }
    }
    assertThat(confirmations).isGreaterThan(500);
  }

  @Test
  void changeIsPropagatedExactlyIfTheNodesThatLackItCannotConfirmTheirView() {
    for (int nodeCount = 3; nodeCount <= Membership.MAX_NODES; nodeCount++) {
      List<Integer> ids = IntStream.rangeClosed(1, nodeCount).boxed().toList();
      for (int lagging = 0; lagging <= nodeCount; lagging++) {
        assertThat(ViewPropagation.isPropagated(ids.subList(0, lagging), List.of(ids)))
            .as("%s of %s", lagging, nodeCount)
            .isNotEqualTo(confirms(nodeCount, 7, Collections.nCopies(lagging, FOLLOWER)));
      }
    }
  }

  @Test
  void nodeThatJoinsDuringPartitionDoesNotCompletePropagation() {
    List<List<Integer>> memberLists = List.of(List.of(1, 2, 3, 4, 5), List.of(1, 2, 3, 4));

    assertThat(ViewPropagation.isPropagated(List.of(3, 4), memberLists)).isFalse();
    assertThat(ViewPropagation.isPropagated(List.of(4, 5), memberLists)).isTrue();
  }
}
