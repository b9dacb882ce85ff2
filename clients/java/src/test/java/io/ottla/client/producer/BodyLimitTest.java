package io.ottla.client.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.client.OttlaException;
import io.ottla.client.wire.InMemoryServer;
import io.ottla.client.wire.InMemoryServer.RecordedRequest;
import io.ottla.client.wire.InMemoryServer.Reply;
import io.ottla.testkit.Seeds;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests the producer behind a gateway that limits the size of requests, and its warnings. */
class BodyLimitTest {
  private static final String POST_EVENTS = "POST /events";
  private static final int LIMIT_BYTES = 2_000;

  @AutoClose private final InMemoryServer server = InMemoryServer.withTopic("t", 1);

  private ProducerConfig.Builder config() {
    return ProducerConfig.builder(server.url().toString())
        .linger(Duration.ofHours(1))
        .retryBackoff(Duration.ZERO);
  }

  private static boolean isTooLarge(RecordedRequest request) {
    return request.body().length() > LIMIT_BYTES;
  }

  private Reply limit(RecordedRequest request) {
    return isTooLarge(request) ? Reply.fromGateway(413) : server.append(request);
  }

  private static List<CompletableFuture<RecordMetadata>> sendNumbers(
      OttlaProducer producer, int from, int to) {
    var futures =
        IntStream.range(from, to)
            .mapToObj(i -> producer.send(ProducerRecord.ofJson("t", "k", "" + i)))
            .toList();
    producer.flush();
    return futures;
  }

  private static List<Object> numbers(int count) {
    return LongStream.range(0, count).<Object>mapToObj(i -> i).toList();
  }

  private static OttlaException failureOf(CompletableFuture<RecordMetadata> future) {
    return (OttlaException) future.exceptionNow();
  }

  @Test
  void batchIsSplitInOrderAndTheSmallerSizeIsKept() {
    server.stub(POST_EVENTS, (request, _) -> limit(request));
    try (var producer = new OttlaProducer(config().build())) {
      sendNumbers(producer, 0, 200);
      int firstRequestCount = server.received(POST_EVENTS).size();
      sendNumbers(producer, 200, 400);

      assertThat(server.readField(0, "value")).isEqualTo(numbers(400));
      assertThat(server.received(POST_EVENTS).stream().skip(firstRequestCount))
          .noneMatch(BodyLimitTest::isTooLarge);
    }
  }

  @Test
  void onlyTheRecordThatIsTooLargeFails() {
    server.stub(POST_EVENTS, (request, _) -> limit(request));
    try (var producer = new OttlaProducer(config().build())) {
      var first = producer.send(ProducerRecord.ofJson("t", "k", "0"));
      var large =
          producer.send(ProducerRecord.ofJson("t", "k", "\"" + "x".repeat(LIMIT_BYTES) + "\""));
      sendNumbers(producer, 1, 3);

      assertThat(first).isCompleted();
      assertThat(failureOf(large).status()).isEqualTo(413);
      assertThat(failureOf(large).mayBeAppended()).isFalse();
      assertThat(server.readField(0, "value")).isEqualTo(numbers(3));
    }
  }

  @Test
  void batchThatMayHaveBeenAppendedFailsInsteadOfBeingDuplicated() {
    server.stub(
        POST_EVENTS,
        (request, number) -> {
          if (number > 1) {
            return limit(request);
          }
          server.append(request);
          return Reply.disconnect();
        });
    try (var producer = new OttlaProducer(config().build())) {
      assertThat(sendNumbers(producer, 0, 100))
          .allMatch(future -> failureOf(future).mayBeAppended());
      assertThat(server.readField(0, "value")).isEqualTo(numbers(100));
    }
  }

  @Test
  void lostResponsesOfTheSmallerRequestsCauseNoLossDuplicatesOrReordering() {
    long seed = Seeds.current();
    var random = new Random(seed);
    server.stub(
        POST_EVENTS,
        (request, _) -> {
          Reply reply = limit(request);
          return !isTooLarge(request) && random.nextBoolean() ? Reply.fromGateway(502) : reply;
        });
    try (var producer = new OttlaProducer(config().build())) {
      assertThat(sendNumbers(producer, 0, 300))
          .as("seed %d", seed)
          .extracting(future -> (Object) future.join().offset())
          .isEqualTo(numbers(300));
      assertThat(server.readField(0, "value")).as("seed %d", seed).isEqualTo(numbers(300));
    }
  }

  @Test
  void firstFailedSendWithEachCodeIsLogged() {
    server.topics.clear();
    List<String> warnings = new CopyOnWriteArrayList<>();
    try (var producer =
        new OttlaProducer(config().onWarning((message, _) -> warnings.add(message)).build())) {
      sendNumbers(producer, 0, 5);
      sendNumbers(producer, 5, 10);
      assertThat(producer.send(ProducerRecord.ofJson("t", "k", "1").withId("")))
          .isCompletedExceptionally();
    }

    assertThat(warnings)
        .satisfiesExactly(
            first -> assertThat(first).contains("topic=t code=topic_not_found"),
            second -> assertThat(second).contains("code=invalid_record"));
  }
}
