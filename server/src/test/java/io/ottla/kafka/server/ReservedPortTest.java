package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.result.Done;
import io.ottla.platform.result.ServiceResult;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ReservedPortTest {
  private static final int CLIENTS = 50;

  @Test
  void manyClientsWaitInTheBacklogAndRequestOneCluster() throws IOException {
    var requests = new AtomicInteger();
    var cluster = new CompletableFuture<ServiceResult<Done>>();
    List<Socket> clients = new ArrayList<>();
    try (ReservedPort port =
        ReservedPort.open(
            "127.0.0.1",
            0,
            () -> {
              requests.incrementAndGet();
              return cluster.join();
            })) {
      while (clients.size() < CLIENTS) {
        clients.add(new Socket(InetAddress.getLoopbackAddress(), port.port()));
      }
      await().until(() -> requests.get() > 0);

      ServerSocketChannel channel = port.release();

      for (Socket client : clients) {
        try (SocketChannel accepted = channel.accept()) {
          assertThat(accepted.socket().getPort()).isEqualTo(client.getLocalPort());
        }
      }
      assertThat(requests).hasValue(1);
    } finally {
      cluster.complete(ServiceResult.ok(Done.DONE));
      for (Socket client : clients) {
        client.close();
      }
    }
  }
}
