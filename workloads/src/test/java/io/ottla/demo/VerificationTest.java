package io.ottla.demo;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ottla.driver.Api;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests {@link Verification} against a fake server that loses, reorders, duplicates or fabricates
 * events.
 */
class VerificationTest {
  private static final List<Earthquake> SENT =
      List.of(earthquake(0, "a"), earthquake(1, "b"), earthquake(2, "a"));

  private final Ledger ledger = new Ledger();
  private final List<Earthquake> stored = new ArrayList<>(SENT);
  private HttpServer server;

  private static Earthquake earthquake(int number, String key) {
    return new Earthquake(number, key, Api.object().put("id", number));
  }

  @BeforeEach
  void start() throws IOException {
    for (Earthquake earthquake : SENT) {
      ledger.recordAck(earthquake, 0, earthquake.index());
    }
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/topic/t", exchange -> respond(exchange, topicResponse()));
    server.createContext("/events", exchange -> respond(exchange, eventsResponse()));
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @Test
  void passesWhenStoredEventsMatchAcks() throws IOException, InterruptedException {
    Verification verification = verify();

    assertThat(verification.stored()).isEqualTo(3);
    assertThat(verification.lost()).isEmpty();
    assertThat(verification.unexpected()).isEmpty();
    assertThat(verification.outOfOrder()).isEmpty();
  }

  @Test
  void detectsMissingEvent() throws IOException, InterruptedException {
    stored.removeLast();

    assertThat(verify().lost()).containsExactly("partition 0 offset 2 is missing");
  }

  @Test
  void detectsReorderedEvents() throws IOException, InterruptedException {
    stored.addFirst(stored.removeLast());

    assertThat(verify().lost()).hasSize(3);
  }

  @Test
  void detectsDuplicateEvent() throws IOException, InterruptedException {
    stored.add(SENT.getFirst());

    assertThat(verify().unexpected()).containsExactly("partition 0 offset 3");
  }

  @Test
  void acceptsDuplicateOfInDoubtEvent() throws IOException, InterruptedException {
    stored.add(SENT.getFirst());
    ledger.markInDoubt(SENT.getFirst());

    assertThat(verify().unexpected()).isEmpty();
  }

  @Test
  void detectsEventThatWasNeverSent() throws IOException, InterruptedException {
    stored.add(earthquake(99, "a"));

    assertThat(verify().unexpected()).containsExactly("partition 0 offset 3");
  }

  private Verification verify() throws IOException, InterruptedException {
    URI url = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    try (RetryingApi api = new RetryingApi(url)) {
      Target target = new Target(api, "c", "t");
      return Verification.of(target, TopicState.read(target), ledger, SENT);
    }
  }

  private ObjectNode topicResponse() {
    ObjectNode topic = Api.object();
    ObjectNode partition = topic.putArray("partition_details").addObject();
    partition.put("partition", 0).put("leader", 1).put("start_offset", 0);
    partition.put("end_offset", stored.size());
    partition.putArray("replicas");
    partition.putArray("replica_details");
    return topic;
  }

  private ObjectNode eventsResponse() {
    ObjectNode response = Api.object().put("next_offset", stored.size());
    var events = response.putArray("events");
    for (int offset = 0; offset < stored.size(); offset++) {
      Earthquake earthquake = stored.get(offset);
      ObjectNode event = events.addObject();
      event.put("partition", 0).put("offset", offset).put("key", earthquake.key());
      event.set("value", earthquake.value());
    }
    return response;
  }

  private static void respond(HttpExchange exchange, ObjectNode body) throws IOException {
    byte[] bytes = body.toString().getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(200, bytes.length);
    exchange.getResponseBody().write(bytes);
    exchange.close();
  }
}
