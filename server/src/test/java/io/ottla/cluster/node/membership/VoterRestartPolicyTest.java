package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.node.membership.DeploymentGroup.LocalVoter;
import io.ottla.platform.disk.FsyncException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class VoterRestartPolicyTest {
  private static final LocalVoter VOTER = new LocalVoter(1, 0);

  private final IOException noSpace = new IOException("No space left on device");
  private boolean isDiskFull;
  private int nowSeconds;
  private final VoterRestartPolicy policy =
      new VoterRestartPolicy(() -> isDiskFull, () -> TimeUnit.SECONDS.toNanos(nowSeconds));

  @Test
  void voterOnFullDiskRestartsOnlyOnceSpaceIsFreed() {
    isDiskFull = true;
    assertThat(failingStartsUntil(600)).containsExactly(0);

    isDiskFull = false;
    assertThat(failingStartsUntil(602)).containsExactly(600, 601);
  }

  @Test
  void repeatedFailuresBackOffUpToThirtySeconds() {
    assertThat(failingStartsUntil(100)).containsExactly(0, 1, 3, 7, 15, 31, 61, 91);
  }

  @Test
  void failedFsyncPreventsRestartsButNotANewAssignment() {
    policy.onFailure(VOTER, "journal failed", new FsyncException(noSpace));
    policy.onFailure(VOTER, "startup failed", noSpace);

    assertThat(failingStartsUntil(600)).isEmpty();
    assertThat(policy.mayStart(new LocalVoter(1, 17))).isTrue();
  }

  /** Returns the times, in seconds, at which a voter that always fails is started. */
  private List<Integer> failingStartsUntil(int endSeconds) {
    List<Integer> starts = new ArrayList<>();
    for (; nowSeconds < endSeconds; nowSeconds++) {
      if (policy.mayStart(VOTER)) {
        starts.add(nowSeconds);
        policy.onFailure(VOTER, "journal failed", noSpace);
      }
    }
    return starts;
  }
}
