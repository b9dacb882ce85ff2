package io.ottla.client.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.Settings;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.client.wire.InMemoryServer.Reply;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class TransportTest {
  private static final Duration LONG_WAIT = Duration.ofHours(1);
  private static final String GET = "GET /x";
  private static final Reply OK = Reply.of(200, Map.of());
  private static final Reply REJECTED = Reply.problem(401, "unauthenticated", false, false);

  private final List<String> warnings = new CopyOnWriteArrayList<>();
  @AutoClose private final InMemoryServer server = InMemoryServer.withTopic("t", 1);

  private ServerAddress address() {
    return ServerAddress.of(server.url().toString());
  }

  private static Fields call(Transport transport) {
    return transport.call(Request.get("x").timeout(LONG_WAIT), Fields::of);
  }

  private Fields callWithRetries(Transport transport, Duration timeout) {
    return transport.callWithRetries(
        Request.get("x").timeout(LONG_WAIT),
        timeout,
        /* waitsAtLimits= */ false,
        warnings::add,
        Fields::of);
  }

  private static OttlaException failureOf(ThrowingCallable call) {
    return catchThrowableOfType(OttlaException.class, call);
  }

  private List<String> sent(String header) {
    return server.received(GET).stream()
        .map(request -> request.headers().getFirst(header))
        .toList();
  }

  private static Reply retryAfter(int status, int seconds) {
    return new Reply(status, Map.of("Retry-After", "" + seconds), new byte[0]);
  }

  @Test
  void userAgentHasTheVersionOfTheBuild() throws IOException {
    server.stub("DELETE /token/t", (_, _) -> Reply.of(204, new byte[0]));
    String version = Files.readString(Path.of("pom.xml")).split("</?version>", 3)[1];

    try (var admin = new OttlaAdmin(address())) {
      admin.revokeToken("t");
    }

    assertThat(server.received("DELETE /token/t").getFirst().headers().get("User-Agent"))
        .containsExactly("ottla-java/" + version);
  }

  @Test
  void notANumberIsRejectedBeforeAnythingIsSent() {
    try (var admin = new OttlaAdmin(address())) {
      for (Object value :
          List.of(Double.NaN, Float.NEGATIVE_INFINITY, List.of(Map.of("a", Double.NaN)))) {
        assertThatThrownBy(
                () -> admin.createTopic(null, "t", Settings.NONE.with("retention_ms", value)))
            .isInstanceOf(IllegalArgumentException.class);
      }
    }
    assertThatThrownBy(() -> ProducerRecord.ofJson("t", "k", "{\"a\":NaN}"))
        .isInstanceOf(IllegalArgumentException.class);
    assertThat(server.received).isEmpty();
  }

  @Test
  void firstFailureAndEachChangeOfItsCauseAreLogged() {
    server.stub(GET, (_, number) -> number > 3 ? OK : Reply.fromGateway(number == 3 ? 502 : 404));
    try (var transport = new Transport(address())) {
      callWithRetries(transport, LONG_WAIT);
    }

    assertThat(warnings)
        .satisfiesExactly(
            first -> assertThat(first).contains(server.url().toString(), "404", "bad_response"),
            second -> assertThat(second).contains("502"));
  }

  @Test
  void retryAfterBeyondTheDeadlineEndsTheCall() {
    server.stub(GET, (_, _) -> retryAfter(429, 60));
    try (var transport = new Transport(address())) {
      assertThat(failureOf(() -> callWithRetries(transport, Duration.ofSeconds(59))).status())
          .isEqualTo(429);
    }

    assertThat(server.received(GET)).hasSize(1);
  }

  @Test
  void retryAfterAppliesOnlyOnceEveryUrlHasFailed() throws IOException {
    try (var second = new InMemoryServer();
        var transport = new Transport(ServerAddress.of(server.url() + "," + second.url()))) {
      server.stub(GET, (_, _) -> retryAfter(404, 7));
      second.stub(GET, (_, _) -> retryAfter(503, 9));

      assertThat(failureOf(() -> call(transport)).attributes()).doesNotContainKey("retry_after_ms");
      assertThat(failureOf(() -> call(transport)).attributes())
          .containsEntry("retry_after_ms", 9_000L);
    }
  }

  @Test
  void maintenancePageCausesFailover() throws IOException {
    try (var second = new InMemoryServer();
        var transport = new Transport(ServerAddress.of(server.url() + "," + second.url()))) {
      server.stub(GET, (_, _) -> Reply.fromGateway(200));
      second.stub(GET, (_, _) -> OK);

      callWithRetries(transport, LONG_WAIT);

      assertThat(server.received(GET)).hasSize(1);
      assertThat(second.received(GET)).hasSize(1);
    }
  }

  @Test
  void deadlineEndsARequestWithoutResponse() {
    server.stub(GET, (_, _) -> Reply.never());
    try (var transport = new Transport(address())) {
      assertThat(failureOf(() -> callWithRetries(transport, Duration.ofMillis(50))).code())
          .isEqualTo("no_response");
    }
  }

  @Test
  void interruptEndsACallWithoutAnotherRequest() {
    Thread caller = Thread.currentThread();
    server.stub(
        GET,
        (_, _) -> {
          caller.interrupt();
          return Reply.never();
        });
    try (var transport = new Transport(address())) {
      OttlaException failure = failureOf(() -> callWithRetries(transport, LONG_WAIT));

      assertThat(Thread.interrupted()).isTrue();
      assertThat(failure.code()).isEqualTo("interrupted");
      assertThat(server.received(GET)).hasSize(1);
      assertThat(warnings).isEmpty();
    }
  }

  @Test
  void rejectedTokenIsReplacedOnceForAllRequestsThatUsedIt() throws Exception {
    int requestCount = 4;
    var allArrived = new CountDownLatch(requestCount);
    server.stub(
        GET,
        (request, _) -> {
          allArrived.countDown();
          allArrived.await();
          return request.headers().getFirst("Authorization").equals("Bearer t1") ? REJECTED : OK;
        });
    var issued = new AtomicInteger();

    try (var transport =
            new Transport(address().withTokenSupplier(() -> "t" + issued.incrementAndGet()));
        ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<Fields> result :
          IntStream.range(0, requestCount)
              .mapToObj(_ -> callers.submit(() -> call(transport)))
              .toList()) {
        result.get(HangTimeout.SECONDS, TimeUnit.SECONDS);
      }
      call(transport);
    }

    assertThat(issued).hasValue(2);
    assertThat(sent("Authorization")).filteredOn("Bearer t2"::equals).hasSize(requestCount + 1);
  }

  @Test
  void secondRejectionIsRetriableAndAGatewaysOnlyReplacesTheToken() {
    server.stub(GET, (_, number) -> number == 1 ? Reply.fromGateway(401) : REJECTED);
    var issued = new AtomicInteger();
    try (var transport =
        new Transport(address().withTokenSupplier(() -> "t" + issued.incrementAndGet()))) {
      assertThat(failureOf(() -> call(transport)).code()).isEqualTo("bad_response");
      OttlaException failure = failureOf(() -> call(transport));

      assertThat(failure.code()).isEqualTo("unauthenticated");
      assertThat(failure.retriable()).isTrue();
      assertThat(sent("Authorization")).containsExactly("Bearer t1", "Bearer t2", "Bearer t3");
    }
  }

  @Test
  void failedSupplierIsRetriedAndItsTokenIsNotLogged() {
    server.stub(GET, (_, _) -> OK);
    var calls = new AtomicInteger();
    Supplier<String> supplier =
        () ->
            switch (calls.incrementAndGet()) {
              case 1 -> "secret\n";
              case 2 -> throw new IllegalStateException("no identity provider");
              default -> "good";
            };
    try (var transport = new Transport(address().withTokenSupplier(supplier))) {
      OttlaException failure = failureOf(() -> call(transport));
      callWithRetries(transport, LONG_WAIT);

      assertThat(failure).hasMessageNotContaining("secret");
      assertThat(failure.mayBeAppended()).isFalse();
      assertThat(warnings)
          .singleElement()
          .asString()
          .contains("no identity provider", "token_failed");
      assertThat(sent("Authorization")).containsExactly("Bearer good");
    }
  }

  @Test
  void deadlineEndsTheWaitForAToken() {
    var token = new CompletableFuture<String>();
    try (var transport = new Transport(address().withTokenSupplier(token::join))) {
      assertThat(failureOf(() -> callWithRetries(transport, Duration.ofMillis(50))).code())
          .isEqualTo("token_failed");
    } finally {
      token.complete("late");
    }
  }
}
