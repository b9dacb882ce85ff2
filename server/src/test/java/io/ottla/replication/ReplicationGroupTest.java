package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.TestReplicationSettings;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicationGroupTest {
  @TempDir Path directory;

  @Test
  void everyReplicaAppliesEachEntryExactlyOnce() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 3, 1, TestReplicationSettings.create()).startAll()) {
      for (int i = 0; i < 200; i++) {
        cluster.submitUntilApplied(1, "entry-" + i);
      }
      cluster.awaitConvergence(1);
      for (int id = 1; id <= 3; id++) {
        assertThat(cluster.state(id, 1).payloads()).hasSize(200).startsWith("entry-0");
      }
    }
  }
}
