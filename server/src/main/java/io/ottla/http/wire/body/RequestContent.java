package io.ottla.http.wire.body;

import io.ottla.http.wire.connection.StallTimer;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.ReentrantLock;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpHeaderValue;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.thread.Invocable;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.jspecify.annotations.Nullable;

/**
 * Reads a request body from Jetty with blocking calls, without decompressing it. One thread reads;
 * the other methods are thread-safe.
 *
 * <p>Unlike with Jetty's input stream, another thread can end a wait, and the request can complete
 * while the reader is still waiting. The lock guards all use of the request, which never blocks.
 */
public final class RequestContent implements ByteSource, AutoCloseable {
  /** The content length of a body whose size is not declared. */
  public static final long UNKNOWN_LENGTH = -1;

  private final Request request;
  private final StallTimer timer;
  private final boolean isHttp2;
  private final long contentLength;
  private final ReentrantLock lock = new ReentrantLock();
  private final Semaphore wakeUps = new Semaphore(0);

  /** The chunk being read, or null if the next one has not arrived. */
  private Content.@Nullable Chunk chunk;

  private boolean closed;
  private volatile boolean demandPending;
  private volatile boolean started;
  private volatile boolean complete;
  private volatile @Nullable ServiceError expiry;

  /** Creates an unread body. Call {@link #close} before the request completes. */
  public RequestContent(Request request, StallTimer timer) {
    this.request = request;
    this.timer = timer;
    this.isHttp2 = request.getConnectionMetaData().getHttpVersion() == HttpVersion.HTTP_2;
    long declaredLength = request.getLength();
    if (isHttp2) {
      // A request without a body declares no length, but its stream has already ended.
      chunk = declaredLength <= 0 ? request.read() : null;
      complete = chunk != null && chunk.isLast() && chunk.isEmpty() && chunk.getFailure() == null;
    } else {
      complete =
          declaredLength <= 0 && !request.getHeaders().contains(HttpHeader.TRANSFER_ENCODING);
    }
    this.contentLength = complete ? 0 : Math.max(UNKNOWN_LENGTH, declaredLength);
  }

  /** Returns the declared size: 0 if there is no body, or {@link #UNKNOWN_LENGTH}. */
  long contentLength() {
    return contentLength;
  }

  /** Returns whether the entire body has been read, so that the next request can follow. */
  public boolean isComplete() {
    return complete;
  }

  /**
   * Returns whether the client is still waiting for {@code 100 Continue}, which Jetty sends when a
   * read has to wait.
   */
  boolean isAwaitingContinue() {
    return !started
        && request.getHeaders().contains(HttpHeader.EXPECT, HttpHeaderValue.CONTINUE.asString());
  }

  /** Makes reads fail with the given error instead of waiting for the client. */
  public void expire(ServiceError error) {
    expiry = error;
    wakeUps.release();
  }

  @Override
  public int read(byte[] buffer, int from, int length) {
    if (complete || length == 0) {
      return complete ? -1 : 0;
    }
    started = true;
    int bytesRead = tryRead(buffer, from, length);
    while (bytesRead == 0) {
      ServiceError error = expiry;
      if (error != null) {
        throw error.exception();
      }
      timer.beginWait();
      wakeUps.acquireUninterruptibly();
      timer.endWait();
      bytesRead = tryRead(buffer, from, length);
    }
    timer.recordProgress(Math.max(0, bytesRead));
    return bytesRead;
  }

  /** Returns 0 if nothing has arrived, in which case Jetty will wake the reader. */
  private int tryRead(byte[] buffer, int from, int length) {
    lock.lock();
    try {
      if (closed) {
        throw incomplete();
      }
      while (!complete && !demandPending) {
        Content.Chunk current = chunk == null ? request.read() : chunk;
        if (current == null) {
          demandPending = true;
          request.demand(Invocable.from(InvocationType.NON_BLOCKING, this::onContentAvailable));
        } else {
          int bytesRead = consume(current, buffer, from, length);
          if (bytesRead > 0) {
            return bytesRead;
          }
        }
      }
      return complete ? -1 : 0;
    } finally {
      lock.unlock();
    }
  }

  private void onContentAvailable() {
    demandPending = false;
    wakeUps.release();
  }

  /** Ignores a transient failure, which is Jetty's idle timeout. The callers have their own. */
  private int consume(Content.Chunk current, byte[] buffer, int from, int length) {
    if (Content.Chunk.isFailure(current, true)) {
      EndPoint endPoint = request.getConnectionMetaData().getConnection().getEndPoint();
      throw isHttp2 || endPoint.isInputShutdown() ? incomplete() : malformed();
    }
    int bytesRead = current.get(buffer, from, length);
    if (current.hasRemaining()) {
      chunk = current;
    } else {
      chunk = null;
      complete = current.isLast();
      current.release();
    }
    return bytesRead;
  }

  /** Returns the error for a truncated body. */
  static ServiceException incomplete() {
    return new ServiceException(ErrorCode.BODY_INCOMPLETE, "The request body ended unexpectedly.");
  }

  private static ServiceException malformed() {
    return new ServiceException(
        ErrorCode.BAD_REQUEST, "The chunked encoding of the request body is malformed.");
  }

  /** Makes a waiting read and all later ones fail. */
  @Override
  public void close() {
    lock.lock();
    try {
      closed = true;
      if (chunk != null) {
        chunk.release();
        chunk = null;
      }
    } finally {
      lock.unlock();
    }
    wakeUps.release();
  }
}
