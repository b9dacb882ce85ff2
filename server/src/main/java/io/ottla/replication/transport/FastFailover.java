package io.ottla.replication.transport;

import io.ottla.replication.api.GroupSpec;
import java.io.IOException;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ProtoUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts an election as soon as a leader's broker is known to be down, without waiting for the
 * election timeout. The failure of a broker in this process is detected immediately. The local
 * member with the latest durable entry becomes the candidate in a regular Raft election. If it
 * loses, the normal timeouts apply. Stateless.
 */
public final class FastFailover {
  private static final Logger LOG = LoggerFactory.getLogger(FastFailover.class);

  private FastFailover() {}

  /**
   * Starts an election on the most up-to-date local member, without waiting for the result.
   * Failures are logged, not thrown.
   */
  public static void trigger(ClusterNetwork network, GroupSpec spec, RaftPeerId failedLeader) {
    try {
      Optional<Integer> candidate = network.candidateSelector().bestCandidate(spec);
      if (candidate.isPresent()) {
        startElection(network, spec, failedLeader, network.peerId(candidate.get()));
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug(
          "fast failover failed, waiting for the election timeout: group={}", spec.number(), e);
    }
  }

  private static void startElection(
      ClusterNetwork network, GroupSpec spec, RaftPeerId failedLeader, RaftPeerId candidate)
      throws IOException {
    RaftGroupId group = RaftGroupId.valueOf(spec.id());
    LinkRpc rpc = network.localEndpoint(candidate);
    if (rpc == null) {
      return;
    }
    TermIndex lastEntry = rpc.link(group).replica().division().getRaftLog().getLastEntryTermIndex();
    if (lastEntry == null) {
      return;
    }
    LOG.debug(
        "starting fast failover election: group={} candidate={} failedLeader={}",
        spec.number(),
        candidate,
        failedLeader);
    var _ =
        rpc.startElection(
            StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(
                    RaftRpcRequestProto.newBuilder()
                        .setRequestorId(toBytes(failedLeader))
                        .setReplyId(toBytes(candidate))
                        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group))
                        .setCallId(CallId.getAndIncrement()))
                .setLeaderLastEntry(lastEntry.toProto())
                .build());
  }

  private static ByteString toBytes(RaftPeerId id) {
    return id.toByteString();
  }
}
