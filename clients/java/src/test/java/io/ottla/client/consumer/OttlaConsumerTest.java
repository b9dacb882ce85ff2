package io.ottla.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.client.Header;
import io.ottla.client.OttlaException;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.FakeTopic;
import io.ottla.client.wire.InMemoryServer;
import io.ottla.client.wire.InMemoryServer.RecordedRequest;
import io.ottla.client.wire.InMemoryServer.Reply;
import io.ottla.testkit.HangTimeout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class OttlaConsumerTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);

  @AutoClose private final InMemoryServer server = new InMemoryServer();
  private final FakeTopic topic = new FakeTopic(server);
  private OttlaConsumer consumer;

  @AfterEach
  void stop() {
    if (consumer != null) {
      consumer.close(Duration.ZERO);
    }
  }

  private void openConsumer(ConsumerConfig.Builder config) {
    consumer = new OttlaConsumer(config.build());
    consumer.subscribe("t");
  }

  private ConsumerConfig.Builder config() {
    return ConsumerConfig.builder(server.url().toString()).group("g").autoCommit(false);
  }

  private void addNumbers(int count) {
    for (int i = 0; i < count; i++) {
      topic.add("\"key\":\"k\",\"value\":" + i);
    }
  }

  private List<String> poll() {
    return consumer.poll(HangTimeout.DURATION).stream().map(ConsumerRecord::valueText).toList();
  }

  @Test
  void firstPollRegistersConsumerAndReturnsRecords() {
    openConsumer(config().autoOffsetReset("latest").sessionTimeout(Duration.ofSeconds(5)));
    addNumbers(1);

    List<ConsumerRecord> records = consumer.poll(HangTimeout.DURATION);

    assertThat(records)
        .singleElement()
        .satisfies(record -> {
          assertThat(record.topicPartition()).isEqualTo(PARTITION);
          assertThat(record.offset()).isZero();
          assertThat(record.timestamp()).isEqualTo(7);
          assertThat(record.keyText()).isEqualTo("k");
          assertThat(record.valueText()).isEqualTo("0");
        });
    assertThat(consumer.assignment()).containsExactly(PARTITION);
    assertThat(server.received("POST /consumer").get(0).json())
        .containsEntry("topics", List.of("t"))
        .containsEntry("group", "g")
        .containsEntry("from", "latest")
        .containsEntry("session_timeout_ms", 5_000L)
        .containsEntry("auto_commit", false);
  }

  @Test
  void returnsValuesByteForByte() {
    List<String> values =
        List.of(
            "{ \"a\" :\t[1.0, 1e2 ,\"\\u00e9\"],\r\n \"b\":{} }",
            "\"é\\n😀\"",
            "1.50",
            "-0",
            "true",
            "[]",
            "\"\"");
    values.forEach(value -> topic.add("\"key\":null,\"value\" : " + value + " "));
    openConsumer(config());

    List<String> consumed = poll();

    assertThat(consumed).isEqualTo(values);
  }

  @Test
  void decodesBinaryDataTombstonesAndHeaders() {
    topic.add("\"key_base64\":\"/wE=\",\"value_base64\":\"AP8=\",\"headers\":{\"a\":\"é\"}");
    topic.add(
        "\"key\":\"\",\"value\":null,\"header_list\":[{\"name\":\"a\",\"value\":\"1\"},"
            + "{\"name\":\"a\",\"value_base64\":\"/wE=\"},{\"name\":\"b\",\"value\":null}]");
    openConsumer(config());

    List<ConsumerRecord> records = consumer.poll(HangTimeout.DURATION);

    assertThat(records.get(0).key()).containsExactly(0xff, 1);
    assertThat(records.get(0).value()).containsExactly(0, 0xff);
    assertThat(records.get(0).headers()).containsExactly(Header.of("a", "é"));
    assertThat(records.get(1).key()).isEmpty();
    assertThat(records.get(1).value()).isNull();
    assertThat(records.get(1).headers())
        .containsExactly(
            Header.of("a", "1"),
            new Header("a", new byte[] {(byte) 0xff, 1}),
            new Header("b", null));
  }

  @Test
  void pollResumesAfterPreviousResponse() {
    addNumbers(5);
    openConsumer(config().maxPollRecords(2));

    assertThat(poll()).containsExactly("0", "1");
    assertThat(poll()).containsExactly("2", "3");
    assertThat(poll()).containsExactly("4");
  }

  @Test
  void redeliversRecordsOfLostResponses() {
    addNumbers(5);
    openConsumer(config().maxPollRecords(2));
    server.stub(
        "GET /events",
        (request, number) -> {
          Reply reply = topic.poll(request);
          return number % 2 == 1 ? Reply.disconnect() : reply;
        });
    List<String> consumed = new ArrayList<>();

    for (int i = 0; i < 3; i++) {
      consumed.addAll(poll());
    }

    assertThat(consumed).containsExactly("0", "1", "2", "3", "4");
    assertThat(server.received("GET /events")).hasSizeGreaterThanOrEqualTo(6);
  }

  @Test
  void pollReturnsEmptyWhenRetriableErrorOutlastsTimeout() {
    addNumbers(1);
    openConsumer(config());
    server.stub("GET /events", (request, number) -> Reply.problem(503, "no_leader", true, null));

    assertThat(consumer.poll(Duration.ofMillis(300))).isEmpty();
    server.stub("GET /events", (request, number) -> topic.poll(request));

    assertThat(poll()).containsExactly("0");
  }

  @Test
  void rejectsConcurrentAccess() throws Exception {
    CountDownLatch release = new CountDownLatch(1);
    server.stub(
        "GET /events",
        (request, number) -> {
          release.await();
          return topic.poll(request);
        });
    addNumbers(1);
    openConsumer(config());
    CompletableFuture<List<String>> pendingPoll = CompletableFuture.supplyAsync(this::poll);
    Awaitility.await().until(() -> !server.received("GET /events").isEmpty());

    assertThatThrownBy(() -> consumer.commitSync())
        .isInstanceOf(ConcurrentModificationException.class);
    release.countDown();

    assertThat(pendingPoll.get(HangTimeout.SECONDS, TimeUnit.SECONDS)).containsExactly("0");
    consumer.commitSync();
    assertThat(topic.committed).isEqualTo(1);
  }

  @Test
  void heartbeatsKeepSessionAliveBetweenPolls() {
    addNumbers(1);
    openConsumer(config().sessionTimeout(Duration.ofSeconds(1)));

    poll();

    // With the default session timeout, so many would take longer than the test waits.
    Awaitility.await().until(() -> server.received("POST /consumer/1/heartbeat").size() > 8);
  }

  @Test
  void throwsNonRetriableErrorImmediately() {
    openConsumer(config());
    server.stub(
        "GET /events", (request, number) -> Reply.problem(404, "topic_not_found", false, null));

    assertThatThrownBy(() -> consumer.poll(HangTimeout.DURATION))
        .isInstanceOfSatisfying(
            OttlaException.class, e -> assertThat(e.code()).isEqualTo("topic_not_found"));
    assertThat(server.received("GET /events")).hasSize(1);
  }

  @Test
  void joinsAgainIfTheServerDoesNotKnowTheMember() {
    openConsumer(config());
    server.stub(
        "GET /events",
        (request, number) ->
            Reply.problem(
                404,
                server.received("POST /consumer").size() == 1
                    ? "consumer_not_found"
                    : "topic_not_found",
                false,
                null));

    assertThatThrownBy(() -> consumer.poll(HangTimeout.DURATION))
        .isInstanceOfSatisfying(
            OttlaException.class, e -> assertThat(e.code()).isEqualTo("topic_not_found"));
    assertThat(server.received("POST /consumer")).hasSize(2);
  }

  @Test
  void commitSyncCommitsPolledPositions() {
    addNumbers(5);
    openConsumer(config().maxPollRecords(3));
    poll();

    consumer.commitSync();

    assertThat(topic.committed).isEqualTo(3);
  }

  @Test
  void commitSyncCommitsExplicitOffsets() {
    addNumbers(5);
    openConsumer(config());
    poll();

    consumer.commitSync(Map.of(PARTITION, 2L));

    assertThat(topic.committed).isEqualTo(2);
  }

  @Test
  void wakeupAbortsBlockedPoll() throws Exception {
    CountDownLatch release = new CountDownLatch(1);
    server.stub(
        "GET /events",
        (request, number) -> {
          release.await();
          return Reply.disconnect();
        });
    openConsumer(config());
    Thread waker =
        new Thread(() -> {
          Awaitility.await().until(() -> !server.received("GET /events").isEmpty());
          consumer.wakeup();
        });
    waker.start();

    assertThatThrownBy(() -> consumer.poll(Duration.ofHours(1)))
        .isInstanceOfSatisfying(
            OttlaException.class, e -> assertThat(e.code()).isEqualTo("wakeup"));
    waker.join();
    release.countDown();
  }

  @Test
  void closeCommitsAndLeavesGroup() {
    addNumbers(2);
    openConsumer(config().autoCommit(true));
    poll();
    consumer.poll(Duration.ZERO);
    consumer.wakeup();

    consumer.close();

    assertThat(topic.committed).isEqualTo(2);
    assertThat(server.received("DELETE /consumer/1")).hasSize(1);
    assertThatThrownBy(() -> consumer.poll(HangTimeout.DURATION))
        .isInstanceOfSatisfying(
            OttlaException.class, e -> assertThat(e.code()).isEqualTo("closed"));
  }

  @Test
  void pollRequestIncludesConfiguredOptions() {
    addNumbers(1);
    openConsumer(config().raw(true).maxPollRecords(7));

    poll();

    RecordedRequest pollRequest = server.received("GET /events").get(0);
    assertThat(FakeTopic.parameters(pollRequest))
        .containsEntry("raw", "true")
        .containsEntry("max_events", "7");
  }
}
