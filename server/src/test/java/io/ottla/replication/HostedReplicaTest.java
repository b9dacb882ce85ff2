package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.ReplicaSource.Needed;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** From which replica, and from which index on, another one may be rebuilt. */
class HostedReplicaTest {
  private static final Needed SOME = new Needed(TermIndex.valueOf(2, 10), false);
  private static final Needed PERHAPS_MORE = new Needed(TermIndex.valueOf(2, 10), true);

  @TempDir Path directory;

  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2, 3), 1);
  private final ClusterNetwork network = new ClusterNetwork(UUID.randomUUID(), List.of(spec));
  private final FakeDivision engine = new FakeDivision(network, spec, 1);
  private HostedReplica source;

  @BeforeEach
  void itHasAppliedTwelveEntries() throws Exception {
    engine.term = 2;
    engine.committed = 12;
    source =
        new HostedReplica(
            engine.replica(
                directory,
                FakeDivision.proxy((_, _) -> null, ReplicatedState.class),
                (_, _, _) -> {}),
            null);
    source.replica().notifyTermIndexUpdated(2, 12);
  }

  @Test
  void anyReplicaThatHasEnoughServesOneWhoseJournalIsKnown() {
    assertThat(source.leastIndexFor(SOME)).hasValue(-1);
    assertThat(source.leastIndexFor(new Needed(TermIndex.valueOf(2, 13), false))).isEmpty();
  }

  @Test
  void onlyAReadyLeaderServesOneThatMayHaveAckedMoreThanIsKnown() {
    assertThat(source.leastIndexFor(PERHAPS_MORE)).isEmpty();

    engine.leads = true;
    engine.matching = new long[] {12, 11};
    assertThat(source.leastIndexFor(PERHAPS_MORE)).isEmpty();

    engine.ready = true;
    assertThat(source.leastIndexFor(PERHAPS_MORE)).hasValue(12);
  }

  /** The lost replica's ack can still make an entry committed. */
  @Test
  void aLeaderServesItOnlyWithAllThatItHasCountedWithTheAcksOfOthers() {
    engine.leads = true;
    engine.ready = true;
    engine.matching = new long[] {14, 3};
    assertThat(source.leastIndexFor(PERHAPS_MORE)).isEmpty();

    source.replica().notifyTermIndexUpdated(2, 14);
    assertThat(source.leastIndexFor(PERHAPS_MORE)).hasValue(14);
  }

  @Test
  void aReplicaThatTakesNoPartServesNobody() {
    engine.alive = false;

    assertThat(source.leastIndexFor(SOME)).isEmpty();
  }
}
