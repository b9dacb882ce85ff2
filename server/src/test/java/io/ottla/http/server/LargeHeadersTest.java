package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.http.routing.Route;
import io.ottla.http.server.RawHttp.Response;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.memory.MemoryBudget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the memory of request headers, which anyone can send. */
class LargeHeadersTest {
  private static final String POST = "POST /events HTTP/1.1\r\nHost: localhost\r\n";
  private static final MemoryBudget MEMORY = MemoryBudget.ofHeap(128 << 20);

  private final List<RawHttp> clients = new ArrayList<>();
  private final HttpServer server =
      TestHttpServers.start(
          new HttpServer.Config(
              "127.0.0.1",
              0,
              1_000,
              MEMORY,
              () -> {},
              HttpServer.ClientLimits.DEFAULT,
              HttpServer.Security.none("127.0.0.1")),
          new RouteTable(List.of(Route.of("POST", "/events", _ -> Reply.noContent()))));

  @AfterEach
  void stop() throws IOException {
    closeClients();
    server.stop();
  }

  private void closeClients() throws IOException {
    for (RawHttp client : clients) {
      client.close();
    }
  }

  /** Sends heads of decreasing size that never end, and together exceed the request pool. */
  private void sendUnfinishedHeaders() throws IOException {
    for (int lines : new int[] {6_000, 1_000, 100}) {
      for (int i = 0; i < 20; i++) {
        clients.add(new RawHttp(server.port()).send(POST + "a:b\r\n".repeat(lines)));
      }
    }
    await().until(() -> server.requestPool().reservedBytes() > MEMORY.requestBytes() / 5);
  }

  private Response post(String headers, int bodyBytes) throws IOException {
    String request = POST + headers + "Content-Length: " + bodyBytes + "\r\n\r\n";
    return RawHttp.exchange(server.port(), request + "x".repeat(bodyBytes)).only();
  }

  @Test
  void unfinishedHeadersDoNotBlockPublishing() throws IOException {
    sendUnfinishedHeaders();

    for (int i = 0; i < 3; i++) {
      assertThat(post("", 900_000).status()).isEqualTo(204);
    }
    closeClients();
    await().until(() -> server.requestPool().reservedBytes() == 0);
  }

  @Test
  void unfinishedHeadersGiveWayToANewerRequestWithLargeHeaders() throws IOException {
    sendUnfinishedHeaders();

    await().until(() -> post(("a:" + "b".repeat(150) + "\r\n").repeat(190), 1).status() == 204);
  }

  @Test
  void rejectsTooManyHeaders() throws IOException {
    assertThat(post("a:b\r\n".repeat(198), 1).status()).isEqualTo(204);
    assertThat(post("a:b\r\n".repeat(199), 1).body()).contains("headers_too_large", "200 headers");
  }

  @Test
  void connectionDoesNotKeepTheBuffersOfALargeHead() throws IOException {
    RawHttp http = new RawHttp(server.port());
    clients.add(http);

    Response response =
        http.send(POST + "A: " + "x".repeat(20_000) + "\r\n\r\n").readUntilClosed().only();

    assertThat(response.status()).isEqualTo(204);
    assertThat(response.header("Connection")).isEqualTo("close");
    await()
        .until(() ->
            TestHttpServers.connections(server) == 0 && server.requestPool().reservedBytes() == 0);
  }

  @Test
  void manyChunksDoNotCountAsHeaders() throws IOException {
    String chunks = "1\r\nx\r\n".repeat(40_000) + "0\r\n\r\n";

    Response response =
        RawHttp.exchange(server.port(), POST + "Transfer-Encoding: chunked\r\n\r\n" + chunks)
            .only();

    assertThat(response.status()).isEqualTo(204);
  }
}
