package io.ottla.system;

import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** An HTTP client that disconnects in the middle of a response. */
final class DisconnectingClient {

  private DisconnectingClient() {}

  /**
   * Sends a GET request, reads the start of the response and closes the connection.
   *
   * @param limitBytes the maximum number of bytes to read, including the status line and headers
   * @param reset whether to close with a TCP reset, so that further writes by the server fail
   * @return the bytes read
   */
  static byte[] get(
      URI server, String path, Map<String, String> headers, int limitBytes, boolean reset)
      throws IOException {
    StringBuilder request =
        new StringBuilder("GET " + path + " HTTP/1.1\r\nHost: " + server.getAuthority() + "\r\n");
    headers.forEach((name, value) -> request.append(name + ": " + value + "\r\n"));
    request.append("Connection: close\r\n\r\n");
    try (Socket socket = new Socket()) {
      socket.setSoTimeout(HangTimeout.MILLIS);
      if (reset) {
        socket.setSoLinger(true, 0);
      }
      socket.connect(new InetSocketAddress(server.getHost(), server.getPort()), HangTimeout.MILLIS);
      socket.getOutputStream().write(request.toString().getBytes(StandardCharsets.US_ASCII));
      return socket.getInputStream().readNBytes(limitBytes);
    }
  }
}
