package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.FakeDivision;
import io.ottla.replication.FakeLink;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.ReplicatedState;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Broker 1 led and is gone. Brokers 2 and 3 are left. */
class FastFailoverTest {
  @TempDir Path directory;

  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2, 3), 1);
  private final ClusterNetwork network = new ClusterNetwork(UUID.randomUUID(), List.of(spec));
  private final FakeDivision second = new FakeDivision(network, spec, 2);
  private final FakeDivision third = new FakeDivision(network, spec, 3);
  private final FakeLink secondLink = new FakeLink(2).at(9);
  private final FakeLink thirdLink = new FakeLink(3).at(9);

  /** The brokers that were made to stand for election. */
  private final List<Integer> stood = new ArrayList<>();

  @BeforeEach
  void twoAreLeft() throws Exception {
    join(second, 2);
    join(third, 3);
    network.join(secondLink);
    network.join(thirdLink);
    second.append(12);
    third.append(10);
  }

  private void join(FakeDivision engine, int id) throws Exception {
    engine.onStand =
        _ -> {
          stood.add(id);
          return StartLeaderElectionReplyProto.getDefaultInstance();
        };
    LinkRpc rpc = new LinkRpc(null, network, engine.server);
    rpc.start();
    rpc.open(
        engine.groupId(),
        engine.replica(
            directory.resolve("" + id),
            FakeDivision.proxy((_, _) -> null, ReplicatedState.class),
            (_, _, _) -> {}));
  }

  private void begin() {
    FastFailover.begin(network, spec, network.peerId(1));
  }

  @Test
  void theMemberThatHasForcedMostStands() {
    begin();

    assertThat(stood).containsExactly(2);
  }

  @Test
  void entriesOfALaterTermCountMoreThanManyOfAnOlderOne() {
    third.term = 2;
    third.append(1);

    begin();

    assertThat(stood).containsExactly(3);
  }

  @Test
  void nobodyStandsWhoIsAboutToEndOrStandsStill() {
    secondLink.stopping = true;
    begin();
    assertThat(stood).containsExactly(3);

    thirdLink.status = new ReplicaStatus(true, 9, 9, 1, false, true, "journal");
    begin();
    assertThat(stood).containsExactly(3);
  }
}
