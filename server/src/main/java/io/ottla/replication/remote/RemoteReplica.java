package io.ottla.replication.remote;

import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerClient;
import io.ottla.replication.transport.ReplicaLink;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.jspecify.annotations.Nullable;

/**
 * The link of one leader to a replica on another machine, with a {@link SerialRpcSender} for
 * entries and one for what goes beside them. Thread-safe. {@link #append} never waits.
 *
 * <p>Once anything fails, the link is closed, and its leader takes another one. So a request that
 * got no reply in time is never followed by another one on the same connection. Connections that
 * hang in a cut network are not used again when the network is back.
 *
 * <p>What goes beside the entries uses the connections that the client keeps. So a new leader is
 * heard at once, however long the handshake for its entries takes.
 */
final class RemoteReplica implements ReplicaLink {
  /** The time for the reply to an empty request, which waits for no disk. */
  private static final Duration EMPTY_LIMIT = Duration.ofSeconds(1);

  private final RaftGroupId group;
  private final Duration replyLimit;
  private final Runnable onFailed;
  private final SerialRpcSender entries;
  private final SerialRpcSender beside;
  private volatile boolean closed;
  private volatile long usedNanos = System.nanoTime();

  /**
   * @param replyLimit the time after which a request with entries counts as lost
   * @param onFailed called when the link closes itself
   */
  RemoteReplica(PeerClient client, RaftGroupId group, Duration replyLimit, Runnable onFailed) {
    this.group = group;
    this.replyLimit = replyLimit;
    this.onFailed = onFailed;
    this.entries = lane(client, "raft-entries", true);
    this.beside = lane(client, "raft-notices", false);
  }

  private static SerialRpcSender lane(PeerClient client, String name, boolean hasOwnConnection) {
    return new SerialRpcSender(
        client, Thread.ofPlatform().daemon().name(name).factory(), hasOwnConnection);
  }

  RaftGroupId group() {
    return group;
  }

  /** Returns the time since the last request. */
  long idleNanos() {
    return System.nanoTime() - usedNanos;
  }

  @Override
  public CompletableFuture<AppendEntriesReplyProto> append(
      AppendEntriesRequestProto request, long leaderEnd, Lane lane) {
    usedNanos = System.nanoTime();
    Duration limit = request.getEntriesCount() == 0 ? EMPTY_LIMIT : replyLimit;
    BrokerRpc call = lane == Lane.ENTRIES ? BrokerRpc.APPEND : BrokerRpc.NOTICE;
    return (lane == Lane.ENTRIES ? entries : beside)
        .call(() -> call.frame(leaderEnd, request), limit)
        .thenApply(RemoteReplica::reply)
        .whenComplete((_, failure) -> closeIfFailed(failure));
  }

  private static AppendEntriesReplyProto reply(Frame answer) {
    try {
      return AppendEntriesReplyProto.parseFrom(answer.body());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void closeIfFailed(@Nullable Throwable failure) {
    if (failure != null) {
      close();
      onFailed.run();
    }
  }

  @Override
  public boolean isOpen() {
    return !closed;
  }

  @Override
  public boolean isDistant() {
    return true;
  }

  /** Ends the requests that are under way. No reply counts from now on. */
  void close() {
    closed = true;
    entries.close();
    beside.close();
  }
}
