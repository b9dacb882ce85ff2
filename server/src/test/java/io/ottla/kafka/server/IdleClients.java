package io.ottla.kafka.server;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/**
 * A helper process that holds many client connections open until it is terminated. A single process
 * may not have enough file descriptors for both ends.
 */
final class IdleClients {
  /** The line that the process prints when it has sent the partial requests. */
  static final String SENT = "sent";

  private IdleClients() {}

  /**
   * Opens all connections. After one byte on standard input, some of them send a partial request.
   *
   * @param args the port, the number of idle connections, and the number with a partial request
   */
  public static void main(String[] args) throws IOException {
    int port = Integer.parseInt(args[0]);
    int idleCount = Integer.parseInt(args[1]);
    int partialCount = Integer.parseInt(args[2]);
    List<Socket> sockets = new ArrayList<>();
    for (int i = 0; i < idleCount + partialCount; i++) {
      sockets.add(new Socket(InetAddress.getLoopbackAddress(), port));
    }
    var _ = System.in.read();
    for (Socket socket : sockets.subList(idleCount, sockets.size())) {
      socket.getOutputStream().write(new byte[] {0, 0, 1, 0, 0, 18});
    }
    System.out.println(SENT);
    var _ = System.in.read(); // blocks until the parent process exits
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
