package io.ottla.state.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.ModelChecker;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Model-checks the transaction protocol of decision 57: it is safe in every interleaving, and each
 * of its rules is necessary. A sent message may arrive at any later time, repeatedly or never.
 *
 * <p>One coordinator and one participant group suffice, because participants have only the
 * coordinator's decisions in common. {@code DataGroupTransactionsTest} injects faults into the real
 * implementation.
 */
class TransactionModelTest {
  enum BrokenRule {
    NONE,
    PARTS_REORDERED,
    NO_PART_DEDUPLICATION,
    WRITE_BEFORE_JOIN,
    NO_FENCING,
    OVERLAPPING_TRANSACTIONS,
    UNNUMBERED_END_MARKER
  }

  @Test
  void noTransactionIsLostDuplicatedPartiallyAppliedOrLeftOpen() {
    assertThat(counterexamples(BrokenRule.NONE)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void breakingAnyRuleYieldsCounterexample(BrokenRule brokenRule) {
    assertThat(counterexamples(brokenRule)).isNotEmpty();
  }

  private static List<String> counterexamples(BrokenRule brokenRule) {
    var results =
        List.of(
            ModelChecker.explore(new OutboxModel(brokenRule)),
            ModelChecker.explore(new FenceModel(brokenRule)));
    System.out.println(
        brokenRule + ", states: " + results.stream().map(ModelChecker.Result::states).toList());
    return results.stream().flatMap(result -> result.counterexample().stream()).toList();
  }

  private record NamedStep<S>(String name, S after) implements ModelChecker.Transition<S> {}

  /**
   * State of the outbox model. Parts up to {@code committed} are committed; those above {@code
   * acked} are still pending in the outbox.
   */
  private record OutboxState(
      int committed, int acked, Set<List<Integer>> sent, List<Integer> applied) {}

  /**
   * Checks that each part is applied exactly once and in order, before it is removed from the
   * outbox.
   */
  private record OutboxModel(BrokenRule brokenRule) implements ModelChecker.Model<OutboxState> {
    private static final int PARTS = 4;

    @Override
    public OutboxState initialState() {
      return new OutboxState(0, 0, Set.of(), List.of());
    }

    @Override
    public boolean violatesInvariant(OutboxState state) {
      return state.acked > state.applied.size()
          || !state.applied.equals(rangeClosed(1, state.applied.size()));
    }

    @Override
    public List<NamedStep<OutboxState>> transitions(OutboxState state) {
      List<NamedStep<OutboxState>> steps = new ArrayList<>();
      if (state.committed < PARTS) {
        steps.add(
            new NamedStep<>(
                "commit",
                new OutboxState(state.committed + 1, state.acked, state.sent, state.applied)));
      }
      for (int last : rangeClosed(state.acked + 1, state.committed)) {
        var parts =
            rangeClosed(brokenRule == BrokenRule.PARTS_REORDERED ? last : state.acked + 1, last);
        steps.add(
            new NamedStep<>(
                "send",
                new OutboxState(
                    state.committed, state.acked, plus(state.sent, parts), state.applied)));
      }
      int lastApplied =
          state.applied.isEmpty() || brokenRule == BrokenRule.NO_PART_DEDUPLICATION
              ? 0
              : state.applied.getLast();
      for (List<Integer> parts : state.sent) {
        var applied =
            Stream.concat(state.applied.stream(), parts.stream().filter(part -> part > lastApplied))
                .toList();
        int acked = Math.max(state.acked, parts.getLast());
        steps.add(
            new NamedStep<>(
                "apply", new OutboxState(state.committed, state.acked, state.sent, applied)));
        steps.add(
            new NamedStep<>(
                "apply and acknowledge",
                new OutboxState(state.committed, acked, state.sent, applied)));
      }
      return steps;
    }
  }

  /**
   * The coordinator's open transaction, and the end markers that it has yet to deliver to the
   * participant.
   */
  private record CoordinatorState(int number, boolean hasJoined, List<Integer> pendingMarkers) {}

  /**
   * State of the participant group.
   *
   * @param fence the last ended transaction; writes up to this number are rejected
   * @param open the open transaction, or 0 if there is none
   * @param atomicityViolated whether a write received the outcome of another transaction
   */
  private record ParticipantState(int fence, int open, boolean atomicityViolated) {}

  private record FenceState(
      CoordinatorState coordinator, Set<Integer> writes, ParticipantState participant) {}

  /**
   * Checks that each write is completed by the end marker of its own transaction. Markers go
   * through the outbox, so they arrive exactly once and in order.
   */
  private record FenceModel(BrokenRule brokenRule) implements ModelChecker.Model<FenceState> {
    private static final int TRANSACTIONS = 5;

    @Override
    public FenceState initialState() {
      return new FenceState(
          new CoordinatorState(1, false, List.of()), Set.of(), new ParticipantState(0, 0, false));
    }

    @Override
    public boolean violatesInvariant(FenceState state) {
      int open = state.participant.open;
      boolean isHanging =
          open != 0
              && open < state.coordinator.number
              && !state.coordinator.pendingMarkers.contains(open);
      return isHanging || state.participant.atomicityViolated;
    }

    @Override
    public List<NamedStep<FenceState>> transitions(FenceState state) {
      List<NamedStep<FenceState>> steps = new ArrayList<>();
      CoordinatorState coordinator = state.coordinator;
      if (coordinator.number <= TRANSACTIONS) {
        var joined = new CoordinatorState(coordinator.number, true, coordinator.pendingMarkers);
        var pendingMarkers =
            coordinator.hasJoined
                ? Stream.concat(coordinator.pendingMarkers.stream(), Stream.of(coordinator.number))
                    .toList()
                : coordinator.pendingMarkers;
        var ended = new CoordinatorState(coordinator.number + 1, false, pendingMarkers);
        steps.add(new NamedStep<>("join", new FenceState(joined, state.writes, state.participant)));
        steps.add(
            new NamedStep<>("decide", new FenceState(ended, state.writes, state.participant)));
        if (coordinator.hasJoined || brokenRule == BrokenRule.WRITE_BEFORE_JOIN) {
          steps.add(
              new NamedStep<>(
                  "send",
                  new FenceState(
                      coordinator, plus(state.writes, coordinator.number), state.participant)));
        }
      }
      for (int number : state.writes) {
        steps.add(
            new NamedStep<>(
                "write " + number,
                new FenceState(coordinator, state.writes, write(state.participant, number))));
      }
      if (!coordinator.pendingMarkers.isEmpty()) {
        var delivered =
            new CoordinatorState(
                coordinator.number,
                coordinator.hasJoined,
                coordinator.pendingMarkers.subList(1, coordinator.pendingMarkers.size()));
        steps.add(
            new NamedStep<>(
                "end",
                new FenceState(
                    delivered,
                    state.writes,
                    applyEndMarker(state.participant, coordinator.pendingMarkers.getFirst()))));
      }
      return steps;
    }

    private ParticipantState write(ParticipantState participant, int number) {
      if (number <= participant.fence && brokenRule != BrokenRule.NO_FENCING) {
        return participant;
      }
      if (participant.open == 0 || participant.open == number) {
        return new ParticipantState(participant.fence, number, false);
      }
      return brokenRule == BrokenRule.OVERLAPPING_TRANSACTIONS
          ? new ParticipantState(participant.fence, participant.open, true)
          : participant;
    }

    private ParticipantState applyEndMarker(ParticipantState participant, int number) {
      boolean closes =
          participant.open == number
              || (participant.open != 0 && brokenRule == BrokenRule.UNNUMBERED_END_MARKER);
      return new ParticipantState(
          number, closes ? 0 : participant.open, closes && participant.open != number);
    }
  }

  private static List<Integer> rangeClosed(int first, int last) {
    return IntStream.rangeClosed(first, last).boxed().toList();
  }

  private static <T> Set<T> plus(Set<T> set, T element) {
    Set<T> copy = new HashSet<>(set);
    copy.add(element);
    return copy;
  }
}
