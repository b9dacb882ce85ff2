package io.ottla.system;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a server whose clients open more idle connections than it has file descriptors or memory
 * for.
 */
@Tag("soak")
class ManyConnectionsIT {
  /** Unlike a health check, this makes its connection an owner's, which is never evicted. */
  private static final byte[] REQUEST =
      "GET /caller HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(US_ASCII);

  private static final String STATUS_LINE = "HTTP/1.1 200";

  @TempDir private Path directory;

  private final List<Socket> connections = new ArrayList<>();
  @AutoClose private ServerProcess server;

  @Test
  void excessConnectionsWaitAndPublishingContinuesWithFewDescriptors()
      throws IOException, InterruptedException {
    List<String> launcher = List.of("/bin/sh", "-c", "ulimit -n 300; exec \"$@\"", "sh");

    int servedCount = publishAtConnectionLimit(400, launcher, List.of());

    assertThat(servedCount).isBetween(20, 200);
  }

  @Test
  void excessConnectionsWaitAndPublishingContinuesWithSmallHeap()
      throws IOException, InterruptedException {
    int servedCount = publishAtConnectionLimit(1_000, List.of(), List.of("-Xmx106m"));

    assertThat(servedCount).isBetween(250, 316);
  }

  /**
   * Opens idle connections until one gets no response, then checks that an existing connection can
   * still publish.
   *
   * @return the number of idle connections that got a response
   */
  private int publishAtConnectionLimit(
      int maxConnections, List<String> launcher, List<String> jvmOptions)
      throws IOException, InterruptedException {
    server = new TestServer(directory).start(launcher, jvmOptions);
    try (Api api = new Api(server.url())) {
      api.post("/cluster", Api.object().put("name", "c1")).expect(201);
      api.post("/topic", Api.object().put("name", "t")).expect(201);
      publish(api, 0);
      int servedCount = 0;
      for (int i = 0; i < maxConnections && servedCount == i; i++) {
        servedCount += probeNewConnection() ? 1 : 0;
      }

      // The connection established earlier is still served while new ones wait.
      for (int i = 1; i < 50; i++) {
        publish(api, i);
      }
      assertThat(servedCount).isLessThan(maxConnections);
      closeAll();
      Awaitility.await().until(this::probeNewConnection);
      assertThat(api.get("/events?topic=t").expect(200).path("events").size()).isEqualTo(50);
      assertThat(api.get("/health/ready").status()).isEqualTo(200);
      return servedCount;
    }
  }

  private static void publish(Api api, int value) throws IOException, InterruptedException {
    api.post("/events", Api.object().put("topic", "t").put("key", "k").put("value", value))
        .expect(201);
  }

  /**
   * Sends a request on a new connection and leaves it open. Returns whether a response arrived
   * within two seconds.
   */
  private boolean probeNewConnection() throws IOException {
    URI url = server.url();
    Socket socket = new Socket();
    connections.add(socket);
    socket.connect(new InetSocketAddress(url.getHost(), url.getPort()));
    socket.setSoTimeout(2_000);
    socket.getOutputStream().write(REQUEST);
    InputStream in = socket.getInputStream();
    try {
      assertThat(in.readNBytes(STATUS_LINE.length())).asString(US_ASCII).isEqualTo(STATUS_LINE);
      in.skipNBytes(in.available());
      return true;
    } catch (SocketTimeoutException e) {
      return false;
    }
  }

  @AfterEach
  void closeAll() throws IOException {
    for (Socket socket : connections) {
      socket.close();
    }
    connections.clear();
  }
}
