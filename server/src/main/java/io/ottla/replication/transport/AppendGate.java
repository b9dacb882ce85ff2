package io.ottla.replication.transport;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.jspecify.annotations.Nullable;

/**
 * Serializes appends from remote leaders to one replica's journal. Thread-safe.
 *
 * <p>Invariant: a request with entries is passed to Ratis only after the previous one has been
 * fsynced or has failed, even if the previous request's connection has closed.
 *
 * <p>This prevents premature acks. A leader that gets no reply resends the same entries. Ratis
 * would find them in the journal and ack them immediately, although the first request is still
 * waiting for its fsync. The leader would then commit entries that a power failure could remove
 * from the majority.
 *
 * <p>At most one request waits. A newer request supersedes the waiting one, since a leader only
 * awaits the reply to its latest request. Requests therefore do not accumulate in memory while a
 * disk is hung.
 */
final class AppendGate {
  /** The reply future of the append in progress, or null if there is none. Guarded by this. */
  private @Nullable CompletableFuture<AppendEntriesReplyProto> inFlight;

  /** Sequence number of the most recent request. Guarded by this. */
  private long lastTicket;

  private boolean closed;

  /** Submits an append request to Ratis. */
  @FunctionalInterface
  interface RatisAppend {
    CompletableFuture<AppendEntriesReplyProto> start() throws IOException;
  }

  /**
   * Waits for the previous append, and starts this one.
   *
   * @return the reply, which completes once the entries are fsynced or the replica is closed
   * @throws IOException if the request was superseded or could not be started
   */
  CompletableFuture<AppendEntriesReplyProto> execute(RatisAppend append) throws IOException {
    CompletableFuture<AppendEntriesReplyProto> reply = new CompletableFuture<>();
    enter(reply);
    try {
      var _ =
          append
              .start()
              .whenComplete((result, failure) -> {
                leave();
                if (failure == null) {
                  reply.complete(result);
                } else {
                  reply.completeExceptionally(failure);
                }
              });
    } catch (Throwable e) {
      leave();
      throw e;
    }
    return reply;
  }

  private synchronized void enter(CompletableFuture<AppendEntriesReplyProto> reply)
      throws IOException {
    long ticket = ++lastTicket;
    notifyAll();
    while (inFlight != null && ticket == lastTicket && !closed) {
      try {
        wait();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException("interrupted before the entries were appended", e);
      }
    }
    if (closed) {
      throw new IOException("the replica is no longer running");
    }
    if (ticket != lastTicket) {
      throw new IOException("not appended: superseded by a later request");
    }
    inFlight = reply;
  }

  private synchronized void leave() {
    inFlight = null;
    notifyAll();
  }

  /**
   * Rejects further requests and fails the one in progress, because Ratis may never complete an
   * append that was awaiting an fsync when the journal closed.
   */
  void close() {
    CompletableFuture<AppendEntriesReplyProto> pending;
    synchronized (this) {
      closed = true;
      pending = inFlight;
      notifyAll();
    }
    if (pending != null) {
      pending.completeExceptionally(new IOException("the replica was closed"));
    }
  }
}
