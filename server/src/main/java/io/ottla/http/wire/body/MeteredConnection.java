package io.ottla.http.wire.body;

import io.helidon.common.buffers.DataReader;
import io.helidon.common.buffers.DataWriter;
import io.helidon.common.socket.HelidonSocket;
import io.helidon.common.socket.PeerInfo;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.ListenerContext;
import io.helidon.webserver.Router;
import io.helidon.webserver.ServerConnectionException;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * A connection wrapper that accounts for the memory used by request headers. It counts the received
 * bytes plus the objects that Helidon allocates per line, which are far larger than a short line.
 *
 * <p>Headers of typical size reserve no pool memory, because the connection limit bounds their
 * total. Larger headers hold a reservation until the response is sent. Bodies are accounted for by
 * their readers. Confined to the connection's thread.
 */
public final class MeteredConnection implements ConnectionContext, AutoCloseable {
  /** Thrown if memory for the request headers cannot be reserved. The connection must be closed. */
  public static final class NoMemoryException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private NoMemoryException() {
      super("cannot reserve memory for request headers", null, false, false);
    }
  }

  private static final int UNTRACKED_HEADER_BYTES = 8 * 1024;

  /** The estimated heap overhead per header: its name and value objects and its map entry. */
  private static final int LINE_OVERHEAD_BYTES = 256;

  private static final byte[] EMPTY = {};

  private final ConnectionContext connection;
  private final HelidonSocket socket;
  private final DataReader reader;
  private final MemoryReservation memory;
  private final boolean isForwarded;

  /** The result of the last socket read. Its tail may belong to the next request. */
  private byte[] lastRead = EMPTY;

  private boolean inHeaders = true;

  /**
   * Whether a byte other than CR or LF has been read for this request. Leading empty lines do not
   * end the headers.
   */
  private boolean requestStarted;

  private boolean lineHasContent;
  private long headerBytes;

  public MeteredConnection(ConnectionContext connection, MemoryPool requestPool) {
    this(connection, requestPool, false);
  }

  /**
   * Wraps a connection.
   *
   * @param isForwarded whether the connection is forwarded by another node, which has already
   *     checked the host and origin of its requests
   */
  public MeteredConnection(
      ConnectionContext connection, MemoryPool requestPool, boolean isForwarded) {
    this.isForwarded = isForwarded;
    this.connection = connection;
    this.socket = connection.serverSocket();
    this.reader = DataReader.create(this::read);
    this.memory = new MemoryReservation(requestPool);
  }

  private byte @Nullable [] read() {
    byte[] data;
    try {
      data = socket.get();
    } catch (UncheckedIOException e) {
      throw new ServerConnectionException("The client disconnected.", e);
    }
    if (data != null) {
      lastRead = data;
      if (inHeaders) {
        countHeaderBytes(data, 0);
      }
    }
    return data;
  }

  /**
   * Counts bytes up to the empty line that ends the headers. Later bytes belong to the body or are
   * counted with the next request.
   */
  private void countHeaderBytes(byte[] data, int from) {
    long lines = 0;
    int position = from;
    while (inHeaders && position < data.length) {
      byte next = data[position++];
      if (next == '\n') {
        lines++;
        inHeaders = lineHasContent || !requestStarted;
        lineHasContent = false;
      } else if (next != '\r') {
        lineHasContent = true;
        requestStarted = true;
      }
    }
    headerBytes += position - from + LINE_OVERHEAD_BYTES * lines;
    if (headerBytes > UNTRACKED_HEADER_BYTES
        && !memory.ensureReserved(headerBytes, Duration.ZERO)) {
      throw new NoMemoryException();
    }
  }

  /** Returns whether the connection is forwarded by another node. */
  public static boolean isForwarded(ConnectionContext connection) {
    return connection instanceof MeteredConnection metered && metered.isForwarded;
  }

  /** Stops counting once the request headers have been read. */
  public void onHeadersComplete() {
    inHeaders = false;
  }

  /**
   * Releases the reservation after the response is sent, and starts counting the next request's
   * headers.
   */
  public void onRequestComplete() {
    memory.releaseAll();
    headerBytes = 0;
    inHeaders = true;
    requestStarted = false;
    lineHasContent = false;
    int unread = Math.min(reader.available(), lastRead.length);
    if (unread > 0) {
      countHeaderBytes(lastRead, lastRead.length - unread);
    } else {
      lastRead = EMPTY;
    }
  }

  @Override
  public void close() {
    memory.close();
  }

  @Override
  public DataReader dataReader() {
    return reader;
  }

  @Override
  public ListenerContext listenerContext() {
    return connection.listenerContext();
  }

  @Override
  public ExecutorService executor() {
    return connection.executor();
  }

  @Override
  public DataWriter dataWriter() {
    return connection.dataWriter();
  }

  @Override
  public Router router() {
    return connection.router();
  }

  @Override
  public HelidonSocket serverSocket() {
    return socket;
  }

  @Override
  public PeerInfo remotePeer() {
    return connection.remotePeer();
  }

  @Override
  public PeerInfo localPeer() {
    return connection.localPeer();
  }

  @Override
  public boolean isSecure() {
    return connection.isSecure();
  }

  @Override
  public String socketId() {
    return connection.socketId();
  }

  @Override
  public String childSocketId() {
    return connection.childSocketId();
  }
}
