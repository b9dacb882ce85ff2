package io.ottla.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

class FreePortsTest {
  /** Start of the default ephemeral port range of Linux. */
  private static final int MIN_EPHEMERAL_PORT = 32_768;

  @Test
  void allocatesDistinctPortsBelowEphemeralRange() throws Exception {
    List<Integer> ports = new ArrayList<>();
    try (ExecutorService executor = Executors.newFixedThreadPool(4)) {
      List<Future<List<Integer>>> futures = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        futures.add(executor.submit(() -> FreePorts.find(3)));
      }
      for (Future<List<Integer>> future : futures) {
        ports.addAll(future.get());
      }
    }

    assertThat(ports)
        .hasSize(60)
        .doesNotHaveDuplicates()
        .allMatch(port -> port < MIN_EPHEMERAL_PORT);
  }

  @Test
  void skipsPortThatIsInUse() throws IOException {
    try (ServerSocket boundSocket = bindNextPort()) {
      assertThat(FreePorts.find(3)).doesNotContain(boundSocket.getLocalPort());
    }
  }

  /** Binds the port that would be allocated next. */
  private static ServerSocket bindNextPort() throws IOException {
    while (true) {
      int nextPort = FreePorts.find(1).getFirst() + 1;
      try {
        return new ServerSocket(nextPort, 1, InetAddress.getLoopbackAddress());
      } catch (BindException e) {
        // Another process has allocated and bound this port in the meantime.
      }
    }
  }
}
