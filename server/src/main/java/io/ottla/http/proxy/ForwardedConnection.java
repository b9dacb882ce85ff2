package io.ottla.http.proxy;

import io.helidon.common.buffers.DataReader;
import io.helidon.common.buffers.DataWriter;
import io.helidon.common.socket.HelidonSocket;
import io.helidon.common.socket.PeerInfo;
import io.helidon.common.socket.PlainSocket;
import io.helidon.common.socket.SocketWriter;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.ListenerContext;
import io.helidon.webserver.Router;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.concurrent.ExecutorService;

/**
 * A connection forwarded by another node. It exposes the original client's address and
 * certificates, as if the client had connected directly. Not thread-safe.
 */
public final class ForwardedConnection implements ConnectionContext {
  private static final String SOCKET_ID = "forwarded";

  private final HelidonSocket socket;
  private final DataReader reader;
  private final DataWriter writer;
  private final ClientInfo client;

  private ForwardedConnection(Socket socket, ClientInfo client) {
    this.socket = PlainSocket.server(socket, SOCKET_ID, SOCKET_ID);
    this.reader = DataReader.create(this.socket);
    this.writer = SocketWriter.create(this.socket);
    this.client = client;
  }

  /**
   * Wraps a socket from another node, blocking until its {@link ClientInfo} preamble has been read.
   */
  public static ForwardedConnection accept(Socket socket) throws IOException {
    return new ForwardedConnection(
        socket, ClientInfo.read(new DataInputStream(socket.getInputStream())));
  }

  @Override
  public HelidonSocket serverSocket() {
    return socket;
  }

  @Override
  public DataReader dataReader() {
    return reader;
  }

  @Override
  public DataWriter dataWriter() {
    return writer;
  }

  @Override
  public PeerInfo remotePeer() {
    return client;
  }

  @Override
  public PeerInfo localPeer() {
    return socket.localPeer();
  }

  @Override
  public boolean isSecure() {
    return client.isSecure();
  }

  @Override
  public String socketId() {
    return SOCKET_ID;
  }

  @Override
  public String childSocketId() {
    return SOCKET_ID;
  }

  @Override
  public ListenerContext listenerContext() {
    throw new UnsupportedOperationException("a forwarded connection has no listener");
  }

  @Override
  public ExecutorService executor() {
    throw new UnsupportedOperationException("a forwarded connection has no listener");
  }

  @Override
  public Router router() {
    throw new UnsupportedOperationException("a forwarded connection has no listener");
  }
}
