package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.api.TestReplicationSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the retention of checkpoints and journal entries. */
class CheckpointRetentionTest {
  @TempDir Path directory;

  /** Returns settings whose byte limits are too high to trigger a checkpoint in these tests. */
  private static ReplicationSettings settings(int maxRetainedEntries, Duration checkpointInterval) {
    ReplicationSettings defaults = TestReplicationSettings.create();
    return new ReplicationSettings(
        defaults.electionTimeoutMin(),
        defaults.electionTimeoutMax(),
        defaults.firstElectionTimeoutMin(),
        defaults.firstElectionTimeoutMax(),
        4 * 1024,
        1024,
        1L << 30,
        checkpointInterval,
        1L << 30,
        maxRetainedEntries,
        defaults.stallTimeout(),
        defaults.leaderBalanceInterval(),
        defaults.erasureDeadline());
  }

  private static void write(TestCluster cluster, String prefix, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      cluster.submitUntilApplied(1, prefix + "-" + i + "-" + "x".repeat(200));
    }
    cluster.awaitConvergence(1);
  }

  private static List<Path> checkpointFiles(TestCluster cluster, int id) throws IOException {
    Path brokerDirectory = cluster.brokerDirectory(id);
    return new SystemDisk()
        .list(new ReplicaFiles(brokerDirectory, cluster.network.spec(1)).checkpoints());
  }

  private static void corruptNewestCheckpoint(TestCluster cluster, int id) throws IOException {
    Path newest = checkpointFiles(cluster, id).getLast();
    byte[] bytes = Files.readAllBytes(newest);
    bytes[bytes.length / 2] ^= 0x10;
    Files.write(newest, bytes);
  }

  @Test
  @Tag("merge")
  void singleReplicaRecoversFromCorruptNewestCheckpoint() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 1, 1, settings(10_000, Duration.ofHours(1))).startAll()) {
      write(cluster, "first", 60);
      cluster.brokers.get(1).checkpoint(1);
      write(cluster, "second", 60);
      cluster.brokers.get(1).checkpoint(1);
      assertThat(checkpointFiles(cluster, 1)).hasSize(2);
      write(cluster, "third", 20);
      cluster.crash(1);
      corruptNewestCheckpoint(cluster, 1);

      cluster.start(1, true);

      write(cluster, "last", 1);
      assertThat(cluster.state(1, 1).payloads()).hasSize(141).doesNotHaveDuplicates();
      cluster.brokers.get(1).checkpoint(1);
      assertThat(checkpointFiles(cluster, 1))
          .extracting(path -> path.getFileName().toString())
          .hasSize(3)
          .contains("checkpoint.damaged");
    }
  }

  @Test
  @Tag("merge")
  void groupRecoversWhenNewestCheckpointIsCorruptOnAllReplicas() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 3, 1, settings(10_000, Duration.ofHours(1))).startAll()) {
      for (String prefix : List.of("first", "second")) {
        write(cluster, prefix, 40);
        for (RaftBroker broker : cluster.brokers.values()) {
          broker.checkpoint(1);
        }
      }
      write(cluster, "third", 10);
      cluster.crashAll();
      for (int id = 1; id <= 3; id++) {
        corruptNewestCheckpoint(cluster, id);
      }

      for (int id = 1; id <= 3; id++) {
        cluster.start(id, true);
      }

      write(cluster, "last", 1);
      assertThat(cluster.state(1, 1).payloads()).hasSize(91).doesNotHaveDuplicates();
    }
  }

  @Test
  @Tag("merge")
  void idleReplicaReplacesOlderCheckpointWithCopyOfNewest() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 1, 1, settings(10_000, Duration.ofMillis(300))).startAll()) {
      write(cluster, "first", 100);

      Awaitility.await()
          .untilAsserted(() ->
              assertThat(checkpointFiles(cluster, 1))
                  .extracting(path -> path.getFileName().toString().replaceFirst("^0+", ""))
                  .containsExactly("100.checkpoint", "100.copy.checkpoint"));
      cluster.crash(1);
      corruptNewestCheckpoint(cluster, 1);
      cluster.start(1, true);

      write(cluster, "last", 1);
      assertThat(cluster.state(1, 1).payloads()).hasSize(101);
    }
  }

  @Test
  @Tag("soak")
  void entriesRetainedForStoppedBrokerAreBounded() throws Exception {
    int maxRetainedEntries = 400;
    try (TestCluster cluster =
        new TestCluster(directory, 3, 1, settings(maxRetainedEntries, Duration.ofHours(1)))
            .startAll()) {
      write(cluster, "first", 20);
      cluster.stop(3);
      int entriesPerSegment = 100;
      for (int i = 0; i < 1_000; i++) {
        cluster.submitUntilApplied(1, "away-" + i);
      }

      Awaitility.await()
          .until(() ->
              1_020 - RebuildTest.journalStartIndex(cluster, 1)
                  <= maxRetainedEntries + entriesPerSegment);
      cluster.start(3, true);

      write(cluster, "back", 5);
      assertThat(cluster.state(3, 1).appliedCount()).isEqualTo(1_025);
    }
  }

  @Test
  @Tag("merge")
  void checkpointThatACrashLeftIncompleteIsDeleted() throws IOException {
    Path incomplete = Files.createFile(directory.resolve("00000000000000000007.checkpoint.tmp"));

    new CheckpointStore(new SystemDisk(), directory, new UUID(1, 2)).retainOnly(8, 9);

    assertThat(incomplete).doesNotExist();
  }

  @Test
  @Tag("merge")
  void checkpointWithNewerVersionIsNotTreatedAsCorrupt() throws Exception {
    UUID group = new UUID(1, 2);
    byte[] bytes = new Checkpoint(group, 1, 2, List.of(), ByteBuffer.allocate(8)).toBytes();
    ByteBuffer.wrap(bytes).putInt(4, 2);
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, 0, bytes.length - 4);
    ByteBuffer.wrap(bytes).putInt(bytes.length - 4, (int) checksum.getValue());

    assertThatThrownBy(() -> Checkpoint.parse(group, bytes))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("version 2");
  }
}
