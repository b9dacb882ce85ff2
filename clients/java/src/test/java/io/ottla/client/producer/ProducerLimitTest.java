package io.ottla.client.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.ottla.client.OttlaException;
import io.ottla.client.wire.InMemoryServer;
import io.ottla.client.wire.InMemoryServer.Reply;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests how a transaction waits while the server has no space for its producer. */
class ProducerLimitTest {
  private static final String POST_TRANSACTION = "POST /transaction";

  @AutoClose private final InMemoryServer server = InMemoryServer.withTopic("t", 1);
  private OttlaProducer producer;

  @AfterEach
  void stop() {
    producer.close(Duration.ZERO);
  }

  @Test
  void transactionFailsAtADeliveryTimeoutThatWasSet() {
    server.stub(POST_TRANSACTION, (_, _) -> refuseForAMinute());
    producer = new OttlaProducer(config().deliveryTimeout(Duration.ofSeconds(59)).build());
    var transaction = new CompletableFuture<OttlaException>();

    Thread caller = Thread.ofPlatform().start(() -> transaction.complete(failureOfTransaction()));
    await().until(() -> transaction.isDone() || isInBackoff(caller));
    caller.interrupt();

    assertThat(transaction.join().code()).isEqualTo("too_many_producers");
    assertThat(transaction.join().mayBeAppended()).isFalse();
  }

  @Test
  void refusedTransactionWaitsBeyondItsDeadline() {
    // The wait exceeds the timeout, so the test ends it instead of waiting for another attempt.
    server.stub(POST_TRANSACTION, (_, _) -> refuseForAMinute());
    producer =
        new OttlaProducer(
            config().deliveryTimeout(Duration.ofSeconds(59)).timeoutAsDefault().build());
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
        POST_TRANSACTION, (_, number) -> number == 1 ? Reply.disconnect() : refuseForAMinute());
    producer =
        new OttlaProducer(
            config().deliveryTimeout(Duration.ofSeconds(59)).timeoutAsDefault().build());

    OttlaException failure = failureOfTransaction();

    assertThat(failure.code()).isEqualTo("too_many_producers");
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
        .onWarning((_, _) -> {});
  }

  private static Reply refuseForAMinute() {
    return new Reply(
        429, Map.of("Retry-After", "60"), InMemoryServer.error("too_many_producers", true, false));
  }
}
