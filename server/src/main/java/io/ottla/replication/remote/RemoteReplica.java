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
 * A leader's link to a replica on another node, with one {@link SerialRpcSender} for entries and
 * one for heartbeats. Thread-safe. {@link #append} never blocks.
 *
 * <p>Any failure closes the link, and the leader opens a new one. A request that timed out is
 * therefore never followed by another on the same connection, and connections that hung during a
 * network partition are not reused after it heals.
 *
 * <p>Heartbeats use the client's pooled connections, so a new leader reaches the follower
 * immediately, however long the handshake of the connection for entries takes.
 */
final class RemoteReplica implements ReplicaLink {
  /** Timeout for a request without entries, which involves no disk I/O. */
  private static final Duration HEARTBEAT_TIMEOUT = Duration.ofSeconds(1);

  private final RaftGroupId group;
  private final Duration appendTimeout;
  private final Runnable onFailure;
  private final SerialRpcSender entrySender;
  private final SerialRpcSender heartbeatSender;
  private volatile boolean closed;
  private volatile long lastUsedNanos = System.nanoTime();

  /**
   * Creates a link that connects on first use.
   *
   * @param appendTimeout the timeout for a request with entries
   * @param onFailure called when a failure closes the link
   */
  RemoteReplica(PeerClient client, RaftGroupId group, Duration appendTimeout, Runnable onFailure) {
    this.group = group;
    this.appendTimeout = appendTimeout;
    this.onFailure = onFailure;
    this.entrySender = newSender(client, "raft-entries", true);
    this.heartbeatSender = newSender(client, "raft-heartbeats", false);
  }

  private static SerialRpcSender newSender(
      PeerClient client, String threadName, boolean useDedicatedConnection) {
    return new SerialRpcSender(
        client, Thread.ofPlatform().daemon().name(threadName).factory(), useDedicatedConnection);
  }

  RaftGroupId group() {
    return group;
  }

  /** Returns the time since the last request. */
  long idleNanos() {
    return System.nanoTime() - lastUsedNanos;
  }

  @Override
  public CompletableFuture<AppendEntriesReplyProto> append(
      AppendEntriesRequestProto request, long leaderLastIndex, Lane lane) {
    lastUsedNanos = System.nanoTime();
    Duration timeout = request.getEntriesCount() == 0 ? HEARTBEAT_TIMEOUT : appendTimeout;
    BrokerRpc rpc = lane == Lane.ENTRIES ? BrokerRpc.APPEND : BrokerRpc.HEARTBEAT;
    return (lane == Lane.ENTRIES ? entrySender : heartbeatSender)
        .call(() -> rpc.frame(leaderLastIndex, request), timeout)
        .thenApply(RemoteReplica::parseReply)
        .whenComplete((_, failure) -> closeIfFailed(failure));
  }

  private static AppendEntriesReplyProto parseReply(Frame response) {
    try {
      return AppendEntriesReplyProto.parseFrom(response.body());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void closeIfFailed(@Nullable Throwable failure) {
    if (failure != null) {
      close();
      onFailure.run();
    }
  }

  @Override
  public boolean isOpen() {
    return !closed;
  }

  @Override
  public boolean isRemote() {
    return true;
  }

  /** Aborts in-flight requests. Later replies are ignored. */
  void close() {
    closed = true;
    entrySender.close();
    heartbeatSender.close();
  }
}
