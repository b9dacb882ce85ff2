package io.ottla.replication.replica;

import io.ottla.replication.api.Proposal;
import io.ottla.replication.api.ReplicationGroup.RoundOutcome;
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
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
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

/**
 * The entries that one replica was given to append while it leads. It hands rounds to the engine,
 * and the engine's answers to the rounds. Thread-safe.
 */
final class Submissions {
  private static final Logger LOG = LoggerFactory.getLogger(Submissions.class);

  private final ClientId clientId = ClientId.randomId();
  private final AtomicLong callId = new AtomicLong();
  private final Consumer<Error> onError;

  /** The rounds whose outcome is open. */
  private final Set<Proposal> open = ConcurrentHashMap.newKeySet();

  /** The reason why rounds get no more answers here; null while they do. */
  private volatile @Nullable String ended;

  /**
   * Carries an entry's result through the engine by reference, as {@link Proposal} carries the
   * entry.
   */
  record ResultMessage(Object result) implements Message {
    @Override
    public ByteString getContent() {
      return ByteString.EMPTY;
    }
  }

  /**
   * @param onError called after an error in the engine. The engine may be between two steps of the
   *     journal, so only a new start may judge the journal
   */
  Submissions(Consumer<Error> onError) {
    this.onError = onError;
  }

  CompletableFuture<RoundOutcome> submit(
      RaftServer.Division division, long term, ByteBuffer payload) {
    Proposal round = new Proposal(term, payload);
    open.add(round);
    var _ = round.outcome().whenComplete((outcome, failure) -> open.remove(round));
    String reason = ended;
    if (reason != null) {
      round.failed(reason);
      return round.outcome();
    }
    try {
      // The division has the same method as the server, without a thread hop.
      var _ =
          ((RaftClientAsynchronousProtocol) division)
              .submitClientRequestAsync(request(division, round))
              .whenComplete((reply, failure) -> finish(round, reply, failure));
    } catch (IOException | RuntimeException e) {
      round.failed(reasonOf(e));
    } catch (Error e) {
      round.failed(reasonOf(e));
      onError.accept(e);
    }
    return round.outcome();
  }

  private RaftClientRequest request(RaftServer.Division division, Proposal round) {
    long call = callId.incrementAndGet();
    return RaftClientRequest.newBuilder()
        .setClientId(clientId)
        .setServerId(division.getId())
        .setGroupId(division.getMemberId().getGroupId())
        .setCallId(call)
        .setRepliedCallIds(List.of(call - 1))
        .setMessage(round)
        .setType(RaftClientRequest.writeRequestType())
        .build();
  }

  /** Ends a round by the engine's reply, or by the failure in place of one. */
  private static void finish(
      Proposal round, @Nullable RaftClientReply reply, @Nullable Throwable failure) {
    if (failure != null) {
      round.failed(reasonOf(failure));
    } else if (Objects.requireNonNull(reply).isSuccess()) {
      round.applied(reply.getLogIndex(), ((ResultMessage) reply.getMessage()).result());
    } else {
      round.failed(reasonOf(reply.getException()));
    }
  }

  /**
   * Returns the reason in words for a client, which knows nothing of the engine's classes and
   * servers.
   */
  private static String reasonOf(@Nullable Throwable failure) {
    LOG.debug("a round failed", failure);
    return switch (failure) {
      case StateMachineException refused -> refused.getMessage();
      case NotLeaderException _, LeaderNotReadyException _, LeaderSteppingDownException _ ->
          "its leader has lost its leadership";
      case ResourceUnavailableException _ -> "its leader has too much to write";
      case null, default -> "its leader has failed";
    };
  }

  /** Fails every round, including later ones. The engine's answers no longer count. */
  void end(String reason) {
    ended = reason; // a thread that adds a round after this sees the reason
    open.forEach(round -> round.failed(reason));
  }
}
