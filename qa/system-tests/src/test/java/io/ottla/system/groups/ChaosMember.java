package io.ottla.system.groups;

import io.ottla.driver.Api;
import io.ottla.testkit.LoadPause;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;

/**
 * A group member that performs random client operations: it polls with and without a cursor,
 * commits in every mode, streams, leaves and rejoins, and stalls. Confined to the thread that runs
 * it.
 */
final class ChaosMember implements Runnable {
  private static final Duration RETRY_BACKOFF = Duration.ofMillis(20);
  private static final int MAX_RETRIES = 50;

  private final SplittableRandom random;
  private final Context context;
  private GroupMember member;

  /**
   * Whether the position that the coordinator tracks for this member is safe to use. After a lost
   * response or a stream, it may be past the events that the member received.
   */
  private boolean positionInSync;

  private Server lastServer;

  /** One incarnation of the server, from its start until it is killed. */
  record Server(int incarnation, Api api) {}

  /**
   * State shared by all members of the group.
   *
   * @param server supplies the currently running server
   * @param streamingEnabled whether members may stream. Must be false with auto-commit, because a
   *     stream could then commit events that were lost in a disconnect
   */
  record Context(
      GroupMember.JoinRequest joinRequest,
      GroupHistory history,
      Supplier<Server> server,
      boolean streamingEnabled,
      Queue<String> unexpectedResponses) {
    Context(
        GroupMember.JoinRequest joinRequest,
        GroupHistory history,
        Supplier<Server> server,
        boolean streamingEnabled) {
      this(joinRequest, history, server, streamingEnabled, new ConcurrentLinkedQueue<>());
    }
  }

  ChaosMember(SplittableRandom random, Context context) {
    this.random = random;
    this.context = context;
    this.lastServer = context.server().get();
  }

  /** Performs random operations until the thread is interrupted. */
  @Override
  public void run() {
    try {
      while (!Thread.currentThread().isInterrupted()) {
        step();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void step() throws InterruptedException {
    Server server = context.server().get();
    if (!server.equals(lastServer)) {
      lastServer = server;
      positionInSync = true;
    }
    try {
      if (member == null) {
        member = GroupMember.join(server.api(), context.joinRequest(), context.history());
        positionInSync = true;
      } else {
        runRandomAction(server.api());
      }
    } catch (IOException e) {
      // The response was lost, probably because the server was killed. A restarted server has no
      // positions, so the flag is set again after the restart.
      positionInSync = false;
      awaitRestart(server);
    }
  }

  /**
   * Waits briefly for a new server incarnation. The wait is bounded because the server may not have
   * been killed.
   */
  private void awaitRestart(Server failedServer) throws InterruptedException {
    for (int i = 0; i < MAX_RETRIES && context.server().get().equals(failedServer); i++) {
      LoadPause.pause(RETRY_BACKOFF);
    }
  }

  private void runRandomAction(Api api) throws IOException, InterruptedException {
    int roll = random.nextInt(100);
    if (roll < 50) {
      poll(api);
    } else if (roll < 75) {
      commit(api);
    } else if (roll < 80) {
      checkResponse(member.heartbeat(api), "heartbeat", "");
    } else if (roll < 84) {
      leave(api);
    } else if (roll < 89) {
      stall(api);
    } else if (roll < 93 && context.streamingEnabled()) {
      stream(api);
    } else {
      LoadPause.pause(Duration.ofMillis(random.nextInt(100)));
    }
  }

  /**
   * Pauses, usually for longer than the session timeout, and then often attempts a stale commit.
   */
  private void stall(Api api) throws IOException, InterruptedException {
    LoadPause.pause(
        context
            .joinRequest()
            .sessionTimeout()
            .multipliedBy(60 + random.nextInt(140))
            .dividedBy(100));
    if (random.nextInt(3) > 0) {
      commit(api);
    }
  }

  private void poll(Api api) throws IOException, InterruptedException {
    String limits = "max_events=" + (1 + random.nextInt(200)) + "&wait_ms=" + random.nextInt(300);
    Api.Reply reply =
        random.nextInt(4) > 0 ? member.poll(api, limits) : member.pollWithoutCursor(api, limits);
    checkResponse(reply, "poll", "");
    if (reply.status() == 200) {
      positionInSync = true;
    }
  }

  private void commit(Api api) throws IOException, InterruptedException {
    int commitType = random.nextInt(3);
    if (commitType == 0 && positionInSync) {
      checkResponse(member.commitPosition(api), "commit", "not_assigned position_lost");
    } else if (commitType == 1 && member.hasCursor()) {
      checkResponse(member.commitCursor(api), "commit", "not_assigned");
    } else if (!member.positions().isEmpty()) {
      checkResponse(member.commitOffsets(api, randomDeliveredOffsets()), "commit", "not_assigned");
    }
  }

  /**
   * Returns offsets to commit for a random subset of the partitions. Occasionally an offset is
   * slightly below the delivered position.
   */
  private Map<Integer, Long> randomDeliveredOffsets() {
    Map<Integer, Long> offsets = new TreeMap<>();
    member
        .positions()
        .forEach((partition, offset) -> {
          if (offsets.isEmpty() || random.nextBoolean()) {
            long rewind = random.nextInt(10) == 0 ? random.nextInt(5) : 0;
            offsets.put(partition, Math.max(0, offset - rewind));
          }
        });
    return offsets;
  }

  /**
   * Leaves the group. The member is discarded first, because the request may take effect even if
   * its response is lost.
   */
  private void leave(Api api) throws IOException, InterruptedException {
    GroupMember leavingMember = member;
    member = null;
    checkResponse(leavingMember.leave(api), leavingMember, "leave", "");
  }

  private void stream(Api api) throws IOException {
    positionInSync = false;
    member.follow(api, Duration.ofMillis(50 + random.nextInt(400)));
  }

  /**
   * Records the response as unexpected unless it is a success, a retriable 503, or a 409 with one
   * of the given space-separated error codes.
   */
  private void checkResponse(Api.Reply reply, String request, String allowedConflicts) {
    checkResponse(reply, member, request, allowedConflicts);
  }

  private void checkResponse(
      Api.Reply reply, GroupMember sender, String request, String allowedConflicts) {
    String code = reply.body().path("code").asString("");
    boolean expected =
        reply.status() / 100 == 2
            || (reply.status() == 503 && reply.body().path("retriable").asBoolean(false))
            || (reply.status() == 409
                && !code.isEmpty()
                && List.of(allowedConflicts.split(" ", -1)).contains(code));
    if (!expected) {
      context.unexpectedResponses().add(request + " by consumer " + sender.id() + ": " + reply);
    }
  }
}
