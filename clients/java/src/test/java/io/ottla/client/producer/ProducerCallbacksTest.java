package io.ottla.client.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.client.OttlaException;
import io.ottla.client.wire.InMemoryServer;
import io.ottla.testkit.HangTimeout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Tests that every future completes and the producer remains usable, regardless of what a callback
 * does.
 */
@SuppressWarnings("FutureReturnValueIgnored") // tests wait with flush() instead
class ProducerCallbacksTest {

  /** Far longer than a test waits, so that a producer that waits this long fails the test. */
  private static final Duration LONG_WAIT = Duration.ofHours(1);

  @AutoClose private final InMemoryServer server = InMemoryServer.withTopic("t", 3);
  private OttlaProducer producer;

  @AfterEach
  void stop() {
    producer.close(Duration.ZERO);
  }

  private void openProducer(Duration linger) {
    producer =
        new OttlaProducer(
            ProducerConfig.builder(server.url().toString())
                .linger(linger)
                .retryBackoff(Duration.ofMillis(1))
                .build());
  }

  private CompletableFuture<RecordMetadata> send(String value, Callback callback) {
    return producer.send(ProducerRecord.ofJson("t", "k", value), callback);
  }

  private static RecordMetadata await(CompletableFuture<RecordMetadata> future) throws Exception {
    return future.get(HangTimeout.SECONDS, TimeUnit.SECONDS);
  }

  @Test
  void futuresCompleteWhenCallbackThrowsError() throws Exception {
    openProducer(LONG_WAIT);
    Callback failingCallback =
        (metadata, failure) -> {
          throw new AssertionError("injected callback failure");
        };

    List<CompletableFuture<RecordMetadata>> futures = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      futures.add(send("" + i, failingCallback));
    }
    producer.flush();

    for (int i = 0; i < 3; i++) {
      assertThat(futures.get(i)).isCompleted();
      assertThat(futures.get(i).join().offset()).isEqualTo(i);
    }
  }

  @Test
  void futureOfRejectedRecordCompletesWhenCallbackThrowsError() {
    openProducer(Duration.ZERO);

    CompletableFuture<RecordMetadata> rejected =
        producer.send(
            ProducerRecord.ofJson("missing", "k", "1"),
            (metadata, failure) -> {
              throw new AssertionError("injected callback failure");
            });

    producer.flush();

    assertThat(rejected).isCompletedExceptionally();
  }

  @Test
  void interruptFlagSetByCallbackDoesNotStopProducer() throws Exception {
    openProducer(Duration.ZERO);
    await(send("1", (metadata, failure) -> Thread.currentThread().interrupt()));

    assertThat(await(send("2", null)).offset()).isEqualTo(1);
  }

  @Test
  void sendFromCallbackDoesNotBlockOnMetadataLookup() throws Exception {
    server.topics.put("dead-letters", 1);
    CountDownLatch release = new CountDownLatch(1);
    server.stub(
        "GET /topic/dead-letters",
        (request, number) -> {
          release.await();
          return server.describeTopic(request);
        });
    openProducer(Duration.ZERO);
    List<CompletableFuture<RecordMetadata>> deadLetters = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      ProducerRecord deadLetter = ProducerRecord.ofJson("dead-letters", null, "" + i);
      await(send("" + i, (metadata, failure) -> deadLetters.add(producer.send(deadLetter))));
    }
    assertThat(deadLetters).hasSize(3).noneMatch(CompletableFuture::isDone);

    AtomicReference<Throwable> flushError = new AtomicReference<>();
    Thread flushThread = new Thread(producer::flush);
    flushThread.setUncaughtExceptionHandler((thread, failure) -> flushError.set(failure));
    flushThread.start();
    Awaitility.await().until(() -> flushThread.getState() == Thread.State.TIMED_WAITING);
    release.countDown();
    flushThread.join();

    assertThat(flushError).hasNullValue();
    for (int i = 0; i < 3; i++) {
      assertThat(deadLetters.get(i)).as("dead letter %d", i).isCompleted();
      assertThat(deadLetters.get(i).join().offset()).isEqualTo(i);
    }
  }

  @Test
  void sendFromCallbackToMissingTopicFails() throws Exception {
    openProducer(Duration.ZERO);
    CompletableFuture<OttlaException> callbackError = new CompletableFuture<>();

    await(
        send(
            "1",
            (metadata, failure) ->
                producer.send(
                    ProducerRecord.ofJson("missing", null, "1"),
                    (ignored, error) -> callbackError.complete(error))));

    assertThat(callbackError.get(HangTimeout.SECONDS, TimeUnit.SECONDS).code())
        .isEqualTo("topic_not_found");
  }

  @Test
  void closeFlushesRecordSentFromCallbackToUncachedTopic() throws Exception {
    server.topics.put("dead-letters", 1);
    CountDownLatch metadataRequested = new CountDownLatch(1);
    server.stub(
        "GET /topic/dead-letters",
        (request, number) -> {
          metadataRequested.countDown();
          return server.describeTopic(request);
        });
    openProducer(Duration.ZERO);
    CompletableFuture<CompletableFuture<RecordMetadata>> deadLetter = new CompletableFuture<>();
    await(
        send(
            "1",
            (metadata, failure) ->
                deadLetter.complete(
                    producer.send(ProducerRecord.ofJson("dead-letters", null, "1")))));

    producer.close();

    assertThat(metadataRequested.getCount()).isZero();
    assertThat(deadLetter.join()).isCompleted();
  }

  @Test
  void closeRespectsTimeoutWhileCallbackIsBlocked() throws Exception {
    openProducer(Duration.ZERO);
    CountDownLatch callbackStarted = new CountDownLatch(1);
    CompletableFuture<Void> closed = new CompletableFuture<>();
    send(
        "1",
        (metadata, failure) -> {
          callbackStarted.countDown();
          closed.join();
        });
    callbackStarted.await();

    CompletableFuture<Void> closing =
        CompletableFuture.runAsync(() -> producer.close(Duration.ZERO));

    try {
      assertThat(closing).succeedsWithin(HangTimeout.DURATION);
    } finally {
      closed.complete(null);
    }
  }
}
