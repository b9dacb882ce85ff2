package io.ottla.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

/** Tests {@link LoadLoop} against a JDK HTTP server that counts the requests it receives. */
class LoadLoopTest {
  @Test
  void countsAckedEventsAndRejectedRequests() throws IOException {
    AtomicLong created = new AtomicLong();
    AtomicLong rejected = new AtomicLong();
    HttpServer server = createServer(created, rejected);
    server.start();
    try {
      LoadResult result = runLoad(server.getAddress(), new Scenario("test", 5, 3));

      assertThat(result.ackedEvents()).isEqualTo(created.get() * 3).isPositive();
      assertThat(result.errorCounts()).containsOnlyKeys(503).containsEntry(503, rejected.get());
    } finally {
      server.stop(0);
    }
  }

  private static LoadResult runLoad(InetSocketAddress address, Scenario scenario)
      throws IOException {
    EventSource events = EventSource.random(300, 1, true);
    RequestRing requests =
        RequestRing.of(URI.create("http://localhost"), "t", scenario.eventsPerRequest(), events);
    return new LoadLoop(address, requests, scenario)
        .run(Duration.ofMillis(50), Duration.ofMillis(500));
  }

  /**
   * Creates a server that expects batches of three events and rejects every second batch with 503.
   */
  private static HttpServer createServer(AtomicLong created, AtomicLong rejected)
      throws IOException {
    JsonMapper mapper = new JsonMapper();
    AtomicLong requests = new AtomicLong();
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext(
        "/events",
        exchange -> {
          var body = mapper.readTree(exchange.getRequestBody().readAllBytes());
          boolean wellFormed = body.path("events").size() == 3;
          boolean accepted = wellFormed && requests.incrementAndGet() % 2 != 0;
          (accepted ? created : rejected).incrementAndGet();
          byte[] response = "{}".getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(accepted ? 201 : 503, response.length);
          exchange.getResponseBody().write(response);
          exchange.close();
        });
    return server;
  }
}
