package io.ottla.system;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.ServerMemory;
import io.ottla.driver.ServerProcess;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the server stays available when clients demand more memory than its heap holds. */
@Tag("soak")
class MemoryExhaustionIT {
  private static final int MEBIBYTE = 1 << 20;

  @TempDir private Path directory;

  private final List<Socket> floodSockets = new ArrayList<>();
  @AutoClose private ServerProcess server;

  @AfterEach
  void closeFloodSockets() throws IOException {
    for (Socket socket : floodSockets) {
      socket.setSoLinger(true, 0);
      socket.close();
    }
    floodSockets.clear();
  }

  /**
   * Sends the same request concurrently on each of the given number of new connections, and never
   * reads the responses.
   */
  private void flood(int connections, String requestLine, String remainder) throws IOException {
    byte[] request = (requestLine + "\r\nHost: localhost\r\n" + remainder).getBytes(US_ASCII);
    for (int i = 0; i < connections; i++) {
      Socket socket = new Socket();
      floodSockets.add(socket);
      socket.setReceiveBufferSize(4_096);
      socket.connect(new InetSocketAddress(server.url().getHost(), server.url().getPort()));
      Thread.startVirtualThread(() -> {
        try {
          socket.getOutputStream().write(request);
        } catch (IOException e) {
          // The server rejected the request, or the test closed the socket.
        }
      });
    }
  }

  @Test
  void servesOtherClientWhileRequestsAndResponsesExceedHeap()
      throws IOException, InterruptedException {
    server = new TestServer(directory).start();
    try (Api api = new Api(server.url())) {
      api.post("/cluster", Api.object().put("name", "c1")).expect(201);
      api.post("/topic", Api.object().put("name", "theirs").put("partitions", 1)).expect(201);
      api.post("/topic", Api.object().put("name", "ours").put("partitions", 1)).expect(201);
      publishWithLargeHeaders(api, 120);
      long baselineBytes = ServerMemory.measure(server.pid()).heapBytes();

      String events = String.join(",", Collections.nCopies(100_000, "{}"));
      String batch = "{\"topic\":\"theirs\",\"events\":[" + events + "]}";
      flood(200, "POST /events HTTP/1.1", "Content-Length: " + batch.length() + "\r\n\r\n" + batch);
      String headers =
          IntStream.range(0, 4_000)
              .mapToObj(i -> Integer.toHexString(i) + ":\r\n")
              .collect(Collectors.joining());
      flood(400, "GET /health/live HTTP/1.1", headers);
      String readAllPath =
          "/events?topic=theirs&partition=0&offset=0&max_events=100000&max_bytes=16777216";
      flood(60, "GET " + readAllPath + " HTTP/1.1", "\r\n");

      for (int i = 0; i < 100; i++) {
        api.post("/events", Api.object().put("topic", "ours").put("value", i)).expect(201);
      }
      assertThat(api.get("/events?topic=ours&partition=0&offset=0").expect(200).path("events"))
          .hasSize(100);
      assertThat(api.get(readAllPath).expect(200).path("events").size()).isPositive();

      closeFloodSockets();
      Awaitility.await()
          .until(() ->
              ServerMemory.measure(server.pid()).heapBytes() < baselineBytes + 48L * MEBIBYTE);
    }
  }

  /**
   * Publishes highly compressible events, each about a thousand times larger in a response than on
   * disk.
   */
  private static void publishWithLargeHeaders(Api api, int events)
      throws IOException, InterruptedException {
    var event = Api.object().put("topic", "theirs").put("value", 1);
    event.putObject("headers").put("h", "x".repeat(1_000_000));
    for (int i = 0; i < events; i++) {
      api.post("/events", event).expect(201);
    }
  }

  @Test
  void restartsWithMaximumPartitionCount() throws IOException, InterruptedException {
    List<String> smallHeap = List.of("-Xmx192m");
    server = new TestServer(directory).start(List.of(), smallHeap);
    int topicCount = 0;
    try (Api api = new Api(server.url())) {
      api.post("/cluster", Api.object().put("name", "c1")).expect(201);
      Api.Reply reply = createTopic(api, topicCount);
      while (reply.status() == 201 && topicCount < 50) {
        topicCount++;
        reply = createTopic(api, topicCount);
      }
      assertThat(reply.status()).isEqualTo(429);
      assertThat(reply.body().path("code").stringValue()).isEqualTo("too_many_partitions");
    }
    assertThat(topicCount).isBetween(3, 20);

    server.kill();
    server = new TestServer(directory).start(List.of(), smallHeap);
    try (Api api = new Api(server.url())) {
      TestServer.awaitReady(server, api);
      assertThat(api.list("/topic", "topics").size()).isGreaterThanOrEqualTo(topicCount);
      assertThat(api.get("/cluster/c1").status()).isEqualTo(200);
      api.post("/events", Api.object().put("topic", "t0").put("value", 1)).expect(201);
    }
  }

  private static Api.Reply createTopic(Api api, int number)
      throws IOException, InterruptedException {
    return api.post("/topic", Api.object().put("name", "t" + number).put("partitions", 200));
  }
}
