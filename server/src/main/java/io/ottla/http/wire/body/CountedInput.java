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
 * A connection that counts its input while the head of a request arrives. It counts the bytes, and
 * the objects that Helidon makes of each line, which are far larger than a short line. A usual head
 * takes no shared memory, as there are only as many heads as connections. A larger head takes
 * memory until its request is answered. Bodies are counted by their readers. One owner, the
 * connection's thread.
 */
public final class CountedInput implements ConnectionContext, AutoCloseable {
  /** Signals that there is no memory for the head that arrives. The connection has to be closed. */
  public static final class NoMemoryException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private NoMemoryException() {
      super("no memory for the head of a request", null, false, false);
    }
  }

  private static final int FREE_BYTES = 8 * 1024;

  /** The size of a header's name and value as objects, and of its place in a map. */
  private static final int LINE_BYTES = 256;

  private static final byte[] NOTHING = {};

  private final ConnectionContext connection;
  private final HelidonSocket socket;
  private final DataReader reader;
  private final MemoryReservation memory;
  private final boolean isPassed;

  /** The bytes that arrived last. Their end may already belong to the next request. */
  private byte[] latest = NOTHING;

  private boolean inHead = true;

  /** The flags for text in the head so far, and in its current line. */
  private boolean hasBegun;

  private boolean inLine;
  private long headBytes;

  public CountedInput(ConnectionContext connection, MemoryPool requests) {
    this(connection, requests, false);
  }

  /**
   * @param isPassed whether another node passes the connection on, and has checked whom the
   *     requests are meant for
   */
  public CountedInput(ConnectionContext connection, MemoryPool requests, boolean isPassed) {
    this.isPassed = isPassed;
    this.connection = connection;
    this.socket = connection.serverSocket();
    this.reader = DataReader.create(this::read);
    this.memory = new MemoryReservation(requests);
  }

  private byte @Nullable [] read() {
    byte[] data;
    try {
      data = socket.get();
    } catch (UncheckedIOException e) {
      throw new ServerConnectionException("The client is gone.", e);
    }
    if (data != null) {
      latest = data;
      if (inHead) {
        count(data, 0);
      }
    }
    return data;
  }

  /**
   * Counts bytes up to the empty line that ends a head. The bytes behind that line belong to a
   * body, or are counted later.
   */
  private void count(byte[] data, int from) {
    long lines = 0;
    int at = from;
    while (inHead && at < data.length) {
      byte next = data[at++];
      if (next == '\n') {
        lines++;
        inHead = inLine || !hasBegun;
        inLine = false;
      } else if (next != '\r') {
        inLine = true;
        hasBegun = true;
      }
    }
    headBytes += at - from + LINE_BYTES * lines;
    if (headBytes > FREE_BYTES && !memory.ensureReserved(headBytes, Duration.ZERO)) {
      throw new NoMemoryException();
    }
  }

  /** Returns whether another node passes this client's connection on. */
  public static boolean isPassed(ConnectionContext connection) {
    return connection instanceof CountedInput input && input.isPassed;
  }

  /** Stops counting, as the head of the request is complete. */
  public void headArrived() {
    inHead = false;
  }

  /**
   * Gives the memory back once the request is answered, and begins to count the head of the next
   * one.
   */
  public void answered() {
    memory.releaseAll();
    headBytes = 0;
    inHead = true;
    hasBegun = false;
    inLine = false;
    int unread = Math.min(reader.available(), latest.length);
    if (unread > 0) {
      count(latest, latest.length - unread);
    } else {
      latest = NOTHING;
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
