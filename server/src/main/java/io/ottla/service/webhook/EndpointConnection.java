package io.ottla.service.webhook;

import io.ottla.platform.http.ForwardProxy;
import io.ottla.platform.http.OutboundConnection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * A connection to a webhook's endpoint. Used by one request at a time; any thread may close it.
 *
 * @param address the endpoint's address
 * @param tcpSocket the socket below TLS, whose peer may be a proxy
 */
record EndpointConnection(
    Route route, InetAddress address, Socket tcpSocket, OutboundConnection http) {
  private static final int CONNECT_TIMEOUT_MS = 5000;

  /** What two requests must have in common to share a connection. Immutable. */
  record Route(EndpointAddress endpoint, Optional<String> caCertificate, boolean isRestricted) {}

  /**
   * Tries the addresses in order until one accepts the connection. Does not resolve the host.
   *
   * @param isAborted closes the connection if it completes with true
   */
  static EndpointConnection open(
      Route route,
      List<InetAddress> addresses,
      EndpointPolicy policy,
      CompletableFuture<Boolean> isAborted)
      throws IOException {
    InetAddress address = addresses.getFirst();
    Socket socket = new Socket(Proxy.NO_PROXY);
    closeIf(isAborted, socket);
    try {
      connect(socket, new InetSocketAddress(address, route.endpoint().port()), policy);
    } catch (IOException e) {
      close(socket);
      if (addresses.size() == 1 || isAborted.isDone()) {
        throw e;
      }
      return open(route, addresses.subList(1, addresses.size()), policy, isAborted);
    }
    try {
      var http =
          new OutboundConnection(route.endpoint().isTls() ? wrapWithTls(socket, route) : socket);
      return new EndpointConnection(route, address, socket, http);
    } catch (IOException | RuntimeException e) {
      close(socket);
      throw e;
    }
  }

  private static void connect(Socket socket, InetSocketAddress target, EndpointPolicy policy)
      throws IOException {
    socket.setTcpNoDelay(true);
    ForwardProxy proxy = policy.proxyFor(target.getAddress()).orElse(null);
    if (proxy == null) {
      socket.connect(target, CONNECT_TIMEOUT_MS);
      return;
    }
    try {
      InetAddress proxyAddress = policy.resolver().resolve(proxy.host())[0];
      socket.connect(new InetSocketAddress(proxyAddress, proxy.port()), CONNECT_TIMEOUT_MS);
      socket.setSoTimeout(CONNECT_TIMEOUT_MS);
      proxy.openTunnel(socket, target);
      socket.setSoTimeout(0);
    } catch (IOException e) {
      // The owner of a webhook sees this message, so it does not name the proxy.
      String reason = e instanceof UnknownHostException ? "its host is unknown" : e.getMessage();
      throw new IOException("the webhook_proxy opened no tunnel: " + reason, e);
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
        isAborted.thenAccept(closes -> {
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
