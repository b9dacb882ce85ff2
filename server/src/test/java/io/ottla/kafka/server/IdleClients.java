package io.ottla.kafka.server;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/**
 * A process of its own with many connections, as one process may not have enough files for both
 * ends. It stays until it is ended.
 */
final class IdleClients {
  private IdleClients() {}

  /** Connects to a port: first idle clients, then some that send half a request. */
  public static void main(String[] args) throws IOException {
    int port = Integer.parseInt(args[0]);
    int idle = Integer.parseInt(args[1]);
    int halves = Integer.parseInt(args[2]);
    List<Socket> open = new ArrayList<>();
    for (int i = 0; i < idle + halves; i++) {
      Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
      if (i >= idle) {
        socket.getOutputStream().write(new byte[] {0, 0, 1, 0, 0, 18});
      }
      open.add(socket);
    }
    var _ = System.in.read(); // ends with the process that has started this one
    for (Socket socket : open) {
      socket.close();
    }
  }
}
