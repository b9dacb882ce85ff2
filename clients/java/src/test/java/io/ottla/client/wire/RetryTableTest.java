package io.ottla.client.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import io.ottla.client.TopicPartition;
import io.ottla.client.admin.JobSelector;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.consumer.ConsumerConfig;
import io.ottla.client.consumer.OttlaConsumer;
import io.ottla.client.consumer.OttlaReader;
import io.ottla.client.consumer.OttlaWorker;
import io.ottla.client.consumer.ReadRequest;
import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.client.wire.InMemoryServer.Reply;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.RetryCase;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Answers each kind of request with each row of {@code docs/internals/retries.md}. A retry gets a
 * permanent error, which ends the call.
 */
class RetryTableTest {
  private static final String RETRIED = "was_retried";
  private static final ProducerRecord RECORD = ProducerRecord.ofJson("t", "k", "1");

  @AutoClose private final InMemoryServer server = InMemoryServer.withTopic("t", 1);

  static List<RetryCase> rows() throws IOException {
    return RetryCase.readAll(Path.of("../.."));
  }

  private ServerAddress address() {
    return ServerAddress.of(server.url().toString()).withToken("fixed");
  }

  private static Reply replyOf(RetryCase row) {
    return new Reply(row.status(), row.headers(), row.body().getBytes(StandardCharsets.UTF_8));
  }

  /** Asserts that the call retries or fails as the row says, and returns its error. */
  private OttlaException check(RetryCase row, String endpoint, ThrowingCallable call) {
    server.stub(
        endpoint,
        (_, number) -> number == 1 ? replyOf(row) : Reply.problem(400, RETRIED, false, false));

    OttlaException failure = catchThrowableOfType(OttlaException.class, call);

    assertThat(failure).as(endpoint).isNotNull();
    assertThat(failure.code()).as(endpoint).isEqualTo(row.retried() ? RETRIED : row.code());
    assertThat(server.received(endpoint)).hasSize(row.retried() ? 2 : 1);
    return failure;
  }

  @ParameterizedTest
  @MethodSource("rows")
  void producerFollowsTheRow(RetryCase row) {
    var config =
        ProducerConfig.builder(address()).linger(Duration.ZERO).retryBackoff(Duration.ZERO);
    try (var producer = new OttlaProducer(config.build())) {
      OttlaException failure =
          check(
              row,
              "POST /events",
              () -> {
                throw producer.send(RECORD).handle((_, thrown) -> thrown).join();
              });

      assertThat(failure.mayBeAppended()).isEqualTo(row.mayBeAppended());
      check(row, "POST /transaction", () -> producer.sendTransaction(List.of(RECORD), null));
    }
  }

  @ParameterizedTest
  @MethodSource("rows")
  void readerFollowsTheRow(RetryCase row) {
    try (var reader = new OttlaReader(address())) {
      var request = new ReadRequest(null, "t", 1, 1, Duration.ZERO);

      check(row, "GET /events", () -> reader.read(request, 0, 0));
    }
  }

  @ParameterizedTest
  @MethodSource("rows")
  void consumerFollowsTheRow(RetryCase row) {
    new FakeGroup(server, 1).append(0, 1);
    try (var consumer =
        new OttlaConsumer(ConsumerConfig.builder(address()).autoCommit(false).build())) {
      consumer.subscribe("t");

      check(row, "POST /offset", () -> consumer.commitSync(Map.of(new TopicPartition("t", 0), 0L)));
      check(row, "GET /events", () -> consumer.poll(HangTimeout.DURATION));
    }
  }

  @ParameterizedTest
  @MethodSource("rows")
  void workerFollowsTheRow(RetryCase row) {
    check(row, "POST /queue/q/take", () -> OttlaWorker.of(address(), "q").run(_ -> {}));
  }

  @ParameterizedTest
  @MethodSource("rows")
  void adminFailsAtOnceWithTheCodeOfTheRow(RetryCase row) {
    try (var admin = new OttlaAdmin(address())) {
      Map<String, ThrowingCallable> calls =
          Map.of(
              "GET /topic", () -> admin.listTopics(null),
              "GET /topic/t", () -> admin.describeTopic(null, "t"),
              "DELETE /topic/t", () -> admin.deleteTopic(null, "t", false),
              "POST /offset", () -> admin.commitOffsets(1),
              "POST /queue/q/redrive", () -> admin.jobs(null).redrive("q", JobSelector.all()),
              "POST /manifest", () -> admin.manifests().apply(null, "topics: []", false),
              "DELETE /registry/c/subjects/s", () -> admin.schemas("c").delete("s", null, false),
              "GET /health/live", admin::checkLive);
      calls.forEach((endpoint, call) -> {
        server.stub(endpoint, (_, _) -> replyOf(row));

        OttlaException failure = catchThrowableOfType(OttlaException.class, call);

        assertThat(failure).as(endpoint).isNotNull();
        assertThat(failure.code()).as(endpoint).isEqualTo(row.code());
        assertThat(failure.retriable()).as(endpoint).isEqualTo(row.retried());
        assertThat(server.received(endpoint)).hasSize(1);
      });
    }
  }
}
