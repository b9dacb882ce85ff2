package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.node.membership.BrokenLinks.Observation;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what each of three nodes concludes. {@code 1>2} means that node 1 cannot call node 2. */
class BrokenLinksTest {
  private static final List<Integer> NODES = List.of(1, 2, 3);
  private static final long MIN_NANOS = BrokenLinks.MIN_DURATION.toNanos();

  @ParameterizedTest
  @CsvSource({
    "'', 0, 0, 0",
    "1>2 3>2, 1, 2, 1",
    "2>1 2>3, 1, 2, 1",
    "1>2, 1, 1, 0",
    "1>2 2>1, 1, 1, 0",
    // The peers of an isolated node cannot tell it from one that has stopped.
    "1>2 3>2 2>1 2>3, 0, 0, 0"
  })
  void linkCountsAtBothEndsIfEitherDirectionFails(String blocked, int one, int two, int three) {
    assertThat(NODES)
        .map(node -> update(BrokenLinks.NONE, observe(node, blocked), 0).count())
        .containsExactly(one, two, three);
  }

  @Test
  void lastingFaultIsDescribedWithItsDirection() {
    BrokenLinks caller = lasting(observe(1, "1>2"));
    BrokenLinks callee = lasting(observe(2, "1>2"));

    assertThat(caller.cannotCall(2)).isTrue();
    assertThat(caller.describe())
        .containsExactly("this node cannot connect to node 2, which is running");
    assertThat(callee.cannotCall(1)).isFalse();
    assertThat(callee.describe()).containsExactly("node 1 cannot connect to this node");
  }

  @Test
  void faultIsLastingOnlyIfItIsUninterrupted() {
    BrokenLinks links = update(BrokenLinks.NONE, observe(1, "1>2"), 0);
    links = update(links, observe(1, ""), 1);
    links = update(links, observe(1, "1>2"), 2);

    assertThat(update(links, observe(1, "1>2"), MIN_NANOS + 1).lasting()).isEmpty();
    assertThat(update(links, observe(1, "1>2"), MIN_NANOS + 2).lasting()).containsOnlyKeys(2);
  }

  @Test
  void removedNodeBreaksNoLinkAndFencedNodeHasNone() {
    var removed =
        new Observation(1, List.of(1, 3), Map.of(1, List.of(1, 3), 3, NODES), Set.of(2, 3));
    var fenced = new Observation(1, NODES, Map.of(), Set.of(2, 3));

    assertThat(lasting(removed).count()).isZero();
    assertThat(lasting(fenced).count()).isZero();
  }

  private static BrokenLinks lasting(Observation observed) {
    return update(update(BrokenLinks.NONE, observed, 0), observed, MIN_NANOS);
  }

  private static BrokenLinks update(BrokenLinks links, Observation observed, long nowNanos) {
    return links.update(observed, nowNanos, BrokenLinks.MIN_DURATION);
  }

  private static Observation observe(int self, String blocked) {
    BiPredicate<Integer, Integer> canCall = (from, to) -> !blocked.contains(from + ">" + to);
    Map<Integer, List<Integer>> reachableByNode =
        NODES.stream()
            .filter(node -> canCall.test(self, node))
            .collect(
                Collectors.toMap(
                    node -> node,
                    node -> NODES.stream().filter(to -> canCall.test(node, to)).toList()));
    Set<Integer> callers =
        NODES.stream().filter(node -> canCall.test(node, self)).collect(Collectors.toSet());
    return new Observation(self, NODES, reachableByNode, callers);
  }
}
