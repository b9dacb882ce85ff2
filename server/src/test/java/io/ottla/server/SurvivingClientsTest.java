package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.ottla.driver.Api;
import io.ottla.driver.BucketDirectories;
import io.ottla.driver.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidPidMappingException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Clients that have seen writes after a restore point keep running while it is restored. */
@Tag("merge")
class SurvivingClientsTest {
  private static InProcessServer server;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    BucketDirectories.initialize(directory.resolve("bucket"));
    server =
        InProcessServer.start(
            directory.resolve("data"),
            "--dev",
            "--bucket=" + directory.resolve("bucket"),
            "--kafka-port=" + FreePorts.find(3).getFirst());
    server.post("/topic", "{'name':'t','partitions':1}").expect(201);
  }

  @AfterAll
  static void stop() throws IOException {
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
    server.post("/topic", "{'name':'hooked','partitions':1}").expect(201);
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
              "{'name':'w','topics':['hooked'],'restricted':false,'url':'http://127.0.0.1:%s'}"
                  .formatted(receiver.getAddress().getPort()))
          .expect(201);
      String time = backUp();
      server.post("/events", "{'topic':'hooked','value':1}").expect(201);
      await().until(() -> offsetsById.size() == 1);

      restore(time);
      server.post("/events", "{'topic':'hooked','value':1}").expect(201);

      await().untilAsserted(() -> assertThat(offsetsById.values()).containsExactly("0", "0"));
    } finally {
      receiver.stop(0);
    }
  }

  @Test
  void serverForgetsTheLostEventsThatItHasCached() throws Exception {
    server.post("/topic", "{'name':'cached','partitions':1}").expect(201);
    server.post("/queue", "{'name':'q','topics':['cached']}").expect(201);
    String time = backUp();
    assertThat(publishAndReadBack("lost")).containsExactly("lost", "lost", "lost");

    restore(time);

    assertThat(publishAndReadBack("new")).containsExactly("new", "new", "new");
  }

  private static List<String> publishAndReadBack(String id) throws Exception {
    server.post("/events", "{'topic':'cached','id':'%s','value':'%1$s'}".formatted(id)).expect(201);
    List<String> values = new ArrayList<>();
    for (var reply :
        List.of(
            server.api().get("/events?topic=cached&partition=0"),
            server.post("/queue/q/take", "{'wait_ms':50000}"),
            server.api().get("/queue/q/jobs?id=" + id))) {
      values.addAll(reply.expect(200).findValuesAsString("value"));
    }
    return values;
  }

  @Test
  @Tag("soak")
  void consumerThatHasReadLostEventsSkipsNoNewOnes() throws Exception {
    server.post("/topic", "{'name':'read','partitions':1}").expect(201);
    Map<String, Object> config =
        Map.of("bootstrap.servers", server.bootstrap(), "auto.offset.reset", "earliest");
    List<String> values = new ArrayList<>();
    try (var producer = server.producer(Map.of());
        var consumer =
            new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      Callable<List<String>> poll =
          () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(event -> values.add(event.value()));
            return values;
          };
      consumer.assign(List.of(new TopicPartition("read", 0)));
      producer.send(new ProducerRecord<>("read", "kept")).get();
      String time = backUp();
      producer.send(new ProducerRecord<>("read", "lost")).get();
      await().until(poll, read -> read.contains("lost"));

      restore(time);
      producer.send(new ProducerRecord<>("read", "new")).get();
      producer.send(new ProducerRecord<>("read", "last")).get();

      await().until(poll, read -> read.contains("last"));
    }
    assertThat(values).containsExactly("kept", "lost", "new", "last");
  }

  @Test
  @Tag("soak")
  void httpConsumerRepeatsTheInputsOfItsLostTransactions() throws Exception {
    server.post("/topic", "{'name':'input','partitions':1}").expect(201);
    server.post("/topic", "{'name':'output','partitions':1}").expect(201);
    server.post("/events?topic=input", "[{'value':1},{'value':2}]").expect(201);
    JsonNode first = poll("topic=input&group=http&from=earliest&auto_commit=false");
    String time = backUp();

    for (int restores = 0; restores < 2; restores++) {
      commit(first).expect(201);
      JsonNode second = pollAfter(first);

      restore(time);

      assertThat(commit(second).expect(409).get("code").asString()).isEqualTo("not_assigned");
      first = pollAfter(second);
      assertThat(first.findValuesAsString("value")).containsExactly("1");
    }
  }

  private static JsonNode poll(String query) throws Exception {
    return server.api().get("/events?max_events=1&wait_ms=50000&" + query).expect(200);
  }

  private static JsonNode pollAfter(JsonNode previous) throws Exception {
    return poll(
        "consumer_id="
            + previous.get("consumer_id")
            + "&cursor="
            + previous.get("cursor").asString());
  }

  private static Api.Reply commit(JsonNode polled) throws Exception {
    return server.post(
        "/transaction",
        "{'consumer_id':%s,'cursor':%s,'events':[{'topic':'output','value':0}]}"
            .formatted(polled.get("consumer_id"), polled.get("cursor")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  @Tag("soak")
  void kafkaMemberReturnsToTheRestoredOffsets(String protocol) throws Exception {
    server.post("/topic", "{'name':'%s','partitions':1}".formatted(protocol)).expect(201);
    server.post("/events?topic=" + protocol, "{'value':1}").expect(201);
    Map<String, Object> config =
        Map.ofEntries(
            Map.entry("bootstrap.servers", server.bootstrap()),
            Map.entry("group.id", protocol),
            Map.entry("group.protocol", protocol),
            Map.entry("enable.auto.commit", false),
            Map.entry("auto.offset.reset", "earliest"));
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      Callable<Boolean> receivesEvent = () -> !consumer.poll(Duration.ofMillis(100)).isEmpty();
      consumer.subscribe(List.of(protocol));
      await().until(receivesEvent);
      String time = backUp();
      consumer.commitSync();

      restore(time);

      await().until(receivesEvent);
    }
  }

  private String backUp() throws Exception {
    return server.post("/cluster/main/backup", "{}").expect(200).get("time").asString();
  }

  private void restore(String time) throws Exception {
    server.api().delete("/cluster/main?force=true").expect(204);
    server.restore("{'at':'" + time + "'}").expect(201);
  }
}
