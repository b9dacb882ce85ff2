package io.ottla.http.wire.response;

import io.helidon.common.buffers.DataReader;
import io.ottla.http.wire.response.SlowClients.WatchedClient;
import java.util.concurrent.CountDownLatch;

/**
 * Notices when a client that waits for its answer closes its connection. Without a watch, only a
 * write to the connection would show this. The watch reads from the connection, so nobody else may
 * read before {@link #awaitInput} has returned. Bytes that arrive are left where they are, and end
 * the watch.
 *
 * <p>Used by the connection's thread. Once it is started, it watches on a virtual thread of its
 * own.
 */
public final class DisconnectDetector {
  private final WatchedClient client;
  private final CountDownLatch over = new CountDownLatch(1);
  private boolean started;
  private volatile boolean isGone;

  public DisconnectDetector(WatchedClient client) {
    this.client = client;
  }

  /** Starts the watch. It calls {@code gone}, on its own thread, when the connection ends. */
  public void start(Runnable gone) {
    if (started) {
      throw new IllegalStateException("one watch per request");
    }
    started = true;
    Thread.ofVirtual()
        .name("client-watch")
        .start(
            () -> {
              try {
                isGone = ends(client.connection().dataReader());
                if (isGone) {
                  gone.run();
                }
              } finally {
                over.countDown();
              }
            });
  }

  /**
   * Waits until the client has sent something or has disconnected. Returns at once if there is no
   * watch.
   *
   * @return whether the client's next request can be read
   */
  public boolean awaitInput() throws InterruptedException {
    if (started) {
      over.await();
    }
    return !isGone;
  }

  private static boolean ends(DataReader reader) {
    try {
      reader.ensureAvailable();
      return false;
    } catch (RuntimeException | Error e) {
      // Helidon has several ways to say that the connection has ended. If the watch itself has
      // failed, the stream ends as well, and its client comes back.
      return true;
    }
  }
}
