package io.ottla.driver;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Allocates ports for servers that must keep their port across restarts. Thread-safe.
 *
 * <p>Nothing else may take such a port while its server is down. Ports therefore come from below
 * Linux's ephemeral range, which starts at 32768, and all processes of a user coordinate through a
 * locked file that holds the next port.
 */
public final class FreePorts {
  private static final int MIN_PORT = 20_000;
  private static final int MAX_PORT = 32_000;

  private static final Path NEXT_PORT_FILE =
      Path.of(
          System.getProperty("java.io.tmpdir"),
          "ottla-next-port-" + System.getProperty("user.name"));

  private FreePorts() {}

  /**
   * Returns consecutive unused loopback ports.
   *
   * @param count 1 to 1,000
   * @throws IOException if no such range is free, or the coordination file is inaccessible
   */
  public static synchronized List<Integer> find(int count) throws IOException {
    try (FileChannel file =
            FileChannel.open(
                NEXT_PORT_FILE,
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                LinkOption.NOFOLLOW_LINKS);
        FileLock _ = file.lock()) {
      ByteBuffer buffer = ByteBuffer.allocate(Integer.BYTES);
      int first = file.read(buffer, 0) == Integer.BYTES ? buffer.getInt(0) : MIN_PORT;
      for (int tried = MIN_PORT; tried < MAX_PORT; tried++, first++) {
        if (first < MIN_PORT || first + count > MAX_PORT) {
          first = MIN_PORT;
        }
        if (areFree(first, count)) {
          file.write(buffer.clear().putInt(0, first + count), 0);
          return IntStream.range(first, first + count).boxed().toList();
        }
      }
    }
    throw new IOException("could not find " + count + " consecutive free ports");
  }

  private static boolean areFree(int first, int count) {
    for (int port = first; port < first + count; port++) {
      try {
        new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
      } catch (IOException e) {
        return false;
      }
    }
    return true;
  }
}
