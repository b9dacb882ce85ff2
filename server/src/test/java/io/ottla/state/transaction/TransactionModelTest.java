package io.ottla.state.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Explorer;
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
 * The rules of decision 57 hold in every order of steps, and each is needed. A message that was
 * sent may arrive at any later time, often or never. One home and one other group suffice, as
 * groups share only the home's decisions. {@code StoreTransactionsTest} attacks the real code.
 */
class TransactionModelTest {
  enum BrokenRule {
    NONE,
    A_PART_OVERTAKES,
    THE_KEPT_NUMBER_IS_FORGOTTEN,
    A_WRITE_PRECEDES_THE_JOIN,
    THERE_IS_NO_FENCE,
    THE_NEXT_TRANSACTION_DOES_NOT_WAIT,
    AN_END_HAS_NO_NUMBER
  }

  @Test
  void nothingIsLostDoubledTornOrLeftOpen() {
    assertThat(counterexamples(BrokenRule.NONE)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void eachRuleIsNeeded(BrokenRule flaw) {
    assertThat(counterexamples(flaw)).isNotEmpty();
  }

  private static List<String> counterexamples(BrokenRule flaw) {
    var found =
        List.of(Explorer.explore(new PromiseModel(flaw)), Explorer.explore(new FenceModel(flaw)));
    System.out.println(flaw + ", states: " + found.stream().map(Explorer.Found::states).toList());
    return found.stream().flatMap(one -> one.counterexample().stream()).toList();
  }

  private record NamedStep<S>(String name, S after) implements Explorer.Transition<S> {}

  /** The parts up to {@code decided} are promised, and those above {@code struck} are owed. */
  private record PromiseState(
      int decided, int struck, Set<List<Integer>> sent, List<Integer> applied) {}

  /** Each part is applied once and in order, before it is struck. */
  private record PromiseModel(BrokenRule flaw) implements Explorer.Model<PromiseState> {
    private static final int PARTS = 4;

    @Override
    public PromiseState start() {
      return new PromiseState(0, 0, Set.of(), List.of());
    }

    @Override
    public boolean isBroken(PromiseState now) {
      return now.struck > now.applied.size() || !now.applied.equals(numbers(1, now.applied.size()));
    }

    @Override
    public List<NamedStep<PromiseState>> steps(PromiseState now) {
      List<NamedStep<PromiseState>> steps = new ArrayList<>();
      if (now.decided < PARTS) {
        steps.add(
            new NamedStep<>(
                "promise", new PromiseState(now.decided + 1, now.struck, now.sent, now.applied)));
      }
      for (int last : numbers(now.struck + 1, now.decided)) {
        var parts = numbers(flaw == BrokenRule.A_PART_OVERTAKES ? last : now.struck + 1, last);
        steps.add(
            new NamedStep<>(
                "send",
                new PromiseState(now.decided, now.struck, plus(now.sent, parts), now.applied)));
      }
      int kept =
          now.applied.isEmpty() || flaw == BrokenRule.THE_KEPT_NUMBER_IS_FORGOTTEN
              ? 0
              : now.applied.getLast();
      for (List<Integer> parts : now.sent) {
        var applied =
            Stream.concat(now.applied.stream(), parts.stream().filter(part -> part > kept))
                .toList();
        int struck = Math.max(now.struck, parts.getLast());
        steps.add(
            new NamedStep<>("keep", new PromiseState(now.decided, now.struck, now.sent, applied)));
        steps.add(
            new NamedStep<>(
                "keep and strike", new PromiseState(now.decided, struck, now.sent, applied)));
      }
      return steps;
    }
  }

  /** The transaction that is open at the home, and the ends that the home owes to the group. */
  private record HomeState(int number, boolean hasJoined, List<Integer> owed) {}

  /**
   * The group's fence, its open transaction or 0, and whether a write got another one's outcome.
   */
  private record WrittenState(int fence, int open, boolean isTorn) {}

  private record FenceState(HomeState home, Set<Integer> writes, WrittenState group) {}

  /**
   * Each write gets the end of its own transaction. Ends are promises, so they come once and in
   * order.
   */
  private record FenceModel(BrokenRule flaw) implements Explorer.Model<FenceState> {
    private static final int TRANSACTIONS = 5;

    @Override
    public FenceState start() {
      return new FenceState(
          new HomeState(1, false, List.of()), Set.of(), new WrittenState(0, 0, false));
    }

    @Override
    public boolean isBroken(FenceState now) {
      int open = now.group.open;
      boolean hangs = open != 0 && open < now.home.number && !now.home.owed.contains(open);
      return hangs || now.group.isTorn;
    }

    @Override
    public List<NamedStep<FenceState>> steps(FenceState now) {
      List<NamedStep<FenceState>> steps = new ArrayList<>();
      HomeState home = now.home;
      if (home.number <= TRANSACTIONS) {
        var joined = new HomeState(home.number, true, home.owed);
        var owed =
            home.hasJoined
                ? Stream.concat(home.owed.stream(), Stream.of(home.number)).toList()
                : home.owed;
        var ended = new HomeState(home.number + 1, false, owed);
        steps.add(new NamedStep<>("join", new FenceState(joined, now.writes, now.group)));
        steps.add(new NamedStep<>("decide", new FenceState(ended, now.writes, now.group)));
        if (home.hasJoined || flaw == BrokenRule.A_WRITE_PRECEDES_THE_JOIN) {
          steps.add(
              new NamedStep<>(
                  "send", new FenceState(home, plus(now.writes, home.number), now.group)));
        }
      }
      for (int number : now.writes) {
        steps.add(
            new NamedStep<>(
                "write " + number, new FenceState(home, now.writes, write(now.group, number))));
      }
      if (!home.owed.isEmpty()) {
        var struck =
            new HomeState(home.number, home.hasJoined, home.owed.subList(1, home.owed.size()));
        steps.add(
            new NamedStep<>(
                "end", new FenceState(struck, now.writes, end(now.group, home.owed.getFirst()))));
      }
      return steps;
    }

    private WrittenState write(WrittenState group, int number) {
      if (number <= group.fence && flaw != BrokenRule.THERE_IS_NO_FENCE) {
        return group;
      }
      if (group.open == 0 || group.open == number) {
        return new WrittenState(group.fence, number, false);
      }
      return flaw == BrokenRule.THE_NEXT_TRANSACTION_DOES_NOT_WAIT
          ? new WrittenState(group.fence, group.open, true)
          : group;
    }

    private WrittenState end(WrittenState group, int number) {
      boolean closes =
          group.open == number || (group.open != 0 && flaw == BrokenRule.AN_END_HAS_NO_NUMBER);
      return new WrittenState(number, closes ? 0 : group.open, closes && group.open != number);
    }
  }

  private static List<Integer> numbers(int first, int last) {
    return IntStream.rangeClosed(first, last).boxed().toList();
  }

  private static <T> Set<T> plus(Set<T> some, T one) {
    Set<T> more = new HashSet<>(some);
    more.add(one);
    return more;
  }
}
