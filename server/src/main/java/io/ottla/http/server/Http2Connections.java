package io.ottla.http.server;

import io.ottla.http.wire.connection.ClientConnection;
import io.ottla.http.wire.connection.HeadMemory;
import io.ottla.platform.memory.MemoryReservation;
import java.util.concurrent.atomic.AtomicInteger;
import org.eclipse.jetty.http2.BufferingFlowControlStrategy;
import org.eclipse.jetty.http2.ErrorCode;
import org.eclipse.jetty.http2.HTTP2Connection;
import org.eclipse.jetty.http2.HTTP2Session;
import org.eclipse.jetty.http2.api.Session;
import org.eclipse.jetty.http2.api.Stream;
import org.eclipse.jetty.http2.frames.DataFrame;
import org.eclipse.jetty.http2.frames.Frame;
import org.eclipse.jetty.http2.server.HTTP2ServerConnectionFactory;
import org.eclipse.jetty.io.AbstractEndPoint;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.WindowRateControl;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.jspecify.annotations.Nullable;

/**
 * Creates Jetty's HTTP/2 connections, with limits on what a client can make them hold.
 *
 * <h2>Limits</h2>
 *
 * <p>The budget allows for one request per connection. Each further concurrent request on an HTTP/2
 * connection therefore counts as a connection: it gets {@code 429 too_many_connections} at the
 * limit of its address or owner, before it is counted. At the total, a new connection or an owner's
 * request evicts the oldest connection without an owner. If there is none, it is closed or gets
 * {@code 503 overloaded}.
 *
 * <ul>
 *   <li>A connection may have 128 concurrent requests. Further streams are refused.
 *   <li>It is closed if it sends more than 256 resets, pings, settings and empty frames per second,
 *       or an unfinished block of headers above 32 KiB. So it is if more than 512 frames arrive
 *       during one blocked write, apart from the data of open streams.
 *   <li>The client waits once handlers have not read 128 KiB of one request, or 512 KiB in total.
 *       The frames of those bytes are reserved from the request pool for the connection's owner,
 *       and a stream is reset if that fails.
 * </ul>
 */
final class Http2Connections extends HTTP2ServerConnectionFactory {
  /** The concurrent requests per connection. RFC 9113, 6.5.2, recommends at least 100. */
  static final int MAX_STREAMS = 128;

  /**
   * The frames per second that cause work but carry no request, such as resets, pings, settings and
   * empty frames. A client that sends more is disconnected. A page can cancel all its streams.
   */
  static final int MAX_CONTROL_FRAMES_PER_SECOND = 2 * MAX_STREAMS;

  /** Enough to open, extend and cancel every stream while a single write is in progress. */
  private static final int MAX_FRAMES_PER_WRITE = 4 * MAX_STREAMS;

  /** The bytes of one body that may arrive before its handler reads them. */
  private static final int STREAM_WINDOW_BYTES = 128 * 1024;

  /** Larger than a stream's window, so that a paused upload does not block other requests. */
  private static final int CONNECTION_WINDOW_BYTES = 4 * STREAM_WINDOW_BYTES;

  /** Every response occupies a buffer of this size until its headers have been sent. */
  private static final int MAX_RESPONSE_HEADER_BYTES = 32 * 1024;

  private final Dispatcher dispatcher;

  Http2Connections(HttpConfiguration config, Dispatcher dispatcher) {
    super(new HttpConfiguration(config));
    getHttpConfiguration().setMaxResponseHeaderSize(MAX_RESPONSE_HEADER_BYTES);
    this.dispatcher = dispatcher;
    setMaxConcurrentStreams(MAX_STREAMS);
    setRateControlFactory(new WindowRateControl.Factory(MAX_CONTROL_FRAMES_PER_SECOND));
    setInitialStreamRecvWindow(STREAM_WINDOW_BYTES);
    setInitialSessionRecvWindow(CONNECTION_WINDOW_BYTES);
    setConnectProtocolEnabled(false);
    setFlowControlStrategyFactory(MeteredFlowControl::new);
  }

  @Override
  public Connection newConnection(Connector connector, EndPoint endPoint) {
    HTTP2Connection connection = (HTTP2Connection) super.newConnection(connector, endPoint);
    var flowControl = (MeteredFlowControl) connection.getSession().getFlowControlStrategy();
    flowControl.attach(connection);
    connection.addEventListener(flowControl);
    connection.getSession().addEventListener(new BlockedWriteLimit((AbstractEndPoint) endPoint));
    return connection;
  }

  /**
   * Closes the connection of a client that keeps sending frames while it does not read. Jetty
   * continues to parse as long as it has input, and queues each window update and each reply until
   * its write completes. The data of open streams is left to {@link MeteredFlowControl}.
   * Thread-safe.
   */
  private static final class BlockedWriteLimit implements HTTP2Session.FrameListener {
    private final AbstractEndPoint endPoint;
    private final AtomicInteger frames = new AtomicInteger();

    BlockedWriteLimit(AbstractEndPoint endPoint) {
      this.endPoint = endPoint;
    }

    @Override
    public void onIncomingFrame(Session session, Frame frame) {
      if (frame instanceof DataFrame data && session.getStream(data.getStreamId()) != null) {
        return;
      }
      if (endPoint.getWriteFlusher().isPending()
          && frames.incrementAndGet() > MAX_FRAMES_PER_WRITE) {
        ClientConnection.of(endPoint).close();
      }
    }

    @Override
    public void onOutgoingFrame(Session session, Frame frame) {
      frames.set(0);
    }
  }

  /**
   * Reserves memory for the data frames that handlers have not read. The windows bound only their
   * payload, but each frame is an object, and retains the whole buffer into which it was read. A
   * stream whose frame gets no memory is reset. Thread-safe; the lock guards all fields.
   */
  private final class MeteredFlowControl extends BufferingFlowControlStrategy
      implements Connection.Listener {
    private static final int FRAME_OVERHEAD_BYTES = 256;
    private static final int UNTRACKED_BYTES = 2 * HeadMemory.UNTRACKED_BYTES;

    private @Nullable Connection connection;

    /** Null while the frames fit into a connection's allowance. */
    private @Nullable MemoryReservation memory;

    private long lastBytesIn;
    private long payloadBytes;
    private long retainedBytes;
    private int frames;

    MeteredFlowControl() {
      super(0.5f);
    }

    synchronized void attach(Connection newConnection) {
      connection = newConnection;
    }

    @Override
    public void onDataReceived(Session session, @Nullable Stream stream, int lengthBytes) {
      super.onDataReceived(session, stream, lengthBytes);
      if (lengthBytes > 0 && !tryAddFrame(lengthBytes) && stream != null) {
        ((HTTP2Session) session)
            .onStreamFailure(stream.getId(), ErrorCode.ENHANCE_YOUR_CALM_ERROR.code, "overloaded");
      }
    }

    private synchronized boolean tryAddFrame(int lengthBytes) {
      if (connection == null) {
        return false;
      }
      boolean isInNewBuffer = connection.getBytesIn() != lastBytesIn || frames == 0;
      lastBytesIn = connection.getBytesIn();
      frames++;
      payloadBytes += lengthBytes;
      retainedBytes += FRAME_OVERHEAD_BYTES + (isInNewBuffer ? getInputBufferSize() : 0);
      if (retainedBytes <= UNTRACKED_BYTES) {
        return true;
      }
      if (memory == null) {
        ClientConnection client = ClientConnection.of(connection.getEndPoint());
        memory = new MemoryReservation(dispatcher.requestPool().shareOf(client.owner()));
      }
      return memory.tryReserve(Math.max(0, retainedBytes - memory.reservedBytes()));
    }

    @Override
    public void onDataConsumed(Session session, @Nullable Stream stream, int lengthBytes) {
      if (lengthBytes > 0) {
        removeFrame(lengthBytes);
      }
      super.onDataConsumed(session, stream, lengthBytes);
    }

    /** It is unknown which frame was read, so it counts as an average one. */
    private synchronized void removeFrame(int lengthBytes) {
      payloadBytes -= lengthBytes;
      if (payloadBytes <= 0 || frames <= 1) {
        releaseAll();
        return;
      }
      retainedBytes -= retainedBytes / frames;
      frames--;
      if (memory != null) {
        memory.release(Math.max(0, memory.reservedBytes() - retainedBytes));
      }
    }

    private synchronized void releaseAll() {
      payloadBytes = 0;
      retainedBytes = 0;
      frames = 0;
      if (memory != null) {
        memory.close();
        memory = null;
      }
    }

    @Override
    public synchronized void onClosed(Connection closed) {
      connection = null;
      releaseAll();
    }
  }
}
