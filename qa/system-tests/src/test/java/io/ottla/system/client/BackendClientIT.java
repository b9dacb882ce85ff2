package io.ottla.system.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import io.ottla.client.admin.Erasure;
import io.ottla.client.admin.Erasures;
import io.ottla.client.admin.JobDescription;
import io.ottla.client.admin.JobSelector;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.ResentEvents;
import io.ottla.client.admin.Settings;
import io.ottla.client.consumer.ConsumerConfig;
import io.ottla.client.consumer.ConsumerRecord;
import io.ottla.client.consumer.OttlaConsumer;
import io.ottla.client.consumer.OttlaReader;
import io.ottla.client.consumer.ReadRequest;
import io.ottla.client.consumer.TopicPage;
import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.system.SharedServer;
import io.ottla.testkit.FakeServer;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the Java client's jobs, webhooks, filters and transactions against a running server. */
@Tag("merge")
class BackendClientIT {
  @RegisterExtension private static final SharedServer SERVER = new SharedServer();

  private final String url = SERVER.url().toString();
  private final OttlaAdmin admin = new OttlaAdmin(url);
  private final OttlaProducer producer = new OttlaProducer(ProducerConfig.builder(url).build());
  private final OttlaReader reader = new OttlaReader(ServerAddress.of(url));

  /** The name of the test's topic, and of its queue or group. */
  private String name;

  @BeforeEach
  void createTopic(TestInfo test) {
    name = test.getTestMethod().orElseThrow().getName();
    admin.createTopic(null, name, Settings.NONE.with("partitions", 1));
  }

  @AfterEach
  void closeClients() {
    reader.close();
    producer.close();
    admin.close();
  }

  @Test
  void guideCancelsItsReminder() {
    ClientGuide.cancel(url);

    assertThat(admin.jobs(null).describe("renewal-mails", JobSelector.id("renewal-u42")))
        .extracting(JobDescription::outcome)
        .containsExactly("cancelled");
    admin.deleteQueue(null, "renewal-mails", true);
  }

  @Test
  void jobsAreListedRescheduledAndCleared() {
    var jobs = admin.jobs("c1");
    admin.createQueue(null, name, List.of(name), Settings.NONE.with("order", "key"));
    publish("0", "1.10", "2");
    await().until(() -> admin.describeQueue(null, name).blocked() == 2);

    var first = jobs.list(name, JobSelector.all().withState("blocked"), 1, null);
    var rest = jobs.list(name, JobSelector.all().withState("blocked"), 10, first.nextCursor());
    var selector = JobSelector.at(name, 0, 0);
    Instant dueAt = jobs.reschedule(name, selector, Duration.ofHours(1)).dueAt();

    assertThat(Stream.concat(first.items().stream(), rest.items().stream()))
        .extracting(job -> job.event().valueText())
        .containsExactly("1.10", "2");
    assertThat(jobs.describe(name, selector).getFirst().dueAt()).isNotNull().isEqualTo(dueAt);
    assertThat(jobs.clearKey(name, null, "k".getBytes(UTF_8)).dead()).isEqualTo(3);
    assertThat(jobs.redrive(name, JobSelector.all()).count()).isEqualTo(3);
    admin.deleteQueue(null, name, true);
  }

  @Test
  void incomingWebhookAcceptsTheSignatureOfAWebhook() throws Exception {
    try (var endpoint = FakeServer.start()) {
      var webhooks = admin.webhooks("c1");
      var incoming = admin.incomingWebhooks("c1");
      String secret = "whsec_" + "A".repeat(32);
      String path = incoming.create(name, name, "standard_webhooks", secret, Settings.NONE).path();
      // The copies have no key, so the filter keeps them from being sent again.
      var settings = Settings.NONE.with("secret", secret).with("filter", "key == 'k'");
      var webhook =
          webhooks.create(
              name, List.of(name), endpoint.url() + "/", settings.with("restricted", false));
      endpoint.stub("POST /", 200, "").stub("POST /", 404, "");
      var succeeded = Settings.NONE.with("outcome", "succeeded");

      publish("7");
      await().until(() -> !webhooks.attempts(name, succeeded, 1, null).items().isEmpty());
      relayFirstRequest(endpoint, path);

      assertThat(stored()).extracting(ConsumerRecord::valueText).containsExactly("7", "7");
      assertThat(webhook.toString()).doesNotContain(secret);
      assertThat(webhooks.list(Settings.NONE.with("topic", name), 10, null).items()).hasSize(1);
      assertThat(incoming.list(name)).hasSize(1);
      webhooks.alter(name, Settings.NONE.with("paused", true));
      assertThat(webhooks.resend(name, null, 0, 0)).isEqualTo(new ResentEvents(1, 0, 0, 0));
      assertThat(webhooks.resend(name, null, Instant.EPOCH, null))
          .isEqualTo(new ResentEvents(0, 1, 0, 0));
      incoming.delete(name);
      assertThat(webhooks.test(name).succeeded()).isFalse();
      webhooks.delete(name, true);
    }
  }

  /** Sends the body and signature that the endpoint received to a path of the server. */
  private static void relayFirstRequest(FakeServer endpoint, String path)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(SERVER.url().resolve(path))
            .POST(HttpRequest.BodyPublishers.ofString(endpoint.received().getFirst().body()));
    for (String header : List.of("webhook-id", "webhook-timestamp", "webhook-signature")) {
      request.header(header, endpoint.headers(header).getFirst());
    }
    try (HttpClient client = HttpClient.newHttpClient()) {
      assertThat(client.send(request.build(), BodyHandlers.discarding()).statusCode())
          .isEqualTo(200);
    }
  }

  @Test
  void scheduleKeepsItsValueVerbatim() {
    var schedules = admin.schedules("c1");
    String value = "{\"n\": [1.10, 1e999]}";
    var settings = Settings.NONE.with("key", "k").with("headers", Map.of("value", "v"));

    var created = schedules.create(name, name, "30 2 29 2 *", value, settings);
    var paused = schedules.alter(name, Settings.NONE.with("paused", true));
    var event = schedules.runNow(name);

    assertThat(created.nextTimes()).hasSize(3);
    assertThat(created.headers()).isEqualTo(Map.of("value", "v"));
    assertThat(paused.nextTimes()).isEmpty();
    assertThat(stored()).extracting(ConsumerRecord::valueText).containsExactly(value);
    assertThat(schedules.describe(name).lastEvent()).isEqualTo(event);
    assertThat(schedules.list(name).getFirst().valueJson()).isEqualTo(value);
    schedules.delete(name);
    assertThat(schedules.list(name)).isEmpty();
  }

  @Test
  void filteredTopicReadContinuesAtItsCursor() {
    publish("{\"n\":\"five\"}", "{\"n\":5}", "{\"n\":1}", "{\"n\":6}");
    var request =
        new ReadRequest(null, name, 1, 1000, Duration.ofMinutes(1)).withFilter("value.n > 2");

    TopicPage first = reader.readTopic(request, "earliest", null);
    TopicPage second = reader.readTopic(request, "earliest", first.cursor());

    assertThat(first.records()).extracting(ConsumerRecord::offset).containsExactly(1L);
    assertThat(first.filterErrors()).isEqualTo(1);
    assertThat(second.records()).extracting(ConsumerRecord::offset).containsExactly(3L);
  }

  @Test
  void readsAndErasesByKey() throws InterruptedException, TimeoutException {
    String key = "a b&c=+%/é";
    for (String value : List.of("0", "1", "2")) {
      producer.send(ProducerRecord.ofJson(name, key, value)).join();
      publish("9");
    }
    var request = new ReadRequest(null, name, 2, 1000, Duration.ZERO).withKey(key);
    assertThat(readToEnd(request, "earliest")).containsExactly("0", "1", "2");
    assertThat(readToEnd(request.withNewestFirst(true), "latest")).containsExactly("2", "1", "0");
    Erasures erasures = admin.erasures(null);

    Erasure erasure =
        erasures.await(name, erasures.start(name, List.of(key), false).id(), HangTimeout.DURATION);

    assertThat(erasure.erasedEvents()).isEqualTo(3);
    assertThat(erasures.list(name)).containsExactly(erasure);
    assertThat(stored()).extracting(ConsumerRecord::valueText).containsExactly("9", "9", "9");
  }

  private List<String> readToEnd(ReadRequest request, String from) {
    List<String> values = new ArrayList<>();
    TopicPage page = reader.readTopic(request, from, null);
    while (!page.atEnd()) {
      page.records().forEach(record -> values.add(record.valueText()));
      page = reader.readTopic(request, from, page.cursor());
    }
    return values;
  }

  @Test
  void transactionWithIdIsStoredOnceDespiteAnotherTrace() {
    var trace = Map.of("traceparent", "00-" + "1".repeat(32) + "-" + "2".repeat(16) + "-01");
    var records = List.of(ProducerRecord.ofJson(name, null, "1"));

    producer.sendTransaction(records, name, trace);

    assertThat(producer.sendTransaction(records, name)).isTrue();
    await().until(() -> !stored().isEmpty());
    assertThat(stored()).extracting(ConsumerRecord::traceContext).containsExactly(trace);
  }

  @Test
  void failedTransactionClosesConsumerAndKeepsItsInput() {
    publish("0", "1");
    var config =
        ConsumerConfig.builder(url).group(name).filter("value == 1").autoCommit(false).build();
    try (var consumer = new OttlaConsumer(config)) {
      consumer.subscribe(name);
      assertThat(consumer.poll(HangTimeout.DURATION)).hasSize(1);
      var invalid = List.of(ProducerRecord.ofJson(name + "-absent", null, "2"));
      assertThatThrownBy(() -> consumer.commitWith(invalid)).isInstanceOf(OttlaException.class);
      assertThatThrownBy(consumer::commitSync).hasMessageContaining("closed");
    }

    try (var consumer = new OttlaConsumer(config)) {
      consumer.subscribe(name);
      assertThat(consumer.poll(HangTimeout.DURATION)).hasSize(1);
      var results = List.of(ProducerRecord.ofJson(name, null, "2"));
      consumer.commitWith(results);
      consumer.commitWith(results);
    }

    await().until(() -> stored().size() > 2);
    assertThat(stored()).extracting(ConsumerRecord::valueText).containsExactly("0", "1", "2");
  }

  private void publish(String... values) {
    for (String value : values) {
      producer.send(ProducerRecord.ofJson(name, "k", value)).join();
    }
  }

  private List<ConsumerRecord> stored() {
    return reader.read(new ReadRequest(null, name, 100, 100_000, Duration.ZERO), 0, 0).records();
  }
}
