package io.ottla.replication.transport;

import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;

/**
 * The link from a leader to one follower's replica, for as long as that replica takes part.
 * Thread-safe.
 *
 * <p>A link may lose a request or its reply. It never makes up a reply, and all its replies come
 * from the same replica: what was rebuilt since has another link.
 */
public interface ReplicaLink {
  /** The lane of a request. Each lane has at most one request in flight. */
  enum Lane {
    /** For entries, and for everything while no entry is in flight. */
    ENTRIES,
    /** For empty requests that must not wait behind entries. */
    BESIDE
  }

  /**
   * Sends entries or a heartbeat. Never waits for another machine.
   *
   * @param leaderEnd the index of the leader's last entry. When the replica accepts the request, it
   *     learns this number, too
   */
  CompletableFuture<AppendEntriesReplyProto> append(
      AppendEntriesRequestProto request, long leaderEnd, Lane lane);

  /** Returns whether replies over this link still count. Once they do not, they never will. */
  boolean isOpen();

  /** Returns whether the replica is on another machine. */
  boolean isDistant();
}
