package io.ottla.http.wire.response;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests reading the queue sizes of local TCP connections from the kernel's tables in {@code
 * /proc/net}.
 */
class SocketQueuesTest {
  private static final String TABLE_HEADER =
      "  sl  local_address rem_address   st tx_queue rx_queue\n";
  private static final InetSocketAddress SERVER =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 8080);
  private static final InetSocketAddress CLIENT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 53_924);

  @TempDir Path procNet;

  @Test
  void sumsSendQueueAndPeerReceiveQueue() throws IOException {
    Files.writeString(
        procNet.resolve("tcp"),
        TABLE_HEADER
            + "   8: 0100007F:D2A4 0100007F:1F90 01 00000007:0000012C 00:00000000 00000000  0\n",
        US_ASCII);
    Files.writeString(
        procNet.resolve("tcp6"),
        TABLE_HEADER
            + "   7: 0000000000000000FFFF00000100007F:1F90 0000000000000000FFFF00000100007F:D2A4"
            + " 01 00000010:00000005 00:00000000 00000000  0\n",
        US_ASCII);
    SocketQueues queues = new SocketQueues(procNet);
    long sentNanos = System.nanoTime();

    assertThat(queues.unreadBytes(SERVER, CLIENT, sentNanos)).hasValue(300 + 16);
    assertThat(queues.unreadBytes(CLIENT, SERVER, sentNanos)).hasValue(7 + 5);
  }

  @Test
  void returnsEmptyForRemoteClientOrMissingTables() throws IOException {
    SocketQueues withoutTables = new SocketQueues(procNet.resolve("none"));
    assertThat(withoutTables.unreadBytes(SERVER, CLIENT, System.nanoTime())).isEmpty();

    Files.writeString(
        procNet.resolve("tcp"),
        TABLE_HEADER
            + "   7: 0100007F:1F90 0100007F:D2A4 01 00000000:00000000 00:00000000 00000000  0\n",
        US_ASCII);
    assertThat(new SocketQueues(procNet).unreadBytes(SERVER, CLIENT, System.nanoTime())).isEmpty();
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void tracksUnreadBytesOfRealSocket() throws IOException {
    SocketQueues queues = new SocketQueues();
    try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Socket client = new Socket(listener.getInetAddress(), listener.getLocalPort());
        Socket server = listener.accept()) {
      server.getOutputStream().write(new byte[1_000]);
      long sentNanos = System.nanoTime();
      var local = (InetSocketAddress) server.getLocalSocketAddress();
      var remote = (InetSocketAddress) server.getRemoteSocketAddress();

      await()
          .until(
              () -> queues.unreadBytes(local, remote, sentNanos), OptionalLong.of(1_000)::equals);
      assertThat(client.getInputStream().readNBytes(400)).hasSize(400);
      await()
          .until(() -> queues.unreadBytes(local, remote, sentNanos), OptionalLong.of(600)::equals);
    }
  }
}
