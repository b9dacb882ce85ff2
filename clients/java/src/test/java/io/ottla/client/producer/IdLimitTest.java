package io.ottla.client.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.ottla.client.OttlaException;
import io.ottla.client.wire.InMemoryServer;
import io.ottla.client.wire.InMemoryServer.RecordedRequest;
import io.ottla.client.wire.InMemoryServer.Reply;
import io.ottla.testkit.HangTimeout;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a producer waits while the server refuses new ids. */
class IdLimitTest {
  private static final Duration TIMEOUT = Duration.ofHours(1);

  /** Two of these exceed the timeout. */
  private static final Duration STEP = Duration.ofMinutes(40);

  private static final String POST_EVENTS = "POST /events";
  private static final String POST_TRANSACTION = "POST /transaction";

  @AutoClose private final InMemoryServer server = InMemoryServer.withTopic("t", 1);
  private final List<Object> storedIds = new CopyOnWriteArrayList<>();
  private final AtomicLong clockNanos = new AtomicLong(System.nanoTime());
  private OttlaProducer producer;

  @AfterEach
  void stop() {
    producer.close(Duration.ZERO);
  }

  @Test
  void refusedRecordAndThoseBehindItOutlastTheTimeoutInOrder() {
    var allSent = new CountDownLatch(1);
    server.stub(
        POST_EVENTS,
        (request, number) -> {
          allSent.await();
          return number <= 4 ? refuseAfter(STEP) : store(request);
        });
    producer = new OttlaProducer(config().maxRequestSize(300).build());

    var sends = IntStream.range(0, 9).mapToObj(this::send).toList();
    allSent.countDown();
    producer.flush();

    assertThat(sends).noneMatch(CompletableFuture::isCompletedExceptionally);
    assertThat(storedIds).containsExactly("0", "1", "2", "3", "4", "5", "6", "7", "8");
  }

  @Test
  void batchThatNeverFitsIsSentInParts() {
    server.stub(
        POST_EVENTS,
        (request, _) -> request.events().size() > 2 ? refuseAfter(STEP) : store(request));
    producer = new OttlaProducer(config().linger(TIMEOUT).build());

    var sends = IntStream.range(0, 9).mapToObj(this::send).toList();
    producer.flush();

    assertThat(sends).noneMatch(CompletableFuture::isCompletedExceptionally);
    assertThat(storedIds).containsExactly("0", "1", "2", "3", "4", "5", "6", "7", "8");
  }

  @Test
  void recordThatMayBeStoredKeepsItsDeadline() {
    server.stub(POST_EVENTS, (_, number) -> number == 1 ? Reply.disconnect() : refuseAfter(STEP));
    producer = new OttlaProducer(config().build());

    OttlaException failure = failureOf(send(0));

    assertThat(failure.code()).isEqualTo("delivery_timeout");
    assertThat(failure.mayBeAppended()).isTrue();
    assertThat(server.received(POST_EVENTS)).hasSize(3);
  }

  @Test
  void lostResponseAfterALongWaitIsRetried() {
    server.stub(
        POST_EVENTS,
        (request, number) ->
            switch (number) {
              case 1, 2, 3 -> refuseAfter(STEP);
              case 4 -> Reply.disconnect();
              default -> store(request);
            });
    producer = new OttlaProducer(config().build());

    assertThat(send(0)).succeedsWithin(HangTimeout.SECONDS, TimeUnit.SECONDS);
  }

  @Test
  void fullBufferBlocksBeyondMaxBlock() {
    Thread caller = Thread.currentThread();
    server.stub(
        POST_EVENTS,
        (request, number) -> {
          if (number == 1) {
            await().until(() -> caller.getState() == Thread.State.TIMED_WAITING);
          }
          return number <= 8 ? refuseAfter(Duration.ofMillis(6)) : store(request);
        });
    producer =
        new OttlaProducer(
            config()
                .bufferMemory(150)
                .maxBlock(Duration.ofMillis(10))
                .timeoutsAsDefaults()
                .build());

    var sends = List.of(send(0), send(1));
    producer.flush();

    assertThat(sends).noneMatch(CompletableFuture::isCompletedExceptionally);
    assertThat(storedIds).containsExactly("0", "1");
  }

  @Test
  void closeWithATimeoutEndsTheWait() {
    server.stub(POST_EVENTS, (_, _) -> refuseAfter(Duration.ZERO));
    var isWaiting = new CompletableFuture<String>();
    producer =
        new OttlaProducer(
            config()
                .retryBackoff(TIMEOUT)
                .onWarning((message, _) -> isWaiting.complete(message))
                .build());
    var send = send(0);
    isWaiting.join();

    producer.close(Duration.ZERO);

    assertThat(failureOf(send).code()).isEqualTo("closed");
    assertThat(failureOf(send).mayBeAppended()).isFalse();
  }

  @Test
  void interruptEndsTheWaitOfClose() {
    server.stub(POST_EVENTS, (_, _) -> refuseAfter(Duration.ZERO));
    producer = new OttlaProducer(config().retryBackoff(TIMEOUT).build());
    var send = send(0);

    Thread closer = Thread.ofPlatform().start(producer::close);
    closer.interrupt();

    assertThat(failureOf(send).code()).isEqualTo("closed");
  }

  @Test
  void recordFailsAtADeliveryTimeoutThatWasSet() {
    server.stub(POST_EVENTS, (request, number) -> number <= 2 ? refuseAfter(STEP) : store(request));
    producer = new OttlaProducer(config().deliveryTimeout(TIMEOUT).build());

    OttlaException failure = failureOf(send(0));

    assertThat(failure).isNotNull();
    assertThat(failure.code()).isEqualTo("too_many_ids");
    assertThat(failure.mayBeAppended()).isFalse();
  }

  @Test
  void fullBufferFailsAtAMaxBlockThatWasSet() {
    server.stub(POST_EVENTS, (_, _) -> refuseAfter(Duration.ofMillis(6)));
    producer =
        new OttlaProducer(config().bufferMemory(150).maxBlock(Duration.ofMillis(10)).build());
    var first = send(0);

    var second = send(1);

    assertThat(first).isNotCompletedExceptionally();
    assertThat(second).isCompletedExceptionally();
    assertThat(failureOf(second).code()).isEqualTo("buffer_full");
  }

  @Test
  void transactionFailsAtADeliveryTimeoutThatWasSet() {
    server.stub(POST_TRANSACTION, (_, _) -> refuseForAMinute("too_many_ids"));
    producer = new OttlaProducer(config().deliveryTimeout(Duration.ofSeconds(59)).build());
    var transaction = new CompletableFuture<OttlaException>();

    Thread caller = Thread.ofPlatform().start(() -> transaction.complete(failureOfTransaction()));
    await().until(() -> transaction.isDone() || isInBackoff(caller));
    caller.interrupt();

    assertThat(transaction.join().code()).isEqualTo("too_many_ids");
    assertThat(transaction.join().mayBeAppended()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"too_many_ids", "too_many_producers"})
  void refusedTransactionWaitsBeyondItsDeadline(String code) {
    // The wait exceeds the timeout, so the test ends it instead of waiting for another attempt.
    server.stub(POST_TRANSACTION, (_, _) -> refuseForAMinute(code));
    producer =
        new OttlaProducer(
            config().deliveryTimeout(Duration.ofSeconds(59)).timeoutsAsDefaults().build());
    var transaction = new CompletableFuture<OttlaException>();
    Thread caller = Thread.ofPlatform().start(() -> transaction.complete(failureOfTransaction()));

    await().until(() -> transaction.isDone() || isInBackoff(caller));
    assertThat(transaction).isNotDone();
    caller.interrupt();

    assertThat(transaction.join().code()).isEqualTo("interrupted");
    assertThat(transaction.join().mayBeAppended()).isFalse();
  }

  @Test
  void transactionThatMayBeCommittedKeepsItsDeadline() {
    server.stub(
        POST_TRANSACTION,
        (_, number) -> number == 1 ? Reply.disconnect() : refuseForAMinute("too_many_ids"));
    producer =
        new OttlaProducer(
            config().deliveryTimeout(Duration.ofSeconds(59)).timeoutsAsDefaults().build());

    OttlaException failure = failureOfTransaction();

    assertThat(failure.code()).isEqualTo("too_many_ids");
    assertThat(failure.mayBeAppended()).isTrue();
  }

  private static boolean isInBackoff(Thread thread) {
    return List.of(thread.getStackTrace()).stream()
        .anyMatch(frame -> frame.getMethodName().equals("awaitAbort"));
  }

  private OttlaException failureOfTransaction() {
    var records = List.of(ProducerRecord.ofJson("t", null, "1"));
    return catchThrowableOfType(OttlaException.class, () -> producer.sendTransaction(records, "k"));
  }

  private ProducerConfig.Builder config() {
    return ProducerConfig.builder(server.url().toString())
        .retryBackoff(Duration.ofMillis(1))
        .deliveryTimeout(TIMEOUT)
        .timeoutsAsDefaults()
        .deliveryClock(clockNanos::get)
        .onWarning((_, _) -> {});
  }

  private CompletableFuture<RecordMetadata> send(int id) {
    return producer.send(ProducerRecord.ofJson("t", null, "1").withId("" + id));
  }

  private static OttlaException failureOf(CompletableFuture<RecordMetadata> send) {
    return (OttlaException) send.handle((_, failure) -> failure).join();
  }

  private Reply refuseAfter(Duration duration) {
    clockNanos.addAndGet(duration.toNanos());
    return Reply.problem(429, "too_many_ids", true, false);
  }

  private static Reply refuseForAMinute(String code) {
    return new Reply(429, Map.of("Retry-After", "60"), InMemoryServer.error(code, true, false));
  }

  private Reply store(RecordedRequest request) {
    request.events().forEach(event -> storedIds.add(event.get("id")));
    var results = Collections.nCopies(request.events().size(), Map.of("partition", 0, "offset", 0));
    return Reply.of(201, Map.of("cluster", "c1", "events", results));
  }
}
