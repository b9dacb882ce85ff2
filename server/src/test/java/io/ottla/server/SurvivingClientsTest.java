package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.ottla.testkit.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.InvalidPidMappingException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients that have seen writes after a restore point keep running while it is restored. */
class SurvivingClientsTest {
  @TempDir Path directory;
  private InProcessServer server;

  @BeforeEach
  void start() throws Exception {
    server =
        InProcessServer.start(
            directory.resolve("data"),
            "--dev",
            "--bucket=" + directory.resolve("bucket"),
            "--kafka-port=" + FreePorts.find(3).getFirst());
    server.post("/topic", "{'name':'t','partitions':1}").expect(201);
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
  }

  @Test
  void producersCannotCommitWhatIsLeftOfTheirTransactions() throws Exception {
    try (var openAtCut = server.producer(Map.of("transactional.id", "open"));
        var idleAtCut = server.producer(Map.of("transactional.id", "idle"))) {
      var producers = List.of(openAtCut, idleAtCut);
      producers.forEach(KafkaProducer::initTransactions);
      producers.forEach(KafkaProducer::beginTransaction);
      server.post("/topic", "{'name':'lost','partitions':1}").expect(201);
      openAtCut.send(new ProducerRecord<>("t", "1")).get();
      String time = backUp();
      for (var producer : producers) {
        producer.send(new ProducerRecord<>("lost", "2")).get();
      }

      restore(time);

      for (var producer : producers) {
        assertThatThrownBy(
                () -> {
                  producer.send(new ProducerRecord<>("t", "3")).get();
                  producer.commitTransaction();
                })
            .hasRootCauseInstanceOf(InvalidPidMappingException.class);
        producer.close(Duration.ZERO);
      }
    }
    try (var restarted = server.producer(Map.of("transactional.id", "idle"))) {
      restarted.initTransactions();
      restarted.beginTransaction();
      restarted.send(new ProducerRecord<>("t", "4")).get();
      restarted.commitTransaction();
    }
    assertThat(
            server.api().get("/events?topic=t&partition=0").expect(200).findValuesAsString("value"))
        .containsExactly("4");
  }

  @Test
  void newEventDoesNotGetTheWebhookIdOfALostOne() throws Exception {
    Map<String, String> offsetsById = new ConcurrentHashMap<>();
    HttpServer receiver =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          try (exchange) {
            offsetsById.put(
                exchange.getRequestHeaders().getFirst("webhook-id"),
                exchange.getRequestHeaders().getFirst("ottla-offset"));
            exchange.sendResponseHeaders(204, -1);
          }
        });
    receiver.start();
    try {
      server
          .post(
              "/webhook",
              "{'name':'w','topics':['t'],'url':'http://127.0.0.1:%s'}"
                  .formatted(receiver.getAddress().getPort()))
          .expect(201);
      String time = backUp();
      server.post("/events", "{'topic':'t','value':1}").expect(201);
      await().atMost(Duration.ofSeconds(50)).until(() -> offsetsById.size() == 1);

      restore(time);
      server.post("/events", "{'topic':'t','value':1}").expect(201);

      await()
          .atMost(Duration.ofSeconds(50))
          .untilAsserted(() -> assertThat(offsetsById.values()).containsExactly("0", "0"));
    } finally {
      receiver.stop(0);
    }
  }

  private String backUp() throws Exception {
    return server.post("/cluster/main/backup", "{}").expect(200).get("time").asString();
  }

  private void restore(String time) throws Exception {
    server.api().delete("/cluster/main").expect(204);
    server.post("/restore", "{'at':'" + time + "'}").expect(201);
  }
}
