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
 * A connection that another node passes on. It looks as if the client had connected to this node.
 * One owner.
 */
public final class ForwardedConnection implements ConnectionContext {
  private static final String NAME = "passed";

  private final HelidonSocket socket;
  private final DataReader reader;
  private final DataWriter writer;
  private final ClientInfo client;

  private ForwardedConnection(Socket socket, ClientInfo client) {
    this.socket = PlainSocket.server(socket, NAME, NAME);
    this.reader = DataReader.create(this.socket);
    this.writer = SocketWriter.create(this.socket);
    this.client = client;
  }

  /** Reads who the client is. */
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
    return NAME;
  }

  @Override
  public String childSocketId() {
    return NAME;
  }

  @Override
  public ListenerContext listenerContext() {
    throw new UnsupportedOperationException("no listener has accepted this connection");
  }

  @Override
  public ExecutorService executor() {
    throw new UnsupportedOperationException("no listener has accepted this connection");
  }

  @Override
  public Router router() {
    throw new UnsupportedOperationException("no listener has accepted this connection");
  }
}
