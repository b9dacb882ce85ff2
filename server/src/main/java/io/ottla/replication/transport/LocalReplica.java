package io.ottla.replication.transport;

import io.ottla.replication.replica.GroupReplica;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * A link to a replica in this process, implemented with direct method calls. Thread-safe.
 *
 * <p>A local leader never has the same entries in flight twice, so it calls {@link #append}. A
 * remote leader may, so {@link #appendSerially} serializes its requests through an {@link
 * AppendGate}.
 */
public final class LocalReplica implements ReplicaLink {
  private final LinkRpc endpoint;
  private final RaftGroupId group;
  private final GroupReplica replica;
  private final AppendGate gate = new AppendGate();
  private final HeartbeatRepeater heartbeatRepeater = new HeartbeatRepeater(this);

  LocalReplica(LinkRpc endpoint, RaftGroupId group, GroupReplica replica) {
    this.endpoint = endpoint;
    this.group = group;
    this.replica = replica;
  }

  GroupReplica replica() {
    return replica;
  }

  public HeartbeatRepeater heartbeatRepeater() {
    return heartbeatRepeater;
  }

  /** Returns the last entry in the replica's journal. */
  public TermIndex journalEnd() {
    return replica.journalEnd();
  }

  @Override
  public CompletableFuture<AppendEntriesReplyProto> append(
      AppendEntriesRequestProto request, long leaderLastIndex, Lane lane) {
    try {
      return startAppend(request, leaderLastIndex);
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    } catch (Error e) {
      replica.fail("failed to append entries from the leader", e);
      return CompletableFuture.failedFuture(e);
    }
  }

  private CompletableFuture<AppendEntriesReplyProto> startAppend(
      AppendEntriesRequestProto request, long leaderLastIndex) throws IOException {
    return replica
        .append(request)
        .thenApply(reply -> {
          if (reply.getResult() == AppendResult.SUCCESS) {
            replica.onLeaderContact(leaderLastIndex);
            heartbeatRepeater.onReply(request, reply, leaderLastIndex);
          }
          return reply;
        });
  }

  /**
   * Appends entries from a remote leader after earlier appends have finished, for which it may
   * block. The reply completes once the entries are fsynced, or fails with an {@link IOException}
   * as its cause. Heartbeats bypass the gate.
   */
  public CompletableFuture<AppendEntriesReplyProto> appendSerially(
      AppendEntriesRequestProto request, long leaderLastIndex) throws IOException {
    try {
      CompletableFuture<AppendEntriesReplyProto> reply =
          request.getEntriesCount() == 0
              ? startAppend(request, leaderLastIndex)
              : gate.execute(() -> startAppend(request, leaderLastIndex));
      return reply.exceptionallyCompose(
          failure -> CompletableFuture.failedFuture(onAppendFailed(failure)));
    } catch (Error e) {
      replica.fail("failed to append entries from the leader", e);
      throw e;
    }
  }

  private IOException onAppendFailed(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (cause instanceof Error) {
      replica.fail("failed to append entries from the leader", cause);
    }
    return cause instanceof IOException io ? io : new IOException(cause);
  }

  @Override
  public boolean isOpen() {
    return endpoint.isReachable(group, this);
  }

  @Override
  public boolean isRemote() {
    return false;
  }

  /** Called when the replica is about to be closed. */
  void close() {
    gate.close();
  }
}
