package io.ottla.service.admin.backup;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.result.ErrorCode;
import io.ottla.state.transaction.TransactionCommand;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CommitPauseTest {
  /** Like a split, a first transaction command leaves a group that may commit and is not paused. */
  @Test
  void groupThatWasNotPausedIsReportedAsNotReady(@TempDir Path directory) throws IOException {
    try (var server = TestDeployment.open(directory)) {
      server.createCluster("c1", 1);
      var cluster = server.deployment().onlineClusters().getFirst();
      var _ = TestDeployment.awaitLeaderReplica(cluster.dataGroup(1));
      try (var pause = new CommitPause(cluster)) {
        value(pause.begin());

        var _ = cluster.dataGroup(1).submit(new TransactionCommand.PauseCommits(0));

        assertThat(error(pause.openTransactions()).code()).isEqualTo(ErrorCode.NOT_READY);
      }
    }
  }
}
