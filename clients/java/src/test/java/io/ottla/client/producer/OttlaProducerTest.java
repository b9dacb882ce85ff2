package io.ottla.client.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.client.OttlaException;
import io.ottla.client.wire.InMemoryServer;
import io.ottla.client.wire.InMemoryServer.RecordedRequest;
import io.ottla.client.wire.InMemoryServer.Reply;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

@SuppressWarnings("FutureReturnValueIgnored") // tests wait with flush() instead
class OttlaProducerTest {

  /** Far longer than a test waits, so that a producer that waits this long fails the test. */
  private static final Duration LONG_WAIT = Duration.ofHours(1);

  private static final String POST_EVENTS = "POST /events";

  @AutoClose private final InMemoryServer server = InMemoryServer.withTopic("t", 3);
  private OttlaProducer producer;

  /** How far the clock of the delivery timeout is ahead. */
  private volatile Duration clockOffset = Duration.ZERO;

  @AfterEach
  void stop() {
    if (producer != null) {
      producer.close(Duration.ZERO);
    }
  }

  private ProducerConfig.Builder config() {
    return ProducerConfig.builder(server.url().toString())
        .retryBackoff(Duration.ofMillis(1))
        .deliveryTimeout(LONG_WAIT)
        .deliveryClock(() -> System.nanoTime() + clockOffset.toNanos());
  }

  private void openProducer(ProducerConfig.Builder config) {
    producer = new OttlaProducer(config.build());
  }

  private CompletableFuture<RecordMetadata> send(int partition, String value) {
    return producer.send(ProducerRecord.ofJson("t", "k", value).withPartition(partition));
  }

  private static RecordMetadata await(CompletableFuture<RecordMetadata> future) throws Exception {
    return future.get(HangTimeout.SECONDS, TimeUnit.SECONDS);
  }

  private static OttlaException awaitFailure(CompletableFuture<RecordMetadata> future)
      throws Exception {
    try {
      future.get(HangTimeout.SECONDS, TimeUnit.SECONDS);
      throw new AssertionError("expected the send to fail");
    } catch (ExecutionException e) {
      return (OttlaException) e.getCause();
    }
  }

  private static void assertFailed(
      CompletableFuture<RecordMetadata> future, String code, boolean mayBeAppended)
      throws Exception {
    OttlaException failure = awaitFailure(future);
    assertThat(failure.code()).as(failure.toString()).isEqualTo(code);
    assertThat(failure.mayBeAppended()).isEqualTo(mayBeAppended);
  }

  @Test
  void batchesRecordsIntoOneRequestAndReturnsEachOffset() throws Exception {
    openProducer(config().linger(LONG_WAIT));
    List<CompletableFuture<RecordMetadata>> futures = new ArrayList<>();

    for (int i = 0; i < 30; i++) {
      futures.add(send(i % 3, "" + i));
    }
    producer.flush();

    assertThat(server.received(POST_EVENTS)).hasSize(1);
    for (int i = 0; i < 30; i++) {
      RecordMetadata metadata = await(futures.get(i));
      assertThat(metadata.partition()).isEqualTo(i % 3);
      assertThat(metadata.offset()).isEqualTo(i / 3);
      assertThat(server.readField(i % 3, "value").get(i / 3)).isEqualTo((long) i);
      assertThat(server.readField(i % 3, "timestamp").get(i / 3)).isEqualTo(metadata.timestamp());
    }
  }

  @Test
  void equalRecordsGetDifferentSequencesAndNoIds() throws Exception {
    openProducer(config());
    ProducerRecord record = ProducerRecord.ofJson("t", "k", "1").withPartition(0);

    await(producer.send(record));
    await(producer.send(record));

    assertThat(server.readField(0, "id")).containsExactly(null, null);
    assertThat(server.received(POST_EVENTS))
        .allSatisfy(
            request -> assertThat(request.json()).containsKeys("producer_uuid", "sequence"));
    assertThat(server.received(POST_EVENTS))
        .extracting(request -> request.json().get("results"))
        .containsOnly("partitions");
  }

  @Test
  void sendsRecordWhenLingerExpires() throws Exception {
    openProducer(config().linger(Duration.ofMillis(20)));

    CompletableFuture<RecordMetadata> future = send(0, "1");

    assertThat(await(future).offset()).isZero();
  }

  @Test
  void fullBatchDoesNotLinger() throws Exception {
    openProducer(config().linger(LONG_WAIT).maxRequestSize(300));

    CompletableFuture<RecordMetadata> future = send(0, "\"" + "x".repeat(100) + "\"");
    send(0, "2");

    assertThat(await(future).offset()).isZero();
  }

  @Test
  void retriesSendIdenticalBytesAndAppendOnce() throws Exception {
    server.stub(
        POST_EVENTS,
        (request, number) ->
            switch (number) {
              case 1 -> Reply.disconnect();
              case 2 -> {
                server.append(request);
                yield Reply.disconnect();
              }
              case 3 -> Reply.problem(503, "not_committed", true, true);
              case 4 -> Reply.problem(429, "overloaded", true, false);
              case 5 -> Reply.of(502, Map.of());
              case 6 -> Reply.of(201, "not json {".getBytes(StandardCharsets.UTF_8));
              default -> server.append(request);
            });
    openProducer(config());

    RecordMetadata metadata = await(send(1, "{\"a\":1}"));

    assertThat(metadata.offset()).isZero();
    assertThat(server.readField(1, "key")).containsExactly("k");
    assertThat(producer.requests()).isEqualTo(7);
    assertThat(server.received(POST_EVENTS))
        .hasSize(7)
        .extracting(RecordedRequest::rawBody)
        .containsOnly(server.received(POST_EVENTS).get(0).rawBody());
  }

  @Test
  void preservesPartitionOrderAcrossRetries() throws Exception {
    server.stub(
        POST_EVENTS,
        (request, number) -> number % 3 == 0 ? server.append(request) : Reply.disconnect());
    openProducer(config().linger(Duration.ZERO).maxRequestSize(1_000));
    List<Object> values = new ArrayList<>();

    for (long i = 0; i < 200; i++) {
      send(0, "" + i);
      values.add(i);
    }
    producer.flush();

    assertThat(server.readField(0, "value")).isEqualTo(values);
  }

  @Test
  void inFlightRequestBlocksOnlyItsOwnTopic() throws Exception {
    CountDownLatch release = new CountDownLatch(1);
    server.stub(
        POST_EVENTS,
        (request, number) -> {
          if (number == 1) {
            release.await();
          }
          return server.append(request);
        });
    openProducer(config().linger(Duration.ZERO));

    CompletableFuture<RecordMetadata> first = send(0, "1");
    Awaitility.await().until(() -> server.received(POST_EVENTS).size() == 1);
    CompletableFuture<RecordMetadata> second = send(0, "2");
    server.topics.put("other", 2);
    await(producer.send(ProducerRecord.ofJson("other", "k", "3").withPartition(1)));

    assertThat(first).isNotDone();
    assertThat(second).isNotDone();
    assertThat(server.received(POST_EVENTS)).hasSize(2);
    release.countDown();
    assertThat(await(second).offset()).isEqualTo(1);
  }

  @Test
  void accumulatesRecordsWhileRequestIsInFlight() throws Exception {
    CountDownLatch release = new CountDownLatch(1);
    server.stub(
        POST_EVENTS,
        (request, number) -> {
          release.await();
          return server.append(request);
        });
    openProducer(config().linger(Duration.ZERO));

    send(0, "1");
    Awaitility.await().until(() -> server.received(POST_EVENTS).size() == 1);
    CompletableFuture<RecordMetadata> second = send(1, "2");
    CompletableFuture<RecordMetadata> third = send(2, "3");
    release.countDown();
    await(second);
    await(third);

    assertThat(server.received(POST_EVENTS)).hasSize(2);
  }

  @Test
  void sendBlocksAndThenFailsWhenBufferIsFull() throws Exception {
    CountDownLatch release = new CountDownLatch(1);
    server.stub(
        POST_EVENTS,
        (request, number) -> {
          release.await();
          return server.append(request);
        });
    openProducer(config().bufferMemory(1_000).maxBlock(Duration.ofMillis(50)));

    String value = "\"" + "x".repeat(600) + "\"";

    CompletableFuture<RecordMetadata> first = send(0, value);
    CompletableFuture<RecordMetadata> second = send(0, value);

    assertFailed(second, "buffer_full", false);
    release.countDown();
    await(first);
    assertThat(await(send(0, value)).offset()).isEqualTo(1);
  }

  @Test
  void blockedSendResumesWhenMemoryIsFreed() throws Exception {
    openProducer(config().linger(LONG_WAIT).bufferMemory(1_000));
    String value = "\"" + "x".repeat(600) + "\"";

    send(0, value);
    CompletableFuture<RecordMetadata> second = send(0, value);
    producer.flush();

    assertThat(await(second).offset()).isEqualTo(1);
  }

  @Test
  void rejectsOversizedRecord() throws Exception {
    openProducer(config().maxRequestSize(10_000));

    CompletableFuture<RecordMetadata> future = send(0, "\"" + "x".repeat(10_000) + "\"");

    assertFailed(future, "record_too_large", false);
  }

  @Test
  void respectsMaxRequestSize() throws Exception {
    openProducer(config().linger(LONG_WAIT).maxRequestSize(10_000));

    for (int i = 0; i < 100; i++) {
      send(i % 3, "\"" + "x".repeat(500) + "\"");
    }
    producer.flush();

    assertThat(server.received(POST_EVENTS))
        .hasSizeGreaterThan(5)
        .allMatch(request -> request.body().length() <= 10_000);
    assertThat(server.readField(0, "key")).hasSize(34);
  }

  @Test
  void bufferedRecordKeepsTheJvmAlive() throws Exception {
    openProducer(config());
    var isDaemon = new CompletableFuture<Boolean>();

    producer.send(
        ProducerRecord.ofJson("t", "k", "1"),
        (metadata, failure) -> isDaemon.complete(Thread.currentThread().isDaemon()));

    assertThat(isDaemon.get(HangTimeout.SECONDS, TimeUnit.SECONDS)).isFalse();
  }

  @Test
  void retriesPartiallyFailedRequestWithIdenticalBytes() throws Exception {
    server.stub(
        POST_EVENTS,
        (request, number) -> {
          Map<String, Object> results = new LinkedHashMap<>();
          server.append(request, 0, results);
          results.put("1", InMemoryServer.failedPartition(413, "batch_too_large", false, false));
          if (number == 1) {
            results.put("2", InMemoryServer.failedPartition(503, "not_committed", true, true));
          } else {
            server.append(request, 2, results);
          }
          return InMemoryServer.partlyCommitted(results);
        });
    openProducer(config().linger(LONG_WAIT));

    CompletableFuture<RecordMetadata> appended = send(0, "1");
    CompletableFuture<RecordMetadata> rejected = send(1, "2");
    CompletableFuture<RecordMetadata> retried = send(2, "3");
    producer.flush();

    assertThat(await(appended).offset()).isZero();
    assertFailed(rejected, "batch_too_large", false);
    assertThat(await(retried).offset()).isZero();
    assertThat(server.received(POST_EVENTS)).hasSize(2);
    assertThat(server.received(POST_EVENTS).get(1).rawBody())
        .isEqualTo(server.received(POST_EVENTS).get(0).rawBody());
  }

  @Test
  void retriableErrorDoesNotFailTheRecordThatItNames() throws Exception {
    Map<String, Object> problem = InMemoryServer.error("not_ready", true, false);
    problem.put("index", 0);
    server.stub(
        POST_EVENTS,
        (request, number) -> number == 1 ? Reply.of(503, problem) : server.append(request));
    openProducer(config());

    assertThat(await(send(0, "1")).offset()).isZero();
  }

  @Test
  void invalidRecordDoesNotFailRestOfBatch() throws Exception {
    server.stub(
        POST_EVENTS,
        (request, number) -> {
          if (number > 1) {
            return server.append(request);
          }
          Map<String, Object> problem = InMemoryServer.error("record_too_large", false, false);
          problem.put("index", 1);
          return Reply.of(413, problem);
        });
    openProducer(config().linger(LONG_WAIT));

    CompletableFuture<RecordMetadata> first = send(0, "1");
    CompletableFuture<RecordMetadata> second = send(0, "2");
    CompletableFuture<RecordMetadata> third = send(0, "3");
    producer.flush();

    assertThat(await(first).offset()).isZero();
    assertFailed(second, "record_too_large", false);
    assertThat(await(third).offset()).isEqualTo(1);
    assertThat(server.readField(0, "value")).containsExactly(1L, 3L);
  }

  @Test
  void callbackReceivesErrorCodeAndAppendStatus() throws Exception {
    server.stub(
        POST_EVENTS, (request, number) -> Reply.problem(409, "sequence_too_old", false, true));
    openProducer(config());
    List<OttlaException> failures = new CopyOnWriteArrayList<>();

    CompletableFuture<RecordMetadata> future =
        producer.send(
            ProducerRecord.ofJson("t", "k", "1"), (metadata, failure) -> failures.add(failure));

    assertFailed(future, "sequence_too_old", true);
    assertThat(failures).hasSize(1);
    assertThat(failures.get(0).status()).isEqualTo(409);
    assertThat(failures.get(0).mayBeAppended()).isTrue();
    assertThat(failures.get(0)).hasMessage("Injected error: sequence_too_old.");
  }

  @Test
  void callbackExceptionDoesNotAffectSends() throws Exception {
    openProducer(config().linger(LONG_WAIT));

    CompletableFuture<RecordMetadata> future =
        producer.send(
            ProducerRecord.ofJson("t", "k", "1"),
            (metadata, failure) -> {
              throw new IllegalStateException("injected callback failure");
            });
    producer.flush();

    assertThat(await(future).offset()).isZero();
    CompletableFuture<RecordMetadata> next = send(0, "2");
    producer.flush();
    await(next);
  }

  @Test
  void callbackMaySendButNotFlush() throws Exception {
    openProducer(config());
    CompletableFuture<RecordMetadata> second = new CompletableFuture<>();
    CompletableFuture<Throwable> flushError = new CompletableFuture<>();

    await(
        producer.send(
            ProducerRecord.ofJson("t", "k", "1"),
            (metadata, failure) -> {
              try {
                producer.flush();
              } catch (IllegalStateException e) {
                flushError.complete(e);
              }
              send(0, "2").thenAccept(second::complete);
            }));

    await(second);
    assertThat(flushError).isCompletedWithValueMatching(e -> e instanceof IllegalStateException);
  }

  @Test
  void failsRecordAfterDeliveryTimeout() throws Exception {
    server.stub(
        POST_EVENTS,
        (request, number) -> {
          clockOffset = LONG_WAIT.minusSeconds(1);
          return Reply.problem(503, "no_leader", true, false);
        });
    openProducer(config().retryBackoff(LONG_WAIT));

    CompletableFuture<RecordMetadata> future = send(0, "1");

    assertFailed(future, "delivery_timeout", false);
  }

  @Test
  void deliveryTimeoutAfterLostResponseReportsUnknownOutcome() throws Exception {
    server.stub(
        POST_EVENTS,
        (request, number) -> {
          if (number == 1) {
            return Reply.disconnect();
          }
          clockOffset = LONG_WAIT;
          return Reply.problem(503, "no_leader", true, false);
        });
    openProducer(config());

    CompletableFuture<RecordMetadata> future = send(0, "1");

    assertFailed(future, "delivery_timeout", true);
  }

  @Test
  void deliveryTimeoutAbortsHangingRequest() throws Exception {
    CountDownLatch release = new CountDownLatch(1);
    server.stub(
        POST_EVENTS,
        (request, number) -> {
          release.await();
          return Reply.disconnect();
        });
    // The producer fetches the topic immediately before it sends the record.
    server.stub(
        "GET /topic/t",
        (request, number) -> {
          clockOffset = LONG_WAIT;
          return server.describeTopic(request);
        });
    openProducer(config());

    CompletableFuture<RecordMetadata> future = send(0, "1");

    assertFailed(future, "delivery_timeout", true);
    release.countDown();
  }

  @Test
  void unreachableServerCausesDeliveryTimeout() throws Exception {
    openProducer(config());
    await(send(0, "1"));
    server.close();

    CompletableFuture<RecordMetadata> future = send(0, "2");
    Awaitility.await().until(() -> producer.requests() > 1);
    clockOffset = LONG_WAIT;

    OttlaException failure = awaitFailure(future);
    assertThat(failure.code()).isEqualTo("delivery_timeout");
    assertThat(failure.getMessage()).contains("No response from");
  }

  @Test
  void recordIsNotAppendedIfServerWasNeverReachable() throws Exception {
    openProducer(config().deliveryTimeout(Duration.ofMillis(200)));
    server.close();

    assertFailed(send(0, "1"), "delivery_timeout", false);
  }

  @Test
  void transactionWithoutAnIdIsRetriedWithItsSequence() {
    server.stub(
        "POST /transaction",
        (request, number) ->
            number == 1 ? Reply.disconnect() : Reply.of(201, Map.of("committed", true)));
    openProducer(config());
    List<ProducerRecord> records = List.of(ProducerRecord.ofJson("t", "k", "1"));

    producer.sendTransaction(records, null);
    producer.sendTransaction(records, null);

    List<RecordedRequest> requests = server.received("POST /transaction");
    assertThat(requests.get(0).json()).containsKeys("producer_uuid", "sequence");
    assertThat(requests.get(1).json()).isEqualTo(requests.get(0).json());
    assertThat(requests.get(2).json()).isNotEqualTo(requests.get(0).json());
  }

  @Test
  void nonIdempotentProducerDoesNotRetryUnknownOutcome() throws Exception {
    server.stub(
        POST_EVENTS,
        (request, number) ->
            switch (number) {
              case 1 -> Reply.problem(503, "no_leader", true, false);
              case 2 -> server.append(request);
              default -> Reply.problem(503, "not_committed", true, true);
            });
    openProducer(config().enableIdempotence(false));

    RecordMetadata first = await(send(0, "1"));
    CompletableFuture<RecordMetadata> second = send(0, "2");

    assertThat(first.offset()).isZero();
    assertFailed(second, "not_committed", true);
    assertThat(server.received(POST_EVENTS)).hasSize(3);
    assertThat(server.received(POST_EVENTS).get(0).json())
        .doesNotContainKeys("producer_uuid", "sequence");
  }

  @Test
  void nonIdempotentProducerRetriesOnlyFailedPartitions() throws Exception {
    server.stub(
        POST_EVENTS,
        (request, number) -> {
          Map<String, Object> results = new LinkedHashMap<>();
          for (int partition : InMemoryServer.eventsByPartition(request).keySet()) {
            if (number == 1 && partition == 1) {
              results.put("1", InMemoryServer.failedPartition(503, "no_leader", true, false));
            } else {
              server.append(request, partition, results);
            }
          }
          return InMemoryServer.partlyCommitted(results);
        });
    openProducer(config().linger(LONG_WAIT).enableIdempotence(false));

    send(0, "1");
    CompletableFuture<RecordMetadata> retried = send(1, "2");
    producer.flush();

    assertThat(await(retried).offset()).isZero();
    assertThat(server.readField(0, "value")).containsExactly(1L);
    assertThat(server.readField(1, "value")).containsExactly(2L);
  }

  @Test
  void closeFlushesPendingRecords() throws Exception {
    openProducer(config().linger(LONG_WAIT));
    CompletableFuture<RecordMetadata> future = send(0, "1");

    producer.close();

    assertThat(future).isCompletedWithValueMatching(metadata -> metadata.offset() == 0);
    assertFailed(send(0, "2"), "closed", false);
  }

  @Test
  void callbackMayCloseProducer() throws Exception {
    openProducer(config());

    await(producer.send(ProducerRecord.ofJson("t", "k", "1"), (metadata, e) -> producer.close()));

    producer.close();
    assertFailed(send(0, "2"), "closed", false);
  }

  @Test
  void interruptAbortsFlushAndClose() throws Exception {
    CountDownLatch release = new CountDownLatch(1);
    server.stub(
        POST_EVENTS,
        (request, number) -> {
          release.await();
          return Reply.disconnect();
        });
    openProducer(config());
    CompletableFuture<RecordMetadata> future = send(0, "1");

    Thread.currentThread().interrupt();
    assertThatThrownBy(producer::flush)
        .isInstanceOfSatisfying(
            OttlaException.class, e -> assertThat(e.code()).isEqualTo("interrupted"));
    producer.close();
    boolean interrupted = Thread.interrupted();

    assertThat(interrupted).isTrue();
    assertThat(future).isCompletedExceptionally();
    release.countDown();
  }

  @Test
  void closeTimeoutFailsUnacknowledgedRecords() throws Exception {
    CountDownLatch release = new CountDownLatch(1);
    server.stub(
        POST_EVENTS,
        (request, number) -> {
          release.await();
          return Reply.disconnect();
        });
    openProducer(config().linger(Duration.ZERO));
    CompletableFuture<RecordMetadata> inFlight = send(0, "1");
    Awaitility.await().until(() -> server.received(POST_EVENTS).size() == 1);
    CompletableFuture<RecordMetadata> queued = send(0, "2");

    producer.close(Duration.ofMillis(10));

    assertThat(inFlight).isDone();
    assertFailed(inFlight, "closed", true);
    assertThat(queued).isDone();
    assertFailed(queued, "closed", false);
    release.countDown();
  }

  @Test
  void interruptedSendFailsAndPreservesInterruptFlag() throws Exception {
    openProducer(config().bufferMemory(1_000).linger(LONG_WAIT));
    CountDownLatch release = new CountDownLatch(1);
    server.stub(
        POST_EVENTS,
        (request, number) -> {
          release.await();
          return Reply.disconnect();
        });
    send(0, "\"" + "x".repeat(600) + "\"");

    Thread.currentThread().interrupt();
    CompletableFuture<RecordMetadata> future = send(0, "\"" + "x".repeat(600) + "\"");
    boolean interrupted = Thread.interrupted();

    assertThat(interrupted).isTrue();
    assertFailed(future, "interrupted", false);
    release.countDown();
  }

  @Test
  void sendToUnknownTopicFails() throws Exception {
    openProducer(config());

    CompletableFuture<RecordMetadata> future =
        producer.send(ProducerRecord.ofJson("missing", "k", "1"));

    assertFailed(future, "topic_not_found", false);
    assertThat(awaitFailure(future).status()).isEqualTo(404);
  }

  @Test
  void refreshesMetadataWhenExplicitPartitionIsOutOfRange() throws Exception {
    openProducer(config());
    await(send(0, "1"));
    server.topics.put("t", 4);

    RecordMetadata metadata = await(send(3, "2"));
    CompletableFuture<RecordMetadata> rejected = send(4, "3");

    assertThat(metadata.partition()).isEqualTo(3);
    assertFailed(rejected, "partition_out_of_range", false);
  }

  @Test
  void distributesKeylessRecordsAcrossPartitions() throws Exception {
    openProducer(config().linger(LONG_WAIT).maxRequestSize(2_000));

    for (int i = 0; i < 300; i++) {
      producer.send(ProducerRecord.ofJson("t", null, "" + i));
    }
    producer.flush();

    for (int partition = 0; partition < 3; partition++) {
      assertThat(server.readField(partition, "value")).hasSizeGreaterThan(50);
    }
  }

  @Test
  void compressesOnlyLargeRequests() throws Exception {
    openProducer(config().linger(LONG_WAIT));

    flushAndAwait(send(0, "1"));
    flushAndAwait(send(0, "\"" + "x".repeat(5_000) + "\""));

    assertThat(server.received(POST_EVENTS))
        .extracting(RecordedRequest::gzip)
        .containsExactly(false, true);
    assertThat(server.received(POST_EVENTS).get(1).rawBody()).hasSizeLessThan(1_000);
  }

  @Test
  void doesNotCompressRandomValues() {
    openProducer(config().linger(LONG_WAIT));
    Random random = new Random(Seeds.current());
    for (int i = 0; i < 100; i++) {
      send(0, '"' + new String(random.ints(200, 'a', 'z' + 1).toArray(), 0, 200) + '"');
    }

    producer.flush();

    assertThat(server.received(POST_EVENTS))
        .extracting(RecordedRequest::gzip)
        .containsExactly(false);
  }

  @Test
  void retryOfRecordWithIdKeepsPartitionAfterTopicExpansion() throws Exception {
    server.stub(
        POST_EVENTS,
        (request, number) -> {
          server.topics.put("t", 50);
          return number == 1
              ? Reply.disconnect()
              : Reply.of(
                  201,
                  Map.of(
                      "cluster",
                      "c1",
                      "events",
                      List.of(Map.of("partition", 0, "offset", 4, "repeated", true))));
        });
    openProducer(config());

    RecordMetadata metadata =
        await(producer.send(ProducerRecord.ofJson("t", null, "1").withId("o-1")));

    assertThat(metadata.repeated()).isTrue();
    assertThat(metadata.offset()).isEqualTo(4);
    assertThat(server.received(POST_EVENTS))
        .extracting(RecordedRequest::rawBody)
        .hasSize(2)
        .containsOnly(server.received(POST_EVENTS).get(0).rawBody());
    assertThat(server.received(POST_EVENTS).get(0).json()).doesNotContainKey("sequence");
  }

  @Test
  void serverPartitionsRecordsWithIdsAndProducerNoticesAddedPartitions() throws Exception {
    server.topics.put("t", 1);
    server.stub(
        POST_EVENTS,
        (request, number) ->
            Reply.of(
                201,
                Map.of("cluster", "c1", "events", List.of(Map.of("partition", 7, "offset", 0)))));
    openProducer(config());
    ProducerRecord record = ProducerRecord.ofJson("t", "k", "1");

    RecordMetadata metadata = await(producer.send(record.withId("o-1")));
    await(producer.send(record.withId("o-2").withPartition(0)));

    assertThat(server.received(POST_EVENTS).get(0).json().toString()).doesNotContain("partition");
    assertThat(server.received(POST_EVENTS).get(1).json().toString()).contains("partition=0");
    assertThat(metadata.partition()).isEqualTo(7);
    assertThat(server.received("GET /topic/t")).hasSize(2);
  }

  @Test
  void replacesRefusedSequenceByIds() throws Exception {
    server.stub(
        POST_EVENTS,
        (request, number) -> number == 1 ? tooManyProducers() : resultPerEvent(request));
    openProducer(config());

    await(send(0, "1"));

    List<RecordedRequest> requests = server.received(POST_EVENTS);
    assertThat(requests).hasSize(2);
    assertThat(requests.get(1).json()).doesNotContainKey("sequence");
    assertThat(requests.get(1).events().get(0)).containsKey("id");
  }

  @Test
  void keepsRefusedSequenceThatMayBeStored() throws Exception {
    server.stub(
        POST_EVENTS,
        (request, number) ->
            switch (number) {
              case 1 -> Reply.disconnect();
              case 2 -> tooManyProducers();
              default -> server.append(request);
            });
    openProducer(config());

    await(send(0, "1"));

    List<RecordedRequest> requests = server.received(POST_EVENTS);
    assertThat(requests)
        .hasSize(3)
        .extracting(RecordedRequest::rawBody)
        .containsOnly(requests.get(0).rawBody());
  }

  private static Reply tooManyProducers() {
    return Reply.problem(429, "too_many_producers", true, false);
  }

  private static Reply resultPerEvent(RecordedRequest request) {
    var results = Collections.nCopies(request.events().size(), Map.of("partition", 0, "offset", 0));
    return Reply.of(201, Map.of("cluster", "c1", "events", results));
  }

  @Test
  void limitsNumberOfIdsPerRequest() {
    List<Integer> sizes = new CopyOnWriteArrayList<>();
    server.stub(
        POST_EVENTS,
        (request, number) -> {
          sizes.add(request.events().size());
          return resultPerEvent(request);
        });
    openProducer(config().linger(LONG_WAIT));

    List<CompletableFuture<RecordMetadata>> futures = new ArrayList<>();
    for (int id = 0; id <= 20_000; id++) {
      futures.add(producer.send(ProducerRecord.ofJson("t", null, "1").withId("" + id)));
    }
    producer.flush();

    assertThat(sizes).containsExactly(20_000, 1);
    assertThat(futures).noneMatch(CompletableFuture::isCompletedExceptionally);
  }

  @Test
  void unexpectedExceptionFailsFutureButProducerRemainsUsable() throws Exception {
    server.topics.put("t", 0);
    openProducer(config());

    assertFailed(producer.send(ProducerRecord.ofJson("t", "k", "1")), "producer_failed", true);
    server.topics.put("t", 1);

    assertThat(await(send(0, "2")).offset()).isZero();
  }

  @Test
  void refreshesMetadataWhenTopicIsRecreatedWithFewerPartitions() throws Exception {
    Map<String, Object> problem = InMemoryServer.error("partition_out_of_range", false, false);
    problem.put("index", 0);
    server.stub(
        POST_EVENTS,
        (request, number) -> number == 1 ? Reply.of(422, problem) : server.append(request));
    openProducer(config());

    assertFailed(send(2, "1"), "partition_out_of_range", false);
    await(send(0, "2"));

    assertThat(server.received("GET /topic/t")).hasSize(2);
  }

  private void flushAndAwait(CompletableFuture<RecordMetadata> future) throws Exception {
    producer.flush();
    await(future);
  }
}
