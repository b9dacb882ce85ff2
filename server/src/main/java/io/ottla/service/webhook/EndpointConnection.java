package io.ottla.service.webhook;

import io.ottla.platform.http.OutboundConnection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * A connection to a webhook's endpoint. Used by one request at a time; any thread may close it.
 *
 * @param tcpSocket the socket below TLS
 */
record EndpointConnection(Route route, Socket tcpSocket, OutboundConnection http) {
  private static final int CONNECT_TIMEOUT_MS = 5000;

  /** What two requests must have in common to share a connection. Immutable. */
  record Route(EndpointAddress endpoint, Optional<String> caCertificate, boolean isRestricted) {}

  /**
   * Tries the addresses in order until one accepts the connection. Does not resolve the host.
   *
   * @param isAborted closes the connection if it completes with true
   */
  static EndpointConnection open(
      Route route, List<InetAddress> addresses, CompletableFuture<Boolean> isAborted)
      throws IOException {
    Socket socket = connect(addresses, route.endpoint().port(), isAborted);
    try {
      var http =
          new OutboundConnection(route.endpoint().isTls() ? wrapWithTls(socket, route) : socket);
      return new EndpointConnection(route, socket, http);
    } catch (IOException | RuntimeException e) {
      close(socket);
      throw e;
    }
  }

  private static Socket connect(
      List<InetAddress> addresses, int port, CompletableFuture<Boolean> isAborted)
      throws IOException {
    Socket socket = new Socket(Proxy.NO_PROXY);
    closeIf(isAborted, socket);
    try {
      socket.connect(new InetSocketAddress(addresses.getFirst(), port), CONNECT_TIMEOUT_MS);
      socket.setTcpNoDelay(true);
      return socket;
    } catch (IOException e) {
      close(socket);
      if (addresses.size() == 1 || isAborted.isDone()) {
        throw e;
      }
      return connect(addresses.subList(1, addresses.size()), port, isAborted);
    }
  }

  private static Socket wrapWithTls(Socket tcpSocket, Route route) throws IOException {
    SSLSocketFactory factory =
        route.caCertificate().isPresent()
            ? PrivateAuthorities.socketFactory(route.caCertificate().get())
            : (SSLSocketFactory) SSLSocketFactory.getDefault();
    EndpointAddress endpoint = route.endpoint();
    var socket =
        (SSLSocket) factory.createSocket(tcpSocket, endpoint.host(), endpoint.port(), true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    return socket;
  }

  /**
   * Returns whether the endpoint has sent nothing since its last response. Otherwise it is closing
   * the connection, or the next response would belong to no request. Does not block.
   */
  boolean isQuiet() {
    try {
      return tcpSocket.getInputStream().available() == 0 && !http.hasUnreadBytes();
    } catch (IOException e) {
      return false;
    }
  }

  /** Closes the connection if the future completes with true. */
  void closeIf(CompletableFuture<Boolean> isAborted) {
    closeIf(isAborted, tcpSocket);
  }

  private static void closeIf(CompletableFuture<Boolean> isAborted, Socket socket) {
    var _ =
        isAborted.thenAccept(
            closes -> {
              if (closes) {
                close(socket);
              }
            });
  }

  /** Aborts a running request. Sends no TLS alert, so that it never blocks. */
  void close() {
    close(tcpSocket);
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // A failure to close does not affect the outcome of a request.
    }
  }
}
