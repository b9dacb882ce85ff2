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

/** Tests vote requests from broker 1, the candidate, to broker 2, the voter. */
class LinkRpcTest {
  @TempDir Path directory;

  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2), 1);
  private final ClusterNetwork network = new ClusterNetwork(UUID.randomUUID(), List.of(spec));
  private final FakeDivision voter = new FakeDivision(network, spec, 2);
  private final LinkRpc candidateRpc =
      new LinkRpc(null, network, new FakeDivision(network, spec, 1).server);
  private final LinkRpc voterRpc = new LinkRpc(null, network, voter.server);
  private final FakeLink candidateLink = new FakeLink(1);
  private final FakeLink voterLink = new FakeLink(2);
  private final List<String> steps = new ArrayList<>();
  private boolean granted = true;

  @BeforeEach
  void connectBrokers() throws Exception {
    candidateRpc.start();
    voterRpc.start();
    voterRpc.open(
        voter.groupId(),
        voter.createReplica(
            directory, FakeDivision.proxy((_, _) -> null, ReplicatedState.class), (_, _, _) -> {}));
    network.join(candidateLink);
    network.join(voterLink);
    candidateLink.onForceVote = () -> steps.add("1 fsyncs its vote");
    voterLink.onForceVote = () -> steps.add("2 fsyncs its vote");
    voter.onVote =
        _ -> {
          steps.add("2 votes");
          return RequestVoteReplyProto.newBuilder()
              .setServerReply(RaftRpcReplyProto.newBuilder().setSuccess(granted))
              .build();
        };
  }

  private boolean requestVote(boolean preVote) throws IOException {
    return candidateRpc.requestVote(voteRequest(preVote)).getServerReply().getSuccess();
  }

  private RequestVoteRequestProto voteRequest(boolean preVote) {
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
  void voteIsGrantedOnlyAfterCandidateAndVoterFsync() throws Exception {
    assertThat(requestVote(false)).isTrue();

    assertThat(steps).containsExactly("1 fsyncs its vote", "2 votes", "2 fsyncs its vote");
  }

  @Test
  void requestFailsIfVoterCannotFsyncVote() {
    voterLink.onForceVote =
        () -> {
          throw new IOException("disk is broken");
        };

    assertThatThrownBy(() -> requestVote(false)).hasMessage("disk is broken");
  }

  @Test
  void voterThatClosesDuringRequestFailsLikeABrokenConnection() {
    voter.onVote =
        _ -> {
          voterRpc.close(voter.groupId());
          throw new IllegalStateException("the log is expected to be opened but it is CLOSED");
        };

    assertThatThrownBy(() -> requestVote(false)).isInstanceOf(IOException.class);
  }

  @Test
  void requestIsNotSentIfCandidateCannotFsyncOwnVote() {
    candidateLink.onForceVote =
        () -> {
          throw new IOException("disk is broken");
        };

    assertThatThrownBy(() -> requestVote(false)).hasMessage("disk is broken");
    assertThat(steps).isEmpty();
  }

  @Test
  void requestIsNotSentIfCandidateLagsVotersFsyncedJournal() {
    voter.term = 4;
    voter.append(12);

    assertThatThrownBy(() -> requestVote(false)).hasMessageStartingWith("vote rejected");
    assertThat(steps).isEmpty();
  }

  /**
   * The vote guard on the candidate's node has no information about the members on the voter's
   * node.
   */
  @Test
  void remoteCandidateIsCheckedByLocalVoteGuard() throws Exception {
    assertThat(voterRpc.handleRemoteVoteRequest(voteRequest(false)).getServerReply().getSuccess())
        .isTrue();
    assertThat(steps).containsExactly("2 votes", "2 fsyncs its vote");

    voter.term = 4;
    voter.append(12);

    assertThatThrownBy(() -> voterRpc.handleRemoteVoteRequest(voteRequest(false)))
        .hasMessageStartingWith("vote rejected");
    assertThat(steps).hasSize(2);
  }

  @Test
  void preVoteIsRejectedUnlessExistingLeaderHasOlderTerm() throws Exception {
    voter.isLeader = true;
    voter.term = 5;
    assertThatThrownBy(() -> requestVote(true)).hasMessage("vote rejected: broker 2 is the leader");

    voter.term = 4;
    assertThat(requestVote(true)).isTrue();
    assertThat(steps).containsExactly("2 votes");
  }

  @Test
  void disconnectedBrokerNeitherSendsNorReceivesVoteRequests() throws Exception {
    voterRpc.close();
    assertThatThrownBy(() -> requestVote(false)).hasMessageStartingWith("no connection");

    voterRpc.start();
    candidateRpc.close();
    assertThatThrownBy(() -> requestVote(false)).hasMessageStartingWith("no connection");
    assertThat(steps).isEmpty();
  }
}
