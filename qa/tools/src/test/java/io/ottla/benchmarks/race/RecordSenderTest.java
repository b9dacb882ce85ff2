package io.ottla.benchmarks.race;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class RecordSenderTest {
  /** Serves both as the description of a topic and as the registration of a producer. */
  private static final String TOPIC = "{\"cluster\":\"c\",\"partitions\":1,\"producer_id\":1}";

  private static final String RESULT =
      "{\"cluster\":\"c\",\"partitions\":{\"0\":{\"first_offset\":0,\"count\":1}}}";

  @Test
  void ottlaProducerKeepsItsDefaultCompression() throws IOException {
    List<String> encodings = new CopyOnWriteArrayList<>();
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", exchange -> respond(exchange, TOPIC));
    server.createContext(
        "/events",
        exchange -> {
          encodings.add(exchange.getRequestHeaders().getFirst("Content-Encoding"));
          respond(exchange, RESULT);
        });
    server.start();
    URI url = URI.create("http://127.0.0.1:" + server.getAddress().getPort());

    try (RecordSender sender = RecordSender.ofOttla(url, "t", ProducerLoad.atRate(1))) {
      sender.send("x".repeat(2_000).getBytes(UTF_8), _ -> {});
    } finally {
      server.stop(0);
    }

    assertThat(encodings).containsExactly("gzip");
  }

  private static void respond(HttpExchange exchange, String json) throws IOException {
    try (exchange) {
      exchange.getRequestBody().readAllBytes();
      exchange.getResponseHeaders().add("Content-Type", "application/json");
      exchange.sendResponseHeaders(200, json.length());
      exchange.getResponseBody().write(json.getBytes(UTF_8));
    }
  }
}
