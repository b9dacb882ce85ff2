package io.ottla.http.wire.connection;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.eclipse.jetty.io.AbstractEndPoint;
import org.eclipse.jetty.server.internal.HttpConnection;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;

/**
 * Detects that an HTTP/1.x client has closed its connection while waiting for a response. Jetty
 * does not read between the end of a request and the end of its response, so only a write would
 * reveal this. Thread-safe.
 *
 * <p>The detector reads one byte. If that is the start of a pipelined request, it is returned to
 * Jetty and detection ends. The lock guards changes of {@code stopped}, and is held during that
 * read, which does not block.
 */
final class DisconnectDetector implements Callback {
  private final HttpConnection connection;
  private final AbstractEndPoint endPoint;
  private final Runnable onDisconnect;
  private volatile boolean stopped;

  DisconnectDetector(HttpConnection connection, Runnable onDisconnect) {
    this.connection = connection;
    this.endPoint = (AbstractEndPoint) connection.getEndPoint();
    this.onDisconnect = onDisconnect;
  }

  /** Starts detection. The request's body must have been read. */
  void start() {
    if (endPoint.isInputShutdown()) {
      onDisconnect.run();
    } else if (connection.isRequestBufferEmpty()) {
      awaitInput();
    }
  }

  private synchronized void awaitInput() {
    if (!stopped) {
      endPoint.tryFillInterested(this);
    }
  }

  /** Ends detection, which must happen before Jetty reads the next request. */
  synchronized void stop() {
    stopped = true;
    endPoint.getFillInterest().onFail(new CloseConnectionException("Detection has ended."));
  }

  @Override
  public void succeeded() {
    if (isEndOfStream()) {
      onDisconnect.run();
    }
  }

  private synchronized boolean isEndOfStream() {
    if (stopped) {
      return false;
    }
    ByteBuffer next = BufferUtil.allocate(1);
    try {
      int bytesRead = endPoint.fill(next);
      if (bytesRead > 0) {
        connection.onUpgradeTo(next);
      } else if (bytesRead == 0) {
        awaitInput();
      }
      return bytesRead < 0;
    } catch (IOException e) {
      return true;
    }
  }

  @Override
  public void failed(Throwable cause) {
    if (!stopped) {
      onDisconnect.run();
    }
  }
}
