package io.ottla.replication.remote;

import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerClient;
import io.ottla.replication.rpc.PeerConnection;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/**
 * A thread that makes calls to one service, one after the other. It has a connection of its own, or
 * uses those that its client keeps. Thread-safe; callers never wait.
 *
 * <p>The thread is one of the operating system. A virtual thread for each call needs three more
 * thread switches until its caller has the answer, and they cost more than the call itself.
 *
 * <p>Always true: each call gets an answer or a failure, also if the lane is closed.
 */
final class SerialRpcSender implements AutoCloseable {
  private final PeerClient client;
  private final ThreadFactory threads;
  private final boolean hasOwnConnection;
  private final BlockingQueue<QueuedCall> waiting = new LinkedBlockingQueue<>();
  private volatile @Nullable PeerConnection connection;
  private volatile boolean closed;

  /** Guarded by this. */
  private boolean hasThread;

  /** Makes the request, as this may take a while for many entries. */
  interface FrameSupplier {
    Frame frame() throws IOException;
  }

  private record QueuedCall(
      FrameSupplier request, Duration limit, CompletableFuture<Frame> answer) {}

  /** Wakes the thread, so that it ends. */
  private static final QueuedCall END =
      new QueuedCall(
          () -> {
            throw new IOException("the lane is closed");
          },
          Duration.ZERO,
          new CompletableFuture<>());

  /**
   * Creates a lane that connects at its first call.
   *
   * @param threads makes the lane's thread at the first call
   */
  SerialRpcSender(PeerClient client, ThreadFactory threads, boolean hasOwnConnection) {
    this.hasOwnConnection = hasOwnConnection;
    this.client = client;
    this.threads = threads;
  }

  /**
   * Sends a request after those before it.
   *
   * @param limit the usual time for the answer, once the request's turn has come
   */
  CompletableFuture<Frame> call(FrameSupplier request, Duration limit) {
    CompletableFuture<Frame> answer = new CompletableFuture<>();
    try {
      ensureThread();
    } catch (OutOfMemoryError e) { // the system lets this process have no more threads
      answer.completeExceptionally(new IOException("no thread for calls to another node", e));
      return answer;
    }
    waiting.add(new QueuedCall(request, limit, answer));
    if (closed) {
      failAll(); // the thread may have ended before
    }
    return answer;
  }

  private synchronized void ensureThread() {
    if (!hasThread && !closed) {
      threads.newThread(this::run).start();
      hasThread = true;
    }
  }

  private void run() {
    while (!closed) {
      try {
        QueuedCall next = waiting.take();
        exchange(next);
      } catch (InterruptedException e) {
        close(); // nobody interrupts it, but then it has to end
      }
    }
    failAll();
  }

  private void exchange(QueuedCall call) {
    try {
      Frame answer =
          hasOwnConnection
              ? connected().call(call.request().frame(), client.limit(call.limit()))
              : client.call(call.request().frame(), call.limit());
      call.answer().complete(answer);
    } catch (Throwable e) { // whatever it is, the caller must learn that there is no answer
      call.answer().completeExceptionally(e);
    }
  }

  private PeerConnection connected() throws IOException {
    PeerConnection found = connection;
    if (found == null) {
      found = client.connect(() -> !closed);
      connection = found;
    }
    if (closed) {
      found.close();
      throw new IOException("the link is closed");
    }
    return found;
  }

  private void failAll() {
    for (QueuedCall left = waiting.poll(); left != null; left = waiting.poll()) {
      left.answer().completeExceptionally(new IOException("the link is closed"));
    }
  }

  /** Ends all calls. One that is under way on a kept connection may still be answered. */
  @Override
  public void close() {
    closed = true;
    PeerConnection found = connection;
    if (found != null) {
      found.close();
    }
    waiting.add(END);
  }
}
