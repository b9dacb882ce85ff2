package io.ottla.http.wire.response;

import io.helidon.common.buffers.DataReader;
import io.ottla.http.wire.response.SlowClientMonitor.MonitoredClient;
import java.util.concurrent.CountDownLatch;

/**
 * Detects that a client has closed its connection while waiting for a response. Otherwise only a
 * write would reveal this. The detector reads from the connection, so no other thread may read
 * until {@link #awaitInput} returns. If data arrives, detection ends and the data stays buffered.
 *
 * <p>Used by the connection's thread. Detection runs on a separate virtual thread.
 */
public final class DisconnectDetector {
  private final MonitoredClient client;
  private final CountDownLatch finished = new CountDownLatch(1);
  private boolean started;
  private volatile boolean disconnected;

  public DisconnectDetector(MonitoredClient client) {
    this.client = client;
  }

  /**
   * Starts detection. May be called at most once.
   *
   * @param onDisconnect called on the detector's thread if the client disconnects
   */
  public void start(Runnable onDisconnect) {
    if (started) {
      throw new IllegalStateException("disconnect detector is already started");
    }
    started = true;
    Thread.ofVirtual()
        .name("disconnect-detector")
        .start(
            () -> {
              try {
                disconnected = isEndOfStream(client.connection().dataReader());
                if (disconnected) {
                  onDisconnect.run();
                }
              } finally {
                finished.countDown();
              }
            });
  }

  /**
   * Blocks until the client sends data or disconnects. Returns immediately if detection was not
   * started.
   *
   * @return false if a disconnect was detected
   */
  public boolean awaitInput() throws InterruptedException {
    if (started) {
      finished.await();
    }
    return !disconnected;
  }

  private static boolean isEndOfStream(DataReader reader) {
    try {
      reader.ensureAvailable();
      return false;
    } catch (RuntimeException | Error e) {
      // Helidon reports a closed connection through several exception types. Any other failure also
      // ends the stream, and the client reconnects.
      return true;
    }
  }
}
