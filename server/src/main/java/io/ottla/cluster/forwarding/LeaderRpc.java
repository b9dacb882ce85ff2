package io.ottla.cluster.forwarding;

import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.RpcRequest;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.partition.CommandResult;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * The calls to the leader of a group. Each request begins with the term that the caller means, as
 * i64.
 */
enum LeaderRpc {
  /**
   * The payload of an entry. The only call that changes anything, and so the only one that is never
   * repeated.
   */
  ROUND(2),
  /** A read-only {@link RpcRequest}. */
  REQUEST(3);

  /** The longest wait of a leader for its proof, and for changes. */
  static final Duration WAIT = Duration.ofSeconds(2);

  private final int kind;

  LeaderRpc(int kind) {
    this.kind = kind;
  }

  /**
   * The answer to a round. Without a failure, it was applied with one of the two kinds of results.
   */
  record RoundAnswer(
      Optional<CommandResult> failure,
      long index,
      List<CommandResult> outcomes,
      Optional<MetadataResult> result) {
    static RoundAnswer of(ProposalOutcome outcome) {
      return switch (outcome) {
        case ProposalOutcome.Applied(long index, MetadataResult result) ->
            new RoundAnswer(Optional.empty(), index, List.of(), Optional.of(result));
        case ProposalOutcome.Applied(long index, Object each) ->
            new RoundAnswer(
                Optional.empty(),
                index,
                ((List<?>) each).stream().map(CommandResult.class::cast).toList(),
                Optional.empty());
        case ProposalOutcome.NotAppended(String reason) ->
            failed(new CommandResult.NotAppended(CommandResult.Reason.NO_LEADER, reason));
        case ProposalOutcome.Unknown(String reason) -> failed(new CommandResult.Unknown(reason));
      };
    }

    private static RoundAnswer failed(CommandResult failure) {
      return new RoundAnswer(Optional.of(failure), -1, List.of(), Optional.empty());
    }

    ProposalOutcome outcome() {
      return switch (failure.orElse(CommandResult.DONE)) {
        case CommandResult.NotAppended(_, String detail) -> new ProposalOutcome.NotAppended(detail);
        case CommandResult.Unknown(String detail) -> new ProposalOutcome.Unknown(detail);
        default -> new ProposalOutcome.Applied(index, result.isPresent() ? result.get() : outcomes);
      };
    }
  }

  Frame request(long term, ByteBuffer body) {
    Frame frame = Frame.allocate(kind, Long.BYTES + body.remaining());
    frame.body().putLong(term).put(body.duplicate());
    return frame;
  }

  static LeaderRpc of(Frame request) throws IOException {
    return Arrays.stream(values())
        .filter(call -> call.kind == request.kind() && request.body().remaining() > Long.BYTES)
        .findAny()
        .orElseThrow(() -> new IOException("no such call: kind=" + request.kind()));
  }
}
