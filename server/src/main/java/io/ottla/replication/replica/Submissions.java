package io.ottla.replication.replica;

import io.ottla.replication.api.Proposal;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.journal.Divisions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Submits a leader's proposals to Ratis and completes them from the Ratis replies. Thread-safe. */
final class Submissions {
  private static final Logger LOG = LoggerFactory.getLogger(Submissions.class);

  private final ClientId clientId = ClientId.randomId();
  private final AtomicLong callId = new AtomicLong();
  private final Consumer<Error> onError;

  /** The proposals that have no outcome yet. */
  private final Set<Proposal> pending = ConcurrentHashMap.newKeySet();

  /** The reason passed to {@link #close}, or null while proposals are accepted. */
  private volatile @Nullable String closeReason;

  /**
   * Passes an entry's result through Ratis by reference, as {@link Proposal} does for the entry.
   */
  record ResultMessage(Object result) implements Message {
    @Override
    public ByteString getContent() {
      return ByteString.EMPTY;
    }
  }

  /**
   * Creates an instance for one replica.
   *
   * @param onError called if Ratis throws an {@code Error}. The journal may then be inconsistent
   *     and cannot be trusted until a restart has validated it
   */
  Submissions(Consumer<Error> onError) {
    this.onError = onError;
  }

  CompletableFuture<ProposalOutcome> submit(
      RaftServer.Division division, long term, ByteBuffer payload) {
    Proposal proposal = new Proposal(term, payload);
    pending.add(proposal);
    var _ = proposal.outcome().whenComplete((outcome, failure) -> pending.remove(proposal));
    String reason = closeReason;
    if (reason != null) {
      proposal.fail(reason);
      return proposal.outcome();
    }
    try {
      var _ =
          Divisions.submit(division, newRequest(division, proposal))
              .whenComplete((reply, failure) -> complete(proposal, reply, failure));
    } catch (IOException | RuntimeException e) {
      proposal.fail(reasonOf(e));
    } catch (Error e) {
      proposal.fail(reasonOf(e));
      onError.accept(e);
    }
    return proposal.outcome();
  }

  private RaftClientRequest newRequest(RaftServer.Division division, Proposal proposal) {
    long id = callId.incrementAndGet();
    return RaftClientRequest.newBuilder()
        .setClientId(clientId)
        .setServerId(division.getId())
        .setGroupId(division.getMemberId().getGroupId())
        .setCallId(id)
        .setRepliedCallIds(List.of(id - 1))
        .setMessage(proposal)
        .setType(RaftClientRequest.writeRequestType())
        .build();
  }

  /** Completes a proposal from the Ratis reply or exception. */
  private static void complete(
      Proposal proposal, @Nullable RaftClientReply reply, @Nullable Throwable failure) {
    if (failure != null) {
      proposal.fail(reasonOf(failure));
    } else if (Objects.requireNonNull(reply).isSuccess()) {
      proposal.onApplied(reply.getLogIndex(), ((ResultMessage) reply.getMessage()).result());
    } else {
      proposal.fail(reasonOf(reply.getException()));
    }
  }

  /**
   * Translates a failure into a client-facing reason that exposes no Ratis class or server names.
   */
  private static String reasonOf(@Nullable Throwable failure) {
    LOG.debug("proposal failed", failure);
    return switch (failure) {
      case StateMachineException rejection -> rejection.getMessage();
      case NotLeaderException _, LeaderNotReadyException _, LeaderSteppingDownException _ ->
          "the leader has lost its leadership";
      case ResourceUnavailableException _ -> "the leader has too many pending writes";
      case null, default -> "the leader has failed";
    };
  }

  /** Fails all pending and future proposals without waiting for their Ratis replies. */
  void close(String reason) {
    closeReason = reason; // Set first, so that a concurrent submit() sees it.
    pending.forEach(proposal -> proposal.fail(reason));
  }
}
