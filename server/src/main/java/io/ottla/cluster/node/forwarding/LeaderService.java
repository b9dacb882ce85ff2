package io.ottla.cluster.node.forwarding;

import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerService;
import io.ottla.replication.rpc.PeerService.ConnectionHandler;
import io.ottla.replication.rpc.RpcDispatcher;
import io.ottla.storage.segment.BucketUnavailableException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * The server side of {@link LeaderRpc}. A request is served only while this node is the group's
 * leader in the term that the request specifies. Thread-safe.
 */
abstract class LeaderService implements PeerService {
  final ForwardingReplicationGroup group;

  /** Subclasses register the handlers of their read-only requests here. */
  final RpcDispatcher dispatcher = new RpcDispatcher();

  LeaderService(ForwardingReplicationGroup group) {
    this.group = group;
  }

  /** Appends a forwarded proposal, but only in the given term, and blocks for its outcome. */
  abstract ProposalOutcome handleProposal(long term, ByteBuffer payload)
      throws IOException, InterruptedException;

  /**
   * Handles a {@link LeaderRpc#LEND}, and blocks for its response.
   *
   * @param disconnected completes if the connection closes before the response
   */
  byte[] handleLend(long term, ByteBuffer body, CompletableFuture<?> disconnected)
      throws IOException {
    throw new IOException("group " + group.number() + " has no queues");
  }

  final void requireConfirmedLeadership() throws IOException {
    if (!group.confirmLeadership(System.nanoTime(), true)) {
      throw LeaderRpc.notLeader("this node could not confirm its leadership");
    }
  }

  @Override
  public final String requestType(Frame request) throws IOException {
    LeaderRpc rpc = LeaderRpc.of(request);
    return rpc == LeaderRpc.REQUEST
        ? dispatcher.requestType(request.body().position(Long.BYTES))
        : rpc.name().toLowerCase(Locale.ROOT);
  }

  @Override
  public final ConnectionHandler newHandler() {
    return new Connection();
  }

  private final class Connection implements ConnectionHandler {
    /** That of the running {@link LeaderRpc#LEND}, or else unused. */
    private volatile CompletableFuture<Void> disconnected = new CompletableFuture<>();

    @Override
    public Frame handle(Frame request) throws IOException {
      try {
        return Frame.of(request.kind(), handleRequest(request, disconnected));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException("this node is stopping", e);
      }
    }

    /** Keeps the connection's thread reading, so that no job goes to the workers of a dead node. */
    @Override
    public CompletableFuture<Frame> handleAsync(Frame request) throws IOException {
      if (LeaderRpc.of(request) != LeaderRpc.LEND) {
        return CompletableFuture.completedFuture(handle(request));
      }
      return CompletableFuture.supplyAsync(
          () -> {
            try {
              return handle(request);
            } catch (IOException e) {
              throw new CompletionException(e);
            } finally {
              disconnected = new CompletableFuture<>();
            }
          },
          Thread::startVirtualThread);
    }

    @Override
    public void close() {
      disconnected.complete(null);
    }
  }

  private byte[] handleRequest(Frame request, CompletableFuture<?> disconnected)
      throws IOException, InterruptedException {
    LeaderRpc rpc = LeaderRpc.of(request);
    ByteBuffer body = request.body();
    long term = body.getLong();
    String notLeaderMessage = "this node is not the leader in term " + term;
    if (rpc == LeaderRpc.PROPOSE) {
      return OutcomeCodec.encode(
          isLeaderInTerm(term)
              ? handleProposal(term, body.slice())
              : new ProposalOutcome.NotAppended(notLeaderMessage));
    }
    if (rpc == LeaderRpc.LEND && isLeaderInTerm(term)) {
      return handleLend(term, body, disconnected);
    }
    byte[] response;
    try {
      response = isLeaderInTerm(term) ? dispatcher.dispatch(body) : null;
    } catch (BucketUnavailableException e) {
      throw LeaderRpc.bucketUnavailable(e);
    } catch (IOException e) {
      // A broker that stops closes its files while requests are still reading them.
      throw isLeaderInTerm(term) ? e : LeaderRpc.notLeader(notLeaderMessage);
    }
    if (response == null || !isLeaderInTerm(term)) {
      throw LeaderRpc.notLeader(notLeaderMessage);
    }
    return response;
  }

  final boolean isLeaderInTerm(long term) {
    return group.localLeadership().filter(leadership -> leadership.term() == term).isPresent();
  }
}
