package io.ottla.testkit;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;

/** Linux treats all of 127.0.0.0/8 as local. By default, macOS has only 127.0.0.1. */
public final class Loopback {
  private Loopback() {}

  /** Returns whether a socket can use the given address, such as {@code 127.0.0.2}. */
  public static boolean canBind(String address) {
    try (Socket socket = new Socket()) {
      socket.bind(new InetSocketAddress(address, 0));
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
