package io.ottla.http.proxy;

import io.ottla.http.wire.connection.ClientConnection;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.io.AbstractEndPoint;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * Presents a blocking socket from another node to Jetty, with the original client's address and
 * certificates. Thread-safe.
 *
 * <p>A virtual thread reads whenever Jetty waits for input, and writes block their caller. Closing
 * a TLS socket can block, so that is left to the caller of {@link #awaitClose}.
 */
public final class ForwardedEndPoint extends AbstractEndPoint implements ClientConnection.Carrier {
  private static final int BUFFER_BYTES = 8 * 1024;

  private final Socket socket;
  private final ClientConnection connection;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private final AtomicBoolean reading = new AtomicBoolean();
  private final CountDownLatch closed = new CountDownLatch(1);

  /** The part of the buffer that Jetty has not taken. The buffer is reused once it is empty. */
  private volatile ByteBuffer received = BufferUtil.EMPTY_BUFFER;

  private volatile boolean ended;

  private ForwardedEndPoint(Socket socket, ClientInfo client, Scheduler scheduler) {
    super(scheduler);
    this.socket = socket;
    this.connection = new ClientConnection(this, client.address(), true);
    connection.setCertificates(client.certificates());
  }

  /**
   * Wraps a socket from another node, blocking until its {@link ClientInfo} preamble has been read.
   */
  public static ForwardedEndPoint accept(Socket socket, Scheduler scheduler) throws IOException {
    ClientInfo client = ClientInfo.read(new DataInputStream(socket.getInputStream()));
    return new ForwardedEndPoint(socket, client, scheduler);
  }

  /** Blocks until Jetty has closed this end point. The caller must then close the socket. */
  public void awaitClose() throws InterruptedException {
    closed.await();
  }

  @Override
  protected void doClose() {
    closed.countDown();
  }

  @Override
  protected void needsFillInterest() {
    if (reading.compareAndSet(false, true)) {
      Thread.ofVirtual().name("forwarded-request").start(this::readAndNotify);
    }
  }

  private void readAndNotify() {
    try {
      if (!received.hasRemaining()) {
        int bytesRead = socket.getInputStream().read(buffer);
        received = ByteBuffer.wrap(buffer, 0, Math.max(0, bytesRead));
        ended = bytesRead < 0;
      }
    } catch (IOException e) {
      ended = true;
    }
    reading.set(false);
    getFillInterest().fillable();
  }

  @Override
  public int fill(ByteBuffer target) {
    if (ended) {
      shutdownInput();
      return -1;
    }
    return reading.get() || !received.hasRemaining() ? 0 : BufferUtil.append(target, received);
  }

  @Override
  public boolean flush(ByteBuffer... parts) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream((int) BufferUtil.remaining(parts));
    for (ByteBuffer part : parts) {
      BufferUtil.writeTo(part, bytes);
    }
    try {
      bytes.writeTo(socket.getOutputStream());
    } catch (IOException e) {
      throw new EofException(e);
    }
    return true;
  }

  @Override
  protected void onIncompleteFlush() {
    throw new IllegalStateException("a blocking write is never incomplete");
  }

  @Override
  public ClientConnection clientConnection() {
    return connection;
  }

  @Override
  public SocketAddress getLocalSocketAddress() {
    return socket.getLocalSocketAddress();
  }

  @Override
  public SocketAddress getRemoteSocketAddress() {
    return connection.address();
  }

  @Override
  public Object getTransport() {
    return socket;
  }
}
