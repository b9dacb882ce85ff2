package io.ottla.replication.transport;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.jspecify.annotations.Nullable;

/**
 * The gate through which entries from other machines enter one replica's journal. Thread-safe.
 *
 * <p>Always true: a request with entries is handed to the engine only after the one before it was
 * forced or has failed, whatever became of that one's connection.
 *
 * <p>Without the gate, an ack could be wrong. A leader that gets no reply sends the same entries
 * again. The engine then finds them in the journal and acks them at once, although the first
 * request still waits for the disk. The leader would count a majority that a power cut undoes.
 *
 * <p>At most one request waits at the gate. Each later request takes the place of the one that
 * waits, since a leader waits only for the reply to its latest. So a disk that hangs gathers no
 * requests in memory.
 */
final class AppendGate {
  /** The reply to the request that is being appended; null if there is none. Guarded by this. */
  private @Nullable CompletableFuture<AppendEntriesReplyProto> inside;

  /** The number of requests that came to the gate. Guarded by this. */
  private long came;

  private boolean closed;

  /** Hands a request to the engine. */
  @FunctionalInterface
  interface EngineAppend {
    CompletableFuture<AppendEntriesReplyProto> begin() throws IOException;
  }

  /**
   * Appends when it is this request's turn, and waits until its entries are forced.
   *
   * @throws IOException if the request was not appended, or if the replica was closed
   */
  AppendEntriesReplyProto pass(EngineAppend append) throws IOException {
    CompletableFuture<AppendEntriesReplyProto> reply = new CompletableFuture<>();
    enter(reply);
    try {
      var _ =
          append
              .begin()
              .whenComplete(
                  (found, failure) -> {
                    leave();
                    if (failure == null) {
                      reply.complete(found);
                    } else {
                      reply.completeExceptionally(failure);
                    }
                  });
    } catch (Throwable e) {
      leave();
      throw e;
    }
    return Replies.await(reply);
  }

  private synchronized void enter(CompletableFuture<AppendEntriesReplyProto> request)
      throws IOException {
    long number = ++came;
    notifyAll();
    while (inside != null && number == came && !closed) {
      try {
        wait();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException("interrupted before the entries were appended", e);
      }
    }
    if (closed) {
      throw new IOException("the replica takes part no more");
    }
    if (number != came) {
      throw new IOException("not appended: a later request took its place");
    }
    inside = request;
  }

  private synchronized void leave() {
    inside = null;
    notifyAll();
  }

  /**
   * Lets nothing in any more. Ratis may never answer what its closed journal still had to force, so
   * nobody waits for that any longer.
   */
  void close() {
    CompletableFuture<AppendEntriesReplyProto> left;
    synchronized (this) {
      closed = true;
      left = inside;
      notifyAll();
    }
    if (left != null) {
      left.completeExceptionally(new IOException("the replica was closed"));
    }
  }
}
