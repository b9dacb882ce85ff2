package io.ottla.testkit;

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
 * Chooses ports for servers that need the same port after a restart. Thread-safe.
 *
 * <p>Such a port is free while its server is down, and still must not go to anybody else. Outgoing
 * connections and servers on any free port get theirs from 32768 on Linux, so these are lower. All
 * processes of a user share one file with the next port, so each caller gets other ones.
 */
public final class FreePorts {
  private static final int LOWEST = 20_000;
  private static final int HIGHEST = 32_000;

  private static final Path NEXT =
      Path.of(
          System.getProperty("java.io.tmpdir"),
          "ottla-next-port-" + System.getProperty("user.name"));

  private FreePorts() {}

  /**
   * Returns so many consecutive ports of the loopback interface, on which nobody listens.
   *
   * @param count from 1 to 1,000
   * @throws IOException if no such ports are free, or if the file of the next port cannot be used
   */
  public static synchronized List<Integer> find(int count) throws IOException {
    try (FileChannel file =
            FileChannel.open(
                NEXT,
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                LinkOption.NOFOLLOW_LINKS);
        FileLock _ = file.lock()) {
      ByteBuffer number = ByteBuffer.allocate(Integer.BYTES);
      int first = file.read(number, 0) == Integer.BYTES ? number.getInt(0) : LOWEST;
      for (int tried = LOWEST; tried < HIGHEST; tried++, first++) {
        if (first < LOWEST || first + count > HIGHEST) {
          first = LOWEST;
        }
        if (areFree(first, count)) {
          file.write(number.clear().putInt(0, first + count), 0);
          return IntStream.range(first, first + count).boxed().toList();
        }
      }
    }
    throw new IOException("found no " + count + " free ports in a row");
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
