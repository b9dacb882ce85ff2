package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.ReplicationSettings;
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

/** The notes of a broker whose only replica has ten forced entries and a vote. */
class AckWatermarkWriterTest {
  @TempDir Path directory;

  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2, 3), 1);
  private final ClusterNetwork network = new ClusterNetwork(UUID.randomUUID(), List.of(spec));
  private final FakeDivision engine = new FakeDivision(network, spec, 1);

  /** Done once, directly after the file with the vote was read. */
  private final AtomicReference<Runnable> afterRead = new AtomicReference<>(() -> {});

  private GroupReplica replica;
  private Path votes;
  private AckWatermarks notes;
  private AckWatermarkWriter keeper;

  @BeforeEach
  void startsToKeepNotes() throws Exception {
    engine.append(10);
    engine.term = 4;
    replica =
        engine.replica(
            directory, FakeDivision.proxy((_, _) -> null, ReplicatedState.class), (_, _, _) -> {});
    Path journal = new ReplicaFiles(directory, spec).journal();
    votes = Files.createDirectories(journal).resolve(VoteFile.NAME);
    vote("");
    var disk =
        HookedDisk.after(
            (operation, path) -> {
              if (operation.equals("readAll") && path.equals(votes)) {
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
            ReplicationSettings.forTests(),
            true);
    notes = AckWatermarks.open(disk, directory, 1);
    keeper = new AckWatermarkWriter(config, notes, List.of(new HostedReplica(replica, null)));
  }

  @AfterEach
  void close() throws IOException {
    notes.close();
  }

  private void vote(String votedFor) {
    try {
      Files.writeString(votes, "term=4\nvotedFor=" + votedFor + "\n");
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private AckWatermark note() {
    return notes.of(spec.id()).orElseThrow();
  }

  @Test
  void aVoteThatIsGivenWhileTheOneBeforeIsNotedIsNotedNext() throws Exception {
    afterRead.set(
        () -> {
          vote("two");
          keeper.voted(spec);
        });

    keeper.now();
    keeper.now();

    VoteFile.Read present =
        VoteFile.read(HookedDisk.after((_, _) -> {}), votes.getParent()).orElseThrow();
    assertThat(note().voteSum()).hasValue(present.sum());
  }

  @Test
  void aNoteIsNeverTakenBackWhenTheJournalIsCut() throws Exception {
    keeper.now();
    engine.journal.tailMap(5L, true).clear();

    keeper.now();

    assertThat(note().end()).isEqualTo(TermIndex.valueOf(1, 9));
  }

  /** Nothing was noted of it before the start: perhaps it had more. */
  @Test
  void aReplicaInDoubtIsNotedOnceItHasAllThatALeaderHad() throws Exception {
    network.votes().judged(1, 1, TermIndex.valueOf(1, 9), true);
    keeper.now();
    assertThat(notes.of(spec.id())).isEmpty();

    replica.onLeaderContact(12);
    keeper.now();
    assertThat(notes.of(spec.id())).isEmpty();

    replica.notifyTermIndexUpdated(4, 12);
    keeper.now();
    assertThat(note().end()).isEqualTo(TermIndex.valueOf(1, 9));
    assertThat(network.votes().isUnsure(1, 1)).isFalse();
  }
}
