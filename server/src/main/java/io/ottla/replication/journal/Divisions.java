package io.ottla.replication.journal;

import io.ottla.platform.concurrent.Uninterruptibles;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The operations on a Ratis division (one replica) that its public interface does not offer.
 * Stateless.
 */
public final class Divisions {
  private static final Logger LOG = LoggerFactory.getLogger(Divisions.class);

  private Divisions() {}

  /** Appends a leader's entries on the calling thread, without the server's thread handoff. */
  public static CompletableFuture<AppendEntriesReplyProto> append(
      RaftServer.Division follower, AppendEntriesRequestProto request) throws IOException {
    return ((RaftServerAsynchronousProtocol) follower).appendEntriesAsync(request);
  }

  /** Appends a proposal on the calling thread, without the server's thread handoff. */
  public static CompletableFuture<RaftClientReply> submit(
      RaftServer.Division leader, RaftClientRequest request) throws IOException {
    return ((RaftClientAsynchronousProtocol) leader).submitClientRequestAsync(request);
  }

  /** Closes divisions in parallel, and blocks until all are closed. Failures are logged. */
  public static void closeAll(List<RaftServer.Division> divisions) {
    List<Thread> closers =
        divisions.stream()
            .map(division -> Thread.ofPlatform().name("ottla-close").start(() -> close(division)))
            .toList();
    for (Thread closer : closers) {
      Uninterruptibles.await(() -> closer.join());
    }
  }

  private static void close(RaftServer.Division division) {
    try {
      division.close();
    } catch (RuntimeException | Error e) {
      LOG.warn("failed to close replica: division={}", division, e);
    }
  }
}
