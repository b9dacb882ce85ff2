package io.ottla.benchmarks.race;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Tells whether somebody listens on a port of the loopback interface. Stateless. */
final class Ports {
  private Ports() {}

  static boolean takesConnections(int port) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 1_000);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Waits until somebody listens on the port. */
  static void awaitOpen(int port, Duration limit) throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + limit.toNanos();
    while (!takesConnections(port)) {
      if (System.nanoTime() - deadlineNanos > 0) {
        throw new IOException("nobody listens on port " + port + " after " + limit);
      }
      TimeUnit.MILLISECONDS.sleep(20);
    }
  }
}
