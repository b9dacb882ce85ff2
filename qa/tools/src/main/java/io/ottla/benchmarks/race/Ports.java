package io.ottla.benchmarks.race;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Checks whether a loopback port accepts connections. Stateless. */
final class Ports {
  private Ports() {}

  static boolean acceptsConnections(int port) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 1_000);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Waits until the port accepts connections.
   *
   * @throws IOException on timeout
   */
  static void awaitOpen(int port, Duration timeout) throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    while (!acceptsConnections(port)) {
      if (System.nanoTime() - deadlineNanos > 0) {
        throw new IOException("port " + port + " did not accept connections within " + timeout);
      }
      TimeUnit.MILLISECONDS.sleep(20);
    }
  }
}
