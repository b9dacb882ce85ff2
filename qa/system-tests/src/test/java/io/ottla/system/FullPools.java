package io.ottla.system;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Fills the memory pools of a server with the smallest memory and three brokers. It leaves what the
 * readers of a test need: some partitions, queues, consumers and connections.
 */
final class FullPools implements AutoCloseable {
  private static final int PARTITIONS = 450;
  private static final int IDLE_CONNECTIONS = 200;
  private static final int BODY_BYTES = 900_000;

  /** Of each kind. Together they want more than the memory for requests, or for responses. */
  private static final int STALLED_CLIENTS = 16;

  private final List<Socket> sockets = new ArrayList<>();

  private FullPools() {}

  /** Creates most of the partitions that the server allows, and a queue on them. */
  static void createPartitions(Api api) throws Exception {
    api.post("/topic", Api.object().put("name", "wide").put("partitions", PARTITIONS)).expect(201);
    api.post("/queue", Api.parse("{\"name\":\"wide\",\"topics\":[\"wide\"]}")).expect(201);
  }

  /** Creates partitions, and then producers and delayed events until they are rejected. */
  static void fillState(Api api) throws Exception {
    createPartitions(api);
    fill(api, "/producer", "too_many_producers", n -> Api.object().put("name", "p" + n));
    for (int partition = 0; partition < 3; partition++) {
      fill(
          api,
          "/events",
          "too_many_delayed",
          batches(partition, (e, n) -> e.put("delay_ms", 86_400_000 - n)));
    }
  }

  private static IntFunction<JsonNode> batches(
      int partition, BiConsumer<ObjectNode, Integer> fill) {
    return number -> {
      ObjectNode batch = Api.object().put("topic", "wide");
      var events = batch.putArray("events");
      for (int i = 0; i < 200; i++) {
        fill.accept(
            events.addObject().put("partition", partition).put("value", 1), 200 * number + i);
      }
      return batch;
    };
  }

  private static void fill(Api api, String path, String code, IntFunction<JsonNode> bodies)
      throws Exception {
    Api.Reply reply = api.post(path, bodies.apply(0));
    for (int number = 1; reply.status() < 300 || reply.status() == 503; number++) {
      reply = api.post(path, bodies.apply(number));
    }
    assertThat(reply.expect(429).get("code").asString()).isEqualTo(code);
  }

  /** Opens connections that are idle, do not finish their request, or do not read its response. */
  static FullPools stallClients(Api api, String token) throws Exception {
    ObjectNode large = Api.object().put("topic", "wide").put("partition", 3);
    for (int i = 0; i < 4; i++) {
      api.post("/events", large.put("value", "x".repeat(BODY_BYTES))).expect(201);
    }
    String headers = " HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer " + token + "\r\n";
    var pools = new FullPools();
    for (int i = 0; i < IDLE_CONNECTIONS; i++) {
      pools.send(api, "GET /health/live" + headers + "\r\n");
    }
    for (int i = 0; i < STALLED_CLIENTS; i++) {
      pools.send(api, "GET /events?topic=wide&partition=3&max_bytes=4000000" + headers + "\r\n");
      pools.send(
          api,
          "POST /events?topic=wide"
              + headers
              + "Content-Type: application/json\r\nContent-Length: "
              + (BODY_BYTES + 1)
              + "\r\n\r\n"
              + " ".repeat(BODY_BYTES));
    }
    return pools;
  }

  private void send(Api api, String request) throws IOException {
    var socket = new Socket();
    sockets.add(socket);
    socket.setReceiveBufferSize(4096);
    socket.connect(new InetSocketAddress(api.url().getHost(), api.url().getPort()));
    Thread.startVirtualThread(() -> {
      try {
        socket.getOutputStream().write(request.getBytes(US_ASCII));
      } catch (IOException e) {
        // The server has given this client's memory to another, or the test has ended.
      }
    });
  }

  @Override
  public void close() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
