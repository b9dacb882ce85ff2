package io.ottla.cluster.node.forwarding;

import io.ottla.cluster.serving.dispatch.LendRequest;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.RpcRequest;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.storage.segment.BucketUnavailableException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * The RPCs served by a group's leader. Each request starts with the expected leader term, as an
 * int64.
 */
enum LeaderRpc {
  /** Proposes an entry. Never retried. */
  PROPOSE(2),
  /** A read-only {@link RpcRequest}. */
  REQUEST(3),
  /** A {@link LendRequest}. Never retried. */
  LEND(4);

  /** How long a leader waits for leadership confirmation, or for a change during a long poll. */
  static final Duration MAX_WAIT = Duration.ofSeconds(2);

  /** Starts the message of a rejection that the next leader would not repeat. */
  private static final String NOT_LEADER = "not_leader: ";

  private static final String BUCKET_UNAVAILABLE = "bucket_unavailable: ";

  private final int kind;

  LeaderRpc(int kind) {
    this.kind = kind;
  }

  /**
   * The response to a proposal. If {@code failure} is empty, the entry was applied, and the
   * response holds either the command results of a data group or the result of the metadata group.
   */
  record ProposalResponse(
      Optional<CommandResult> failure,
      long index,
      List<CommandResult> commandResults,
      Optional<MetadataResult> metadataResult) {
    static ProposalResponse of(ProposalOutcome outcome) {
      return switch (outcome) {
        case ProposalOutcome.Applied(long index, MetadataResult result) ->
            new ProposalResponse(Optional.empty(), index, List.of(), Optional.of(result));
        case ProposalOutcome.Applied(long index, Object results) ->
            new ProposalResponse(
                Optional.empty(),
                index,
                ((List<?>) results).stream().map(CommandResult.class::cast).toList(),
                Optional.empty());
        case ProposalOutcome.NotAppended(String reason) ->
            failed(new CommandResult.NotAppended(CommandResult.Reason.NO_LEADER, reason));
        case ProposalOutcome.Unknown(String reason) -> failed(new CommandResult.Unknown(reason));
      };
    }

    private static ProposalResponse failed(CommandResult failure) {
      return new ProposalResponse(Optional.of(failure), -1, List.of(), Optional.empty());
    }

    ProposalOutcome toOutcome() {
      return switch (failure.orElse(CommandResult.DONE)) {
        case CommandResult.NotAppended(_, String detail) -> new ProposalOutcome.NotAppended(detail);
        case CommandResult.Unknown(String detail) -> new ProposalOutcome.Unknown(detail);
        default ->
            new ProposalOutcome.Applied(
                index, metadataResult.isPresent() ? metadataResult.get() : commandResults);
      };
    }
  }

  Frame encodeRequest(long term, ByteBuffer body) {
    Frame frame = Frame.allocate(kind, Long.BYTES + body.remaining());
    frame.body().putLong(term).put(body.duplicate());
    return frame;
  }

  static LeaderRpc of(Frame request) throws IOException {
    return Arrays.stream(values())
        .filter(rpc -> rpc.kind == request.kind() && request.body().remaining() > Long.BYTES)
        .findAny()
        .orElseThrow(
            () -> new IOException("unknown or truncated leader RPC: kind=" + request.kind()));
  }

  /** Returns the exception with which a node rejects a request that only a leader can serve. */
  static IOException notLeader(String reason) {
    return new IOException(NOT_LEADER + reason);
  }

  /** Returns whether a call was rejected with {@link #notLeader}. */
  static boolean isNotLeader(IOException failure) {
    return String.valueOf(failure.getMessage()).startsWith(NOT_LEADER);
  }

  /** Returns the exception with which a leader reports that it cannot read an offloaded segment. */
  static IOException bucketUnavailable(BucketUnavailableException cause) {
    return new IOException(BUCKET_UNAVAILABLE + cause.getMessage(), cause);
  }

  /** Returns whether a call failed with {@link #bucketUnavailable}. */
  static boolean isBucketUnavailable(IOException failure) {
    return String.valueOf(failure.getMessage()).startsWith(BUCKET_UNAVAILABLE);
  }
}
