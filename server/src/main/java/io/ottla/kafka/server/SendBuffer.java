package io.ottla.kafka.server;

import io.ottla.kafka.wire.TransportLayer;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Semaphore;

/**
 * Sizes the kernel's send buffer of one connection. Without an explicit size, the kernel grows each
 * to megabytes. With the usual one, a response of 1 MiB blocks several times, which costs more than
 * copying it. A few connections whose clients read such responses quickly therefore get a large
 * one. Thread-safe, for one writer at a time.
 */
final class SendBuffer {
  /** The number of large buffers per server. Further connections only keep the usual size. */
  static final int MAX_LARGE_BUFFERS = 8;

  static final int USUAL_BYTES = 128 * 1024;
  static final int LARGE_BYTES = 768 * 1024;

  /** A large buffer would hide the progress of a slower client from its timeout. */
  private static final Duration QUICK_WRITE = Duration.ofMillis(100);

  private final TransportLayer transport;
  private final Semaphore largeBuffers;

  // Guarded by this.
  private boolean isLarge;
  private boolean isClientQuick;
  private boolean isClosed;

  /** A blocking write to the socket. */
  interface Write {
    void run() throws IOException;
  }

  SendBuffer(TransportLayer transport, Semaphore largeBuffers) {
    this.transport = transport;
    this.largeBuffers = largeBuffers;
  }

  /** Runs the write of a response with the buffer that suits it. */
  void write(int sizeBytes, Write write) throws IOException {
    boolean isResponseLarge = sizeBytes > 2 * USUAL_BYTES;
    boolean shrinks = resize(isResponseLarge);
    long startNanos = System.nanoTime();
    write.run();
    synchronized (this) {
      isClientQuick = isResponseLarge && System.nanoTime() - startNanos < QUICK_WRITE.toNanos();
      // Only now has the kernel sent what the large buffer held.
      if (shrinks) {
        release();
      }
    }
  }

  /** Returns whether a large buffer has been shrunk. */
  private synchronized boolean resize(boolean isResponseLarge) throws IOException {
    boolean needsLarge = isResponseLarge && isClientQuick;
    if (needsLarge == isLarge || (needsLarge && (isClosed || !largeBuffers.tryAcquire()))) {
      return false;
    }
    isLarge = true;
    transport.setSendBufferBytes(needsLarge ? LARGE_BYTES : USUAL_BYTES);
    return !needsLarge;
  }

  /** Lets another connection have the large buffer, once the socket is closed. */
  synchronized void close() {
    isClosed = true;
    release();
  }

  private synchronized void release() {
    largeBuffers.release(isLarge ? 1 : 0);
    isLarge = false;
  }
}
