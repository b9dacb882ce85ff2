package io.ottla.testkit;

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
  /** The lowest port that Linux gives to an outgoing connection. */
  private static final int LOWEST_OUTGOING = 32_768;

  @Test
  void nobodyElseGetsAPortWhileItsServerIsDown() throws Exception {
    List<Integer> ports = new ArrayList<>();
    try (ExecutorService callers = Executors.newFixedThreadPool(4)) {
      List<Future<List<Integer>>> found = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        found.add(callers.submit(() -> FreePorts.find(3)));
      }
      for (Future<List<Integer>> three : found) {
        ports.addAll(three.get());
      }
    }

    assertThat(ports).hasSize(60).doesNotHaveDuplicates().allMatch(port -> port < LOWEST_OUTGOING);
  }

  @Test
  void aPortOnWhichSomebodyListensIsLeftOut() throws IOException {
    try (ServerSocket taken = listenOnTheNext()) {
      assertThat(FreePorts.find(3)).doesNotContain(taken.getLocalPort());
    }
  }

  /** Listens on the port that would be found next. */
  private static ServerSocket listenOnTheNext() throws IOException {
    while (true) {
      int next = FreePorts.find(1).getFirst() + 1;
      try {
        return new ServerSocket(next, 1, InetAddress.getLoopbackAddress());
      } catch (BindException e) {
        // Another process has found this port since, and its server listens there.
      }
    }
  }
}
