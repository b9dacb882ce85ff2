package io.ottla.cluster.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.metadata.ClusterView;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PendingTopicsTest {
  private static final int LEVEL = 1;
  private static final ClusterView VIEW = ClusterView.empty();
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Set<UUID> DIFFERING = Set.of(new UUID(1, 1));

  private final PendingTopics pending = new PendingTopics(INTERVAL);

  @BeforeEach
  void runFirstPass() {
    assertThat(pending.beginPass(VIEW, 1, LEVEL, 0)).isEmpty();
    pending.completePass(DIFFERING);
  }

  @Test
  void topicIsSelectedUntilItMatches() {
    assertThat(pending.beginPass(VIEW, 1, LEVEL, 1)).contains(DIFFERING);
    pending.completePass(Set.of());

    assertThat(pending.beginPass(VIEW, 1, LEVEL, 2)).contains(Set.of());
  }

  @Test
  void allTopicsAreSelectedAfterAFailedPass() {
    assertThat(pending.beginPass(VIEW, 1, LEVEL, 1)).isPresent();

    assertThat(pending.beginPass(VIEW, 1, LEVEL, 2)).isEmpty();
  }

  @Test
  void allTopicsAreSelectedInANewTerm() {
    assertThat(pending.beginPass(VIEW, 2, LEVEL, 1)).isEmpty();
  }

  @Test
  void frequentPassesDoNotPostponeTheFullPass() {
    assertThat(pending.beginPass(VIEW, 1, LEVEL, INTERVAL.toNanos() - 1)).isPresent();
    pending.completePass(Set.of());

    assertThat(pending.beginPass(VIEW, 1, LEVEL, INTERVAL.toNanos())).isEmpty();
  }

  @Test
  void newFeatureLevelComparesAllTopics() {
    assertThat(pending.beginPass(VIEW, 1, LEVEL + 1, 1)).isEmpty();
  }
}
