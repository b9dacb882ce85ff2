package io.ottla.platform.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.Base64;
import java.util.Optional;
import org.apache.hc.core5.http.HttpHeaders;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;

/**
 * An HTTP proxy that opens tunnels (RFC 9110, 9.3.6). Immutable.
 *
 * @param credentials {@code USER:PASSWORD} for Basic authentication
 */
public record ForwardProxy(String host, int port, Optional<String> credentials) {
  private static final int MAX_HEAD_BYTES = 32 * 1024;

  /**
   * Parses {@code http://[USER:PASSWORD@]HOST:PORT}, in which the credentials are percent-encoded.
   *
   * @throws IllegalArgumentException if the text has another form
   */
  public static ForwardProxy parse(String text) {
    URI url = URI.create(text);
    if (!text.matches("http://([^/?#@]*:[^/?#@]*@)?[^/?#@]+/?")
        || url.getPort() < 1
        || url.getPort() > 65_535) {
      throw new IllegalArgumentException("not the URL of a proxy");
    }
    return new ForwardProxy(url.getHost(), url.getPort(), Optional.ofNullable(url.getUserInfo()));
  }

  /**
   * Asks for a tunnel, and blocks for the response. The proxy gets the target's IP address, so that
   * it does not resolve a name again.
   *
   * @param socket a new connection to this proxy, which afterwards leads to the target
   * @throws IOException if the proxy does not open the tunnel
   */
  public void openTunnel(Socket socket, InetSocketAddress target) throws IOException {
    String address = target.getAddress().getHostAddress();
    String authority =
        (target.getAddress() instanceof Inet6Address ? "[" + address + "]" : address)
            + ":"
            + target.getPort();
    var request = new BasicClassicHttpRequest("CONNECT", null, null, authority);
    request.addHeader(HttpHeaders.HOST, authority);
    credentials
        .map(text -> "Basic " + Base64.getEncoder().encodeToString(text.getBytes(UTF_8)))
        .ifPresent(value -> request.addHeader(HttpHeaders.PROXY_AUTHORIZATION, value));
    var connection = new OutboundConnection(socket);
    connection.send(request);
    int status = connection.receiveHead(MAX_HEAD_BYTES).getCode();
    if (status / 100 != 2) {
      throw new IOException("CONNECT " + authority + " got status " + status);
    }
  }

  /** Returns the URL with its credentials hidden, which {@link #parse} rejects. */
  @Override
  public String toString() {
    return "http://" + (credentials.isPresent() ? "(hidden)@" : "") + host + ":" + port;
  }
}
