package io.ottla.http.server;

import io.ottla.http.problem.HttpErrors;
import io.ottla.http.problem.Problem;
import io.ottla.http.wire.connection.ClientConnection;
import io.ottla.http.wire.connection.HeadMemory;
import io.ottla.http.wire.response.SlowClientMonitor;
import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.EvictableClient;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ServiceError;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.http.HttpCompliance;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpParser;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.AbstractEndPoint;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.internal.HttpConnection;
import org.eclipse.jetty.util.BufferUtil;
import org.jspecify.annotations.Nullable;

/**
 * Jetty's HTTP/1.x connection, with limits on a request whose head is unfinished. Jetty calls no
 * handler at that stage, and bounds only the head's length. This class adds the request timeout and
 * a memory reservation, and parses nothing itself. One thread at a time runs the parser.
 */
final class Http1Connection extends HttpConnection {
  /** The limit on unfinished trailers, for which no memory is reserved. */
  private static final int MAX_TRAILER_BYTES = 4 * 1024;

  /** How long the error response to a rejected head may take before the connection is closed. */
  private static final Duration ERROR_WRITE_TIME = Duration.ofSeconds(2);

  private final Dispatcher dispatcher;
  private final ClientConnection client;
  private boolean hasReceivedInput;
  private int headerCount;
  private int headLengthBytes;

  /** Null unless the parser has run out of input within a head. */
  private volatile @Nullable UnfinishedHead unfinished;

  Http1Connection(
      HttpConfiguration config, Connector connector, EndPoint endPoint, Dispatcher dispatcher) {
    super(config, connector, endPoint);
    this.dispatcher = dispatcher;
    this.client = ClientConnection.of(endPoint);
  }

  ClientConnection client() {
    return client;
  }

  /**
   * Returns whether the current request has enlarged the parser's buffers beyond a connection's
   * allowance. They never shrink, so the connection must be closed after the response.
   */
  boolean hasLargeBuffers() {
    return getParser().getHeaderLength() > HeadMemory.UNTRACKED_BYTES;
  }

  /** Returns the heap that the current request's head occupies, with the parser's buffers. */
  long headSizeBytes(int headers) {
    // A buffer may have twice the capacity that it needed.
    return HeadMemory.sizeBytes(
        (hasLargeBuffers() ? 3L : 1L) * getParser().getHeaderLength(), headers);
  }

  @Override
  protected RequestHandler newRequestHandler() {
    return new RequestHandler() {
      @Override
      public void parsedHeader(HttpField field) {
        headerCount++;
        super.parsedHeader(field);
      }

      @Override
      public boolean headerComplete() {
        headLengthBytes = getParser().getHeaderLength();
        endHead();
        return super.headerComplete();
      }

      @Override
      public void parsedTrailer(HttpField field) {
        // No route reads trailers, so they are not retained.
      }
    };
  }

  @Override
  protected HttpParser newHttpParser(HttpCompliance compliance) {
    HttpConfiguration config = getHttpConfiguration();
    var handler = (HttpParser.RequestHandler) super.newHttpParser(compliance).getHandler();
    HttpParser parser = new LimitedParser(handler, config.getRequestHeaderSize(), compliance);
    parser.setHeaderCacheSize(config.getHeaderCacheSize());
    parser.setHeaderCacheCaseSensitive(config.isHeaderCacheCaseSensitive());
    return parser;
  }

  /** An unfinished head is left to the request timeout, which responds with an error. */
  @Override
  public boolean onIdleExpired(TimeoutException timeout) {
    return unfinished == null && super.onIdleExpired(timeout);
  }

  /**
   * Reads nothing between the rejection of a head and the end of the error response, because Jetty
   * closes a connection whose parser has failed as soon as there is input. It calls this method
   * again after the response.
   */
  @Override
  public void onFillable() {
    UnfinishedHead head = unfinished;
    if (head == null || !head.isRejected() || getEndPoint().isOutputShutdown()) {
      super.onFillable();
    }
  }

  @Override
  public void onClose(@Nullable Throwable cause) {
    endHead();
    super.onClose(cause);
  }

  private void endHead() {
    headerCount = 0;
    UnfinishedHead head = unfinished;
    if (head != null) {
      unfinished = null;
      head.close();
    }
  }

  /** Checks the limits whenever Jetty's parser has consumed its input. */
  private final class LimitedParser extends HttpParser {
    LimitedParser(HttpParser.RequestHandler handler, int maxBytes, HttpCompliance compliance) {
      super(handler, maxBytes, compliance);
    }

    @Override
    public boolean parseNext(ByteBuffer input) {
      if (!hasReceivedInput && input.hasRemaining()) {
        hasReceivedInput = true;
        if (dispatcher.kafkaClients().detect(input, client.address())) {
          BufferUtil.clear(input);
          client.close();
        }
      }
      boolean hasEvent = super.parseNext(input);
      if (inHeaderState() && getHeaderLength() > 0) {
        checkUnfinishedHead();
      } else if (isState(State.TRAILER)
          && getHeaderLength() - headLengthBytes > MAX_TRAILER_BYTES) {
        badMessage(new HttpException.RuntimeException(HttpStatus.BAD_REQUEST_400));
      }
      return hasEvent;
    }

    private void checkUnfinishedHead() {
      if (isStart()) {
        return; // empty lines between requests occupy no memory
      }
      UnfinishedHead head = unfinished;
      if (head == null) {
        head = new UnfinishedHead();
        unfinished = head;
        dispatcher.slowClients().beginReceive(head, getBeginNanoTime());
      }
      ServiceError error = head.check(headSizeBytes(headerCount));
      if (error != null) {
        head.onRejected();
        badMessage(
            new HttpException.RuntimeException(
                Problem.statusOf(error.code()), error.detail(), error.exception()));
      } else if (!client.isOpen()) {
        head.close(); // the connection was closed concurrently
      }
    }
  }

  /** The deadline and the memory of a head that has partly arrived. Thread-safe. */
  private final class UnfinishedHead implements SlowClientMonitor.Receiver {
    private final long startNanos = System.nanoTime();
    private final MemoryReservation memory =
        new MemoryReservation(
            dispatcher
                .requestPool()
                .shareOf(
                    Claimant.UNAUTHENTICATED,
                    EvictableClient.of(
                        () -> Duration.ofNanos(System.nanoTime() - startNanos), client::close)));
    private final AtomicBoolean isWakingParser = new AtomicBoolean();
    private volatile @Nullable ServiceError expiry;
    private volatile @Nullable Long rejectedAtNanos;

    /** Returns the error that ends the request, if any. May wait for memory. */
    @Nullable ServiceError check(long sizeBytes) {
      boolean hasMemory =
          sizeBytes <= HeadMemory.UNTRACKED_BYTES
              || memory.ensureReserved(sizeBytes, HeadMemory.TIMEOUT);
      return hasMemory ? expiry : HttpErrors.OVERLOADED;
    }

    void onRejected() {
      rejectedAtNanos = System.nanoTime();
    }

    boolean isRejected() {
      return rejectedAtNanos != null;
    }

    @Override
    public boolean isUnansweredHead() {
      return !getEndPoint().isOutputShutdown();
    }

    @Override
    public void expire(ServiceError error) {
      expiry = error;
      if (isWakingParser.compareAndSet(false, true)) {
        Thread.ofVirtual().name("request-timeout").start(this::wakeParser);
      }
    }

    /**
     * Runs the parser as if input had arrived, so that the error is raised by its own thread.
     * Closes the connection if that has happened and the response takes too long.
     */
    private void wakeParser() {
      try {
        Long rejectedAt = rejectedAtNanos;
        if (rejectedAt == null) {
          ((AbstractEndPoint) getEndPoint()).getFillInterest().fillable();
        } else if (System.nanoTime() - rejectedAt > ERROR_WRITE_TIME.toNanos()) {
          client.close();
        }
      } finally {
        isWakingParser.set(false);
      }
    }

    void close() {
      dispatcher.slowClients().endReceive(this);
      memory.close();
    }
  }
}
