package io.ottla.client.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.client.OttlaException;
import io.ottla.client.wire.InMemoryServer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Whatever a callback does, every future is completed and the producer goes on. */
@SuppressWarnings("FutureReturnValueIgnored") // a flush tells as well
@Timeout(60)
class ProducerCallbacksTest {
  private static final Duration LONG = Duration.ofSeconds(30);

  private InMemoryServer server;
  private OttlaProducer producer;

  @BeforeEach
  void start() throws IOException {
    server = new InMemoryServer();
    server.topics.put("t", 3);
  }

  @AfterEach
  void stop() {
    producer.close(Duration.ZERO);
    server.close();
  }

  private void open(Duration linger) {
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

  private static RecordMetadata get(CompletableFuture<RecordMetadata> future) throws Exception {
    return future.get(LONG.toSeconds(), TimeUnit.SECONDS);
  }

  @Test
  void anErrorOfACallbackLeavesNoFutureOpen() throws Exception {
    open(LONG);
    Callback failing =
        (metadata, failure) -> {
          throw new AssertionError("on purpose");
        };

    List<CompletableFuture<RecordMetadata>> sent = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      sent.add(send("" + i, failing));
    }
    producer.flush();

    for (int i = 0; i < 3; i++) {
      assertThat(sent.get(i)).isCompleted();
      assertThat(sent.get(i).join().offset()).isEqualTo(i);
    }
  }

  @Test
  void anErrorOfACallbackThatHearsOfARefusalLeavesNoFutureOpen() {
    open(Duration.ZERO);

    CompletableFuture<RecordMetadata> refused =
        producer.send(
            ProducerRecord.ofJson("missing", "k", "1"),
            (metadata, failure) -> {
              throw new AssertionError("on purpose");
            });

    producer.flush();

    assertThat(refused).isCompletedExceptionally();
  }

  @Test
  void anInterruptThatACallbackLeavesDoesNotEndTheProducer() throws Exception {
    open(Duration.ZERO);
    get(send("1", (metadata, failure) -> Thread.currentThread().interrupt()));

    assertThat(get(send("2", null)).offset()).isEqualTo(1);
  }

  @Test
  void aCallbackSendsToAnUnknownTopicWithoutKeepingTheProducerWaiting() throws Exception {
    server.topics.put("dead-letters", 1);
    CountDownLatch release = new CountDownLatch(1);
    server.script(
        "GET /topic/dead-letters",
        (request, number) -> {
          release.await();
          return server.describe(request);
        });
    open(Duration.ZERO);
    List<CompletableFuture<RecordMetadata>> letters = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      ProducerRecord letter = ProducerRecord.ofJson("dead-letters", null, "" + i);
      get(send("" + i, (metadata, failure) -> letters.add(producer.send(letter))));
    }
    assertThat(letters).hasSize(3).noneMatch(CompletableFuture::isDone);

    AtomicReference<Throwable> flushed = new AtomicReference<>();
    Thread flushing = new Thread(producer::flush);
    flushing.setUncaughtExceptionHandler((thread, failure) -> flushed.set(failure));
    flushing.start();
    Awaitility.await().until(() -> flushing.getState() == Thread.State.TIMED_WAITING);
    release.countDown();
    flushing.join();

    assertThat(flushed).hasNullValue();
    for (int i = 0; i < 3; i++) {
      assertThat(letters.get(i)).as("letter %d", i).isCompleted();
      assertThat(letters.get(i).join().offset()).isEqualTo(i);
    }
  }

  @Test
  void whatACallbackSendsToATopicThatIsNotThereIsRefused() throws Exception {
    open(Duration.ZERO);
    CompletableFuture<OttlaException> refusal = new CompletableFuture<>();

    get(
        send(
            "1",
            (metadata, failure) ->
                producer.send(
                    ProducerRecord.ofJson("missing", null, "1"),
                    (none, refused) -> refusal.complete(refused))));

    assertThat(refusal.get(LONG.toSeconds(), TimeUnit.SECONDS).code()).isEqualTo("topic_not_found");
  }

  @Test
  void closingSendsWhatACallbackSentToAnUnknownTopic() throws Exception {
    server.topics.put("dead-letters", 1);
    CountDownLatch asked = new CountDownLatch(1);
    server.script(
        "GET /topic/dead-letters",
        (request, number) -> {
          asked.countDown();
          return server.describe(request);
        });
    open(Duration.ZERO);
    CompletableFuture<CompletableFuture<RecordMetadata>> letter = new CompletableFuture<>();
    get(
        send(
            "1",
            (metadata, failure) ->
                letter.complete(producer.send(ProducerRecord.ofJson("dead-letters", null, "1")))));

    producer.close();

    assertThat(asked.getCount()).isZero();
    assertThat(letter.join()).isCompleted();
  }

  @Test
  void closingKeepsItsTimeThoughACallbackWaitsForItsEnd() throws Exception {
    open(Duration.ZERO);
    CountDownLatch isCalled = new CountDownLatch(1);
    CompletableFuture<Void> closed = new CompletableFuture<>();
    send(
        "1",
        (metadata, failure) -> {
          isCalled.countDown();
          closed.join();
        });
    isCalled.await();

    CompletableFuture<Void> closing =
        CompletableFuture.runAsync(() -> producer.close(Duration.ZERO));

    try {
      assertThat(closing).succeedsWithin(LONG);
    } finally {
      closed.complete(null);
    }
  }
}
