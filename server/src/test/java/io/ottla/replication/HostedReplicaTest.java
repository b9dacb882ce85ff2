package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.ReplicaSource.Requirement;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests which replicas qualify as a rebuild source, and the minimum index that their checkpoint
 * must cover.
 */
class HostedReplicaTest {
  private static final Requirement KNOWN_JOURNAL_END =
      new Requirement(TermIndex.valueOf(2, 10), false);
  private static final Requirement MAY_HAVE_ACKED_MORE =
      new Requirement(TermIndex.valueOf(2, 10), true);

  @TempDir Path directory;

  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2, 3), 1);
  private final ClusterNetwork network = new ClusterNetwork(UUID.randomUUID(), List.of(spec));
  private final FakeDivision ratis = new FakeDivision(network, spec, 1);
  private HostedReplica source;

  @BeforeEach
  void createSourceAtIndexTwelve() throws Exception {
    ratis.term = 2;
    ratis.commitIndex = 12;
    source =
        new HostedReplica(
            ratis.createReplica(
                directory,
                FakeDivision.proxy((_, _) -> null, ReplicatedState.class),
                (_, _, _) -> {}),
            null);
    source.replica().notifyTermIndexUpdated(2, 12);
  }

  @Test
  void anyCaughtUpReplicaIsSourceIfTargetJournalEndIsKnown() {
    assertThat(source.minCheckpointIndex(KNOWN_JOURNAL_END)).hasValue(-1);
    assertThat(source.minCheckpointIndex(new Requirement(TermIndex.valueOf(2, 13), false)))
        .isEmpty();
  }

  @Test
  void onlyReadyLeaderIsSourceIfTargetMayHaveAckedMore() {
    assertThat(source.minCheckpointIndex(MAY_HAVE_ACKED_MORE)).isEmpty();

    ratis.isLeader = true;
    ratis.followerMatchIndexes = new long[] {12, 11};
    assertThat(source.minCheckpointIndex(MAY_HAVE_ACKED_MORE)).isEmpty();

    ratis.isLeaderReady = true;
    assertThat(source.minCheckpointIndex(MAY_HAVE_ACKED_MORE)).hasValue(12);
  }

  /** An ack that the replica sent before losing its data can still commit an entry. */
  @Test
  void leaderIsSourceOnlyAfterApplyingHighestFollowerMatchIndex() {
    ratis.isLeader = true;
    ratis.isLeaderReady = true;
    ratis.followerMatchIndexes = new long[] {14, 3};
    assertThat(source.minCheckpointIndex(MAY_HAVE_ACKED_MORE)).isEmpty();

    source.replica().notifyTermIndexUpdated(2, 14);
    assertThat(source.minCheckpointIndex(MAY_HAVE_ACKED_MORE)).hasValue(14);
  }

  @Test
  void closedReplicaIsNotSource() {
    ratis.alive = false;

    assertThat(source.minCheckpointIndex(KNOWN_JOURNAL_END)).isEmpty();
  }
}
