package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.replication.journal.AckWatermark;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.replication.journal.VoteFile;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.RaftBrokerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the ack watermarks of a broker whose only replica has ten fsynced entries and a vote file.
 */
class AckWatermarkWriterTest {
  @TempDir Path directory;

  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2, 3), 1);
  private final ClusterNetwork network = new ClusterNetwork(UUID.randomUUID(), List.of(spec));
  private final FakeDivision division = new FakeDivision(network, spec, 1);

  /** Hook that runs once, immediately after the vote file is read. */
  private final AtomicReference<Runnable> afterRead = new AtomicReference<>(() -> {});

  private GroupReplica replica;
  private Path voteFile;
  private AckWatermarks watermarks;
  private AckWatermarkWriter writer;

  @BeforeEach
  void setUp() throws Exception {
    division.append(10);
    division.term = 4;
    replica =
        division.createReplica(
            directory, FakeDivision.proxy((_, _) -> null, ReplicatedState.class), (_, _, _) -> {});
    Path journal = new ReplicaFiles(directory, spec).journal();
    voteFile = Files.createDirectories(journal).resolve(VoteFile.NAME);
    writeVote("");
    var disk =
        HookedDisk.after((operation, path) -> {
          if (operation.equals("readAll") && path.equals(voteFile)) {
            afterRead.getAndSet(() -> {}).run();
          }
        });
    RaftBrokerConfig config =
        new RaftBrokerConfig(
            1,
            directory,
            network,
            disk,
            InstantSource.system(),
            TestReplicationSettings.create(),
            true);
    watermarks = AckWatermarks.open(disk, directory, 1);
    writer = new AckWatermarkWriter(config, watermarks, List.of(new HostedReplica(replica, null)));
  }

  @AfterEach
  void close() throws IOException {
    watermarks.close();
  }

  private void writeVote(String votedFor) {
    try {
      Files.writeString(voteFile, "term=4\nvotedFor=" + votedFor + "\n");
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private AckWatermark watermark() {
    return watermarks.forGroup(spec.id()).orElseThrow();
  }

  @Test
  void voteCastDuringWriteIsRecordedByNextWrite() throws Exception {
    afterRead.set(() -> {
      writeVote("two");
      writer.onVote(spec);
    });

    writer.flush();
    writer.flush();

    VoteFile.Summary currentVote =
        VoteFile.read(HookedDisk.after((_, _) -> {}), voteFile.getParent()).orElseThrow();
    assertThat(watermark().voteChecksum()).hasValue(currentVote.checksum());
  }

  @Test
  void watermarkDoesNotRegressWhenJournalIsTruncated() throws Exception {
    writer.flush();
    division.journal.tailMap(5L, true).clear();

    writer.flush();

    assertThat(watermark().lastDurable()).isEqualTo(TermIndex.valueOf(1, 9));
  }

  /** The replica had no watermark at startup, so it may have lost acknowledged entries. */
  @Test
  void unverifiedReplicaGetsWatermarkOnlyAfterCatchingUpWithLeader() throws Exception {
    network.voteGuard().onReplicaValidated(1, 1, TermIndex.valueOf(1, 9), true);
    writer.flush();
    assertThat(watermarks.forGroup(spec.id())).isEmpty();

    replica.onLeaderContact(12);
    writer.flush();
    assertThat(watermarks.forGroup(spec.id())).isEmpty();

    replica.notifyTermIndexUpdated(4, 12);
    writer.flush();
    assertThat(watermark().lastDurable()).isEqualTo(TermIndex.valueOf(1, 9));
    assertThat(network.voteGuard().isUnverified(1, 1)).isFalse();
  }
}
