package io.ottla.replication.transport;

import io.ottla.replication.replica.GroupReplica;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The link to a replica in this process, where a request is a method call. Thread-safe.
 *
 * <p>Leaders in this process never send the same entries twice at once, so they call {@link
 * #append}. Those on other machines may, so {@link #appendInTurn} lets them through a gate.
 */
public final class LocalReplica implements ReplicaLink {
  private final LinkRpc end;
  private final RaftGroupId group;
  private final GroupReplica replica;
  private final AppendGate gate = new AppendGate();

  LocalReplica(LinkRpc end, RaftGroupId group, GroupReplica replica) {
    this.end = end;
    this.group = group;
    this.replica = replica;
  }

  GroupReplica replica() {
    return replica;
  }

  /** The last entry of the replica's journal. */
  public TermIndex journalEnd() {
    return replica.journalEnd();
  }

  @Override
  public CompletableFuture<AppendEntriesReplyProto> append(
      AppendEntriesRequestProto request, long leaderEnd, Lane lane) {
    try {
      return begin(request, leaderEnd);
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    } catch (Error e) {
      replica.fail("taking entries of a leader failed", e);
      return CompletableFuture.failedFuture(e);
    }
  }

  private CompletableFuture<AppendEntriesReplyProto> begin(
      AppendEntriesRequestProto request, long leaderEnd) throws IOException {
    return replica
        .append(request)
        .thenApply(
            reply -> {
              if (reply.getResult() == AppendResult.SUCCESS) {
                replica.onLeaderContact(leaderEnd);
              }
              return reply;
            });
  }

  /**
   * Appends the entries of a leader on another machine, after those that came before. Waits until
   * they are forced. Heartbeats do not wait.
   */
  public AppendEntriesReplyProto appendInTurn(AppendEntriesRequestProto request, long leaderEnd)
      throws IOException {
    try {
      return request.getEntriesCount() == 0
          ? Replies.await(begin(request, leaderEnd))
          : gate.pass(() -> begin(request, leaderEnd));
    } catch (Error e) {
      replica.fail("taking entries of a leader failed", e);
      throw e;
    }
  }

  /**
   * Lets a heartbeat go unsent that would tell the replica nothing new. Its election timer starts
   * again, as after a heartbeat.
   *
   * @return false if the replica does not follow in this term at this commit index, and needs a
   *     real heartbeat
   */
  boolean skipHeartbeat(long term, long commitIndex) {
    RaftServer.Division division = replica.division();
    boolean knowsAll =
        isOpen()
            && division.getInfo().isFollower()
            && division.getInfo().getLeaderId() != null
            && division.getInfo().getCurrentTerm() == term
            && division.getRaftLog().getLastCommittedIndex() == commitIndex;
    if (knowsAll) {
      ElectionTimer.RATIS.restart(division);
    }
    return knowsAll;
  }

  @Override
  public boolean isOpen() {
    return end.reaches(group, this);
  }

  @Override
  public boolean isDistant() {
    return false;
  }

  /** Called when the replica is about to be closed. */
  void close() {
    gate.close();
  }

  /** The private method with which Ratis restarts a follower's election timer, and its argument. */
  private record ElectionTimer(Method update, Object cause) {
    static final ElectionTimer RATIS = find();

    private static ElectionTimer find() {
      try {
        String place = "org.apache.ratis.server.impl.";
        Class<?> causes = Class.forName(place + "FollowerState$UpdateType");
        Method update =
            Class.forName(place + "RaftServerImpl").getDeclaredMethod("updateLastRpcTime", causes);
        Field vote = causes.getField("REQUEST_VOTE"); // this cause changes nothing but the time
        update.setAccessible(true);
        vote.setAccessible(true);
        return new ElectionTimer(update, vote.get(null));
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException("this version of Ratis has another election timer", e);
      }
    }

    void restart(RaftServer.Division follower) {
      try {
        update.invoke(follower, cause);
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException("election timer not restarted", e);
      }
    }
  }
}
