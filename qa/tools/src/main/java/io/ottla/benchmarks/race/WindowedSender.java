package io.ottla.benchmarks.race;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limits the unacknowledged records of a client that has no bounded buffer of its own. One owner at
 * a time.
 */
final class WindowedSender implements RecordSender {
  private static final int MAX_IN_FLIGHT = 2_000;

  private final Semaphore window = new Semaphore(MAX_IN_FLIGHT);
  private final AsyncSend send;
  private final AutoCloseable connection;

  /** Starts to send a record. */
  interface AsyncSend {
    void start(byte[] value, RecordSender.Completion completion) throws IOException;
  }

  WindowedSender(AsyncSend send, AutoCloseable connection) {
    this.send = send;
    this.connection = connection;
  }

  @Override
  public void send(byte[] value, RecordSender.Completion completion) {
    acquire(1);
    try {
      send.start(
          value,
          failure -> {
            completion.accept(failure);
            window.release();
          });
    } catch (IOException e) {
      window.release();
      throw new UncheckedIOException(e);
    }
  }

  private void acquire(int permits) {
    try {
      if (!window.tryAcquire(permits, Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        throw new IllegalStateException("no acknowledgement within " + Await.TIMEOUT);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    acquire(MAX_IN_FLIGHT);
    try {
      connection.close();
    } catch (Exception e) {
      throw new IllegalStateException("failed to close the connection", e);
    }
  }
}
