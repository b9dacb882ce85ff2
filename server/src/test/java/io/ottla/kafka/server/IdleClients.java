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
  private IdleClients() {}

  /**
   * Opens idle connections, followed by connections that send a partial request.
   *
   * @param args the port, the number of idle connections, and the number with a partial request
   */
  public static void main(String[] args) throws IOException {
    int port = Integer.parseInt(args[0]);
    int idleCount = Integer.parseInt(args[1]);
    int partialCount = Integer.parseInt(args[2]);
    List<Socket> sockets = new ArrayList<>();
    for (int i = 0; i < idleCount + partialCount; i++) {
      Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
      if (i >= idleCount) {
        socket.getOutputStream().write(new byte[] {0, 0, 1, 0, 0, 18});
      }
      sockets.add(socket);
    }
    var _ = System.in.read(); // blocks until the parent process exits
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
