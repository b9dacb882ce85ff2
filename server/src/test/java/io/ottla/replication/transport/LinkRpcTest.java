package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.replication.FakeDivision;
import io.ottla.replication.FakeLink;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicatedState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Broker 1 asks broker 2 for its vote. */
class LinkRpcTest {
  @TempDir Path directory;

  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2), 1);
  private final ClusterNetwork network = new ClusterNetwork(UUID.randomUUID(), List.of(spec));
  private final FakeDivision voter = new FakeDivision(network, spec, 2);
  private final LinkRpc candidate =
      new LinkRpc(null, network, new FakeDivision(network, spec, 1).server);
  private final LinkRpc target = new LinkRpc(null, network, voter.server);
  private final FakeLink first = new FakeLink(1);
  private final FakeLink second = new FakeLink(2);
  private final List<String> steps = new ArrayList<>();
  private boolean granted = true;

  @BeforeEach
  void bothAreThere() throws Exception {
    candidate.start();
    target.start();
    target.open(
        voter.groupId(),
        voter.replica(
            directory, FakeDivision.proxy((_, _) -> null, ReplicatedState.class), (_, _, _) -> {}));
    network.join(first);
    network.join(second);
    first.onForceVote = () -> steps.add("1 forces its vote");
    second.onForceVote = () -> steps.add("2 forces its vote");
    voter.onVote =
        _ -> {
          steps.add("2 votes");
          return RequestVoteReplyProto.newBuilder()
              .setServerReply(RaftRpcReplyProto.newBuilder().setSuccess(granted))
              .build();
        };
  }

  private boolean isElected(boolean preVote) throws IOException {
    return candidate.requestVote(request(preVote)).getServerReply().getSuccess();
  }

  private RequestVoteRequestProto request(boolean preVote) {
    return RequestVoteRequestProto.newBuilder()
        .setServerRequest(
            RaftRpcRequestProto.newBuilder()
                .setRequestorId(network.peerId(1).toByteString())
                .setReplyId(network.peerId(2).toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(voter.groupId())))
        .setCandidateTerm(5)
        .setCandidateLastEntry(TermIndex.valueOf(4, 10).toProto())
        .setPreVote(preVote)
        .build();
  }

  @Test
  void aVoteCountsOnceItAndTheCandidatesOwnAreDurable() throws Exception {
    assertThat(isElected(false)).isTrue();

    assertThat(steps).containsExactly("1 forces its vote", "2 votes", "2 forces its vote");
  }

  @Test
  void aVoteThatCannotBeForcedDoesNotCount() {
    second.onForceVote =
        () -> {
          throw new IOException("disk is broken");
        };

    assertThatThrownBy(() -> isElected(false)).hasMessage("disk is broken");
  }

  @Test
  void nobodyIsAskedIfTheCandidatesOwnVoteCannotBeForced() {
    first.onForceVote =
        () -> {
          throw new IOException("disk is broken");
        };

    assertThatThrownBy(() -> isElected(false)).hasMessage("disk is broken");
    assertThat(steps).isEmpty();
  }

  @Test
  void aCandidateWithLessThanTheVoterHasForcedDoesNotEvenAskIt() {
    voter.term = 4;
    voter.append(12);

    assertThatThrownBy(() -> isElected(false)).hasMessageStartingWith("no vote");
    assertThat(steps).isEmpty();
  }

  /** The guard on its own machine knows nothing of the members here. */
  @Test
  void aCandidateOnAnotherMachineMustPassTheGuardHereAsWell() throws Exception {
    assertThat(target.voteForDistant(request(false)).getServerReply().getSuccess()).isTrue();
    assertThat(steps).containsExactly("2 votes", "2 forces its vote");

    voter.term = 4;
    voter.append(12);

    assertThatThrownBy(() -> target.voteForDistant(request(false)))
        .hasMessageStartingWith("no vote");
    assertThat(steps).hasSize(2);
  }

  @Test
  void nobodyStandsAgainstALeaderUnlessItIsOfAnOlderTerm() throws Exception {
    voter.leads = true;
    voter.term = 5;
    assertThatThrownBy(() -> isElected(true)).hasMessage("no vote: broker 2 leads");

    voter.term = 4;
    assertThat(isElected(true)).isTrue();
    assertThat(steps).containsExactly("2 votes");
  }

  @Test
  void aBrokerThatHasLeftTheNetworkNeitherAsksNorIsAsked() throws Exception {
    target.close();
    assertThatThrownBy(() -> isElected(false)).hasMessageStartingWith("no connection");

    target.start();
    candidate.close();
    assertThatThrownBy(() -> isElected(false)).hasMessageStartingWith("no connection");
    assertThat(steps).isEmpty();
  }
}
