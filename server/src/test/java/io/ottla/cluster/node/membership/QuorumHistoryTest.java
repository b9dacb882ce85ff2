package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.node.placement.TopologyCommand.AddNode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class QuorumHistoryTest {
  /**
   * Grows a tree of views, in which every epoch may continue and any view may be the base of a
   * recovery. Each layout change adds a distinct node, so the nodes show what a view includes.
   */
  @Test
  void viewIsAdoptedExactlyIfItIncludesAllAppliedLayoutChanges() {
    for (int seed = 1; seed <= 100; seed++) {
      List<DeploymentView> views = randomViews(new Random(seed));

      for (DeploymentView current : views) {
        for (DeploymentView next : views) {
          if (next.appliedIndex() > current.appliedIndex()) {
            var undone = new HashSet<>(current.topology().joined().keySet());
            undone.removeAll(next.topology().joined().keySet());
            assertThat(current.history().canAdvanceTo(next.history()))
                .as("seed %s: %s to %s", seed, current.history(), next.history())
                .isEqualTo(undone.isEmpty());
          }
        }
      }
    }
  }

  private static List<DeploymentView> randomViews(Random random) {
    List<DeploymentView> views = new ArrayList<>(List.of(DeploymentView.EMPTY));
    List<DeploymentView> lastOfEpoch = new ArrayList<>(views);
    for (int step = 0; step < 20; step++) {
      if (random.nextInt(4) == 0) {
        lastOfEpoch.add(recover(views.get(random.nextInt(views.size())), lastOfEpoch.size()));
        views.add(lastOfEpoch.getLast());
      } else {
        int epoch = random.nextInt(lastOfEpoch.size());
        DeploymentView last = lastOfEpoch.get(epoch);
        long index = last.appliedIndex() + 1;
        AddNode addNode = new AddNode(4 + step, new UUID(0, step));
        DeploymentView changed =
            random.nextBoolean()
                ? last.withTokens("tokens " + step)
                : last.withTopology(last.topology().apply(addNode, index));
        views.add(changed.committedAfter(last, index));
        lastOfEpoch.set(epoch, views.getLast());
      }
    }
    return views;
  }

  private static DeploymentView recover(DeploymentView base, int epoch) {
    return new RecoveryPlan(base, List.of(1, 2), List.of(3), Optional.empty(), List.of())
        .firstView(epoch, UUID.randomUUID());
  }

  /** Their voters would use the same directories for different Raft logs. */
  @Test
  void independentRecoveriesWithTheSameNumberNeverMerge() {
    QuorumHistory first = recover(DeploymentView.EMPTY, 1).history();
    QuorumHistory second = recover(DeploymentView.EMPTY, 1).history();

    assertThat(first.canAdvanceTo(second)).isFalse();
  }
}
