package io.ottla.cluster.forwarding;

import io.ottla.cluster.forwarding.LeaderRpc.RoundAnswer;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerService;
import io.ottla.replication.rpc.PeerService.ConnectionHandler;
import io.ottla.replication.rpc.RpcCodec;
import io.ottla.replication.rpc.RpcDispatcher;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Answers other nodes while a group is led here, in the term that they mean. Thread-safe. */
abstract class LeaderService implements PeerService {
  final ForwardingReplicationGroup group;

  /** Subclasses register the handlers of their read-only requests here. */
  final RpcDispatcher dispatcher = new RpcDispatcher();

  LeaderService(ForwardingReplicationGroup group) {
    this.group = group;
  }

  /** Appends a round of another node, in this term or not at all. */
  abstract ProposalOutcome takeRound(long term, ByteBuffer payload)
      throws IOException, InterruptedException;

  final void requireProof() throws IOException {
    if (!group.provesLead(System.nanoTime(), true)) {
      throw new IOException("this node cannot prove that it leads");
    }
  }

  @Override
  public final int maxRequestBytes() {
    return ReplicationGroup.MAX_PAYLOAD_BYTES + Long.BYTES;
  }

  @Override
  public final ConnectionHandler newHandler() {
    return request -> {
      try {
        return Frame.of(request.kind(), answer(request));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException("this node is stopping", e);
      }
    };
  }

  private byte[] answer(Frame request) throws IOException, InterruptedException {
    LeaderRpc call = LeaderRpc.of(request);
    ByteBuffer body = request.body();
    long term = body.getLong();
    String notLeading = "term " + term + " has no leader here";
    if (call == LeaderRpc.ROUND) {
      return RpcCodec.encodeResponse(
          RoundAnswer.of(
              leads(term)
                  ? takeRound(term, body.slice())
                  : new ProposalOutcome.NotAppended(notLeading)));
    }
    byte[] answer = leads(term) ? dispatcher.dispatch(body) : null;
    if (answer == null || !leads(term)) {
      throw new IOException(notLeading);
    }
    return answer;
  }

  private boolean leads(long term) {
    return group.ledHere().filter(here -> here.term() == term).isPresent();
  }
}
