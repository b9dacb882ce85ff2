package io.ottla.system;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Api;
import io.ottla.testkit.ServerMemory;
import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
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

/** Clients that want more of a server's heap than there is, beside a neighbour. */
@Tag("slow")
class FullSharesIT {
  private static final int MEBIBYTE = 1 << 20;
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir private Path directory;

  private final List<Socket> hostile = new ArrayList<>();
  @AutoClose private ServerProcess server;

  @AfterEach
  void letGo() throws IOException {
    for (Socket socket : hostile) {
      socket.setSoLinger(true, 0);
      socket.close();
    }
    hostile.clear();
  }

  /** Sends as much as the server takes at once, on so many connections, and reads nothing. */
  private void send(int connections, String head, String body) throws IOException {
    byte[] request = (head + "\r\nHost: localhost\r\n" + body).getBytes(US_ASCII);
    for (int i = 0; i < connections; i++) {
      Socket socket = new Socket();
      hostile.add(socket);
      socket.setReceiveBufferSize(4_096);
      socket.connect(new InetSocketAddress(server.url().getHost(), server.url().getPort()));
      Thread.startVirtualThread(
          () -> {
            try {
              socket.getOutputStream().write(request);
            } catch (IOException e) {
              // It has been refused, or is let go.
            }
          });
    }
  }

  @Test
  void requestsAndAnswersBeyondAllMemoryLeaveANeighbourServed()
      throws IOException, InterruptedException {
    server = new TestServer(directory).start();
    try (Api api = new Api(server.url())) {
      api.post("/cluster", Api.object().put("name", "c1")).expect(201);
      api.post("/topic", Api.object().put("name", "theirs").put("partitions", 1)).expect(201);
      api.post("/topic", Api.object().put("name", "ours").put("partitions", 1)).expect(201);
      publishWithLargeHeaders(api, 120);
      long beforeBytes = ServerMemory.measure(server.pid()).heapBytes();

      String events = String.join(",", Collections.nCopies(100_000, "{}"));
      String batch = "{\"topic\":\"theirs\",\"events\":[" + events + "]}";
      send(200, "POST /events HTTP/1.1", "Content-Length: " + batch.length() + "\r\n\r\n" + batch);
      String headers =
          IntStream.range(0, 4_000)
              .mapToObj(i -> Integer.toHexString(i) + ":\r\n")
              .collect(Collectors.joining());
      send(400, "GET /health/live HTTP/1.1", headers);
      String all = "/events?topic=theirs&partition=0&offset=0&max_events=100000&max_bytes=16777216";
      send(60, "GET " + all + " HTTP/1.1", "\r\n");

      for (int i = 0; i < 100; i++) {
        api.post("/events", Api.object().put("topic", "ours").put("value", i)).expect(201);
      }
      assertThat(api.get("/events?topic=ours&partition=0&offset=0").expect(200).path("events"))
          .hasSize(100);
      assertThat(api.get(all).expect(200).path("events").size()).isPositive();

      letGo();
      Awaitility.await()
          .atMost(PATIENCE)
          .until(
              () -> ServerMemory.measure(server.pid()).heapBytes() < beforeBytes + 48L * MEBIBYTE);
    }
  }

  /** Each takes a thousand times more as text than in the file. */
  private static void publishWithLargeHeaders(Api api, int events)
      throws IOException, InterruptedException {
    var event = Api.object().put("topic", "theirs").put("value", 1);
    event.putObject("headers").put("h", "x".repeat(1_000_000));
    for (int i = 0; i < events; i++) {
      api.post("/events", event).expect(201);
    }
  }

  @Test
  void asManyPartitionsAsThereMayBeOutliveARestart() throws IOException, InterruptedException {
    List<String> smallHeap = List.of("-Xmx192m");
    server = new TestServer(directory).start(List.of(), smallHeap);
    int topics = 0;
    try (Api api = new Api(server.url())) {
      api.post("/cluster", Api.object().put("name", "c1")).expect(201);
      Api.Reply reply = create(api, topics);
      while (reply.status() == 201 && topics < 50) {
        topics++;
        reply = create(api, topics);
      }
      assertThat(reply.status()).isEqualTo(429);
      assertThat(reply.body().path("code").stringValue()).isEqualTo("too_many_partitions");
    }
    assertThat(topics).isBetween(3, 20);

    server.kill();
    server = new TestServer(directory).start(List.of(), smallHeap);
    try (Api api = new Api(server.url())) {
      TestServer.awaitReady(server, api);
      assertThat(api.get("/topic").expect(200).path("topics").size())
          .isGreaterThanOrEqualTo(topics);
      assertThat(api.get("/cluster/c1").status()).isEqualTo(200);
      api.post("/events", Api.object().put("topic", "t0").put("value", 1)).expect(201);
    }
  }

  private static Api.Reply create(Api api, int number) throws IOException, InterruptedException {
    return api.post("/topic", Api.object().put("name", "t" + number).put("partitions", 200));
  }
}
