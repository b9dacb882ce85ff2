package io.ottla.torture.hostile;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * The server as its hostile clients see it: an address for bytes. Thread-safe.
 *
 * @param token what the server wants to see in each request
 * @param topic the hostile clients' topic, with events large enough to fill the buffers of a client
 *     that does not read
 * @param isOver tells clients that hold something to stop
 */
record Victim(
    InetSocketAddress address,
    String token,
    String topic,
    Answers answers,
    BooleanSupplier isOver) {
  private static final int CONNECT_MS = 5_000;
  private static final int PATIENCE_MS = 20_000;
  private static final int READ_BYTES = 4_096;

  /** Opens a connection whose reads end after 20 seconds. */
  Socket connect() throws IOException {
    Socket socket = new Socket();
    try {
      socket.connect(address, CONNECT_MS);
      socket.setSoTimeout(PATIENCE_MS);
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /** Returns the head of a request, with the empty line that ends it. */
  byte[] head(String method, String target, String... headers) {
    StringBuilder head = new StringBuilder(method).append(' ').append(target);
    head.append(" HTTP/1.1\r\nHost: ").append(address.getHostString());
    head.append(':').append(address.getPort()).append("\r\n");
    head.append("Authorization: Bearer ").append(token).append("\r\n");
    for (String header : headers) {
      head.append(header).append("\r\n");
    }
    return head.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1);
  }

  /**
   * Sends a request on a connection of its own. Notes the answer and returns it, if there is one.
   */
  Optional<Answer> ask(String abuse, byte[] head, byte[] body) throws IOException {
    try (Socket socket = connect()) {
      try {
        socket.getOutputStream().write(head);
        socket.getOutputStream().write(body);
      } catch (IOException e) {
        // The server may have answered and closed before it had read everything.
      }
      return answer(abuse, socket);
    }
  }

  /**
   * Posts a JSON body on a connection of its own. Notes the answer and returns it, if there is one.
   */
  Optional<Answer> post(String abuse, String target, byte[] body) throws IOException {
    return ask(abuse, head("POST", target, "Content-Length: " + body.length), body);
  }

  /**
   * Reads the beginning of an answer and notes it. Returns nothing if the connection ends without
   * an answer.
   */
  Optional<Answer> answer(String abuse, Socket socket) throws IOException {
    ByteArrayOutputStream read = new ByteArrayOutputStream();
    byte[] buffer = new byte[READ_BYTES];
    InputStream in = socket.getInputStream();
    try {
      while (read.size() < READ_BYTES && !isWhole(read)) {
        int count = in.read(buffer);
        if (count < 0) {
          break;
        }
        read.write(buffer, 0, count);
      }
    } catch (SocketTimeoutException e) {
      // The bytes that have arrived are judged.
    } catch (IOException e) {
      if (read.size() == 0) {
        return Optional.empty();
      }
    }
    if (read.size() == 0) {
      return Optional.empty();
    }
    Answer answer = Answer.parse(read.toString(StandardCharsets.UTF_8));
    answers.add(abuse, answer);
    return Optional.of(answer);
  }

  /**
   * Returns whether the head is complete and, for a problem, the beginning of the body is there.
   */
  private static boolean isWhole(ByteArrayOutputStream read) {
    String text = read.toString(StandardCharsets.ISO_8859_1);
    int end = text.indexOf("\r\n\r\n");
    return end >= 0 && (!text.contains("problem+json") || text.indexOf('}', end) > 0);
  }
}
