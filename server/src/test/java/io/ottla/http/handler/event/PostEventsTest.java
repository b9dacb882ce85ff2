package io.ottla.http.handler.event;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.ottla.http.problem.Problem;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Request.RequestMemory;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.StreamLimit;
import io.ottla.http.routing.TestRequests;
import io.ottla.http.wire.head.TestHeaders;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.QuotaTracker;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the requests that the handlers pass to the produce service, and how its results map to
 * responses.
 */
class PostEventsTest {
  private static final ServiceError NOT_COMMITTED =
      ServiceError.of(ErrorCode.NOT_COMMITTED, "injected error").possiblyAppended();

  private final List<ProduceRequest> requests = new ArrayList<>();

  private RequestHandler jsonHandler(ServiceResult<ProduceResult> result) {
    return new PostEvents((_, request) -> {
      requests.add(request);
      return result.orThrow();
    });
  }

  private RequestHandler bytesHandler(ServiceResult<ProduceResult> result) {
    return new PostEventBytes((_, request) -> {
      requests.add(request);
      return result.orThrow();
    });
  }

  private static ServiceResult<ProduceResult> partiallyCommitted() {
    return ServiceResult.ok(
        new ProduceResult(
            "c1",
            "t",
            List.of(
                new EventResult.Committed(1, 18, 5), new EventResult.Failed(0, NOT_COMMITTED))));
  }

  private static ServiceResult<ProduceResult> committed() {
    return ServiceResult.ok(
        new ProduceResult("c1", "t", List.of(new EventResult.Committed(1, 18, 5))));
  }

  private static Request request(Map<String, String> query, String body) {
    byte[] bytes = body.getBytes(UTF_8);
    return new Request(
        List.of(),
        query,
        TestHeaders.of(Map.of()),
        bytes,
        bytes.length,
        TestRequests.unboundedMemory(),
        Principal.ANONYMOUS,
        WaitingClient.ALWAYS_CONNECTED,
        StreamLimit.NONE,
        Optional::empty,
        QuotaTracker.UNLIMITED);
  }

  private static String text(Reply reply) {
    return ((Reply.Buffered) reply).body().toString().stripTrailing();
  }

  @Test
  void partiallyFailedBatchIsAnErrorWithAllResults() throws Exception {
    String batch = "{\"topic\":\"t\",\"events\":[{\"value\":1},{\"value\":2}]}";
    String error =
        "{\"error\":{\"status\":503,\"code\":\"not_committed\",\"retriable\":true,\"may_be_appended\":true}}";

    Reply byEvent = jsonHandler(partiallyCommitted()).handle(request(Map.of(), batch));
    Reply byPartition =
        jsonHandler(partiallyCommitted()).handle(request(Map.of("results", "partitions"), batch));

    assertThat(byEvent.status()).isEqualTo(503);
    assertThat(text(byEvent))
        .startsWith("{\"type\":\"urn:ottla:problem:not_committed\"")
        .endsWith(
            "\"may_be_appended\":true,\"topic\":\"t\",\"cluster\":\"c1\",\"committed\":false,"
                + "\"events\":[{\"partition\":1,\"offset\":18},"
                + error
                + "]}");
    assertThat(byPartition.status()).isEqualTo(503);
    assertThat(text(byPartition)).contains("\"committed\":false", "\"0\":" + error);
  }

  @Test
  void uncommittedWriteReturns503WithUnknownOutcome() {
    for (RequestHandler handler :
        List.of(
            jsonHandler(ServiceResult.rejected(NOT_COMMITTED)),
            bytesHandler(ServiceResult.rejected(NOT_COMMITTED)))) {
      Map<String, String> query = handler instanceof PostEvents ? Map.of() : Map.of("topic", "t");
      ServiceException problem =
          catchThrowableOfType(
              ServiceException.class,
              () -> handler.handle(request(query, "{\"topic\":\"t\",\"value\":1}")));
      Reply.Buffered reply = Reply.problem(Problem.of(problem.error()));

      assertThat(reply.status()).isEqualTo(503);
      assertThat(reply.headers()).containsEntry("Retry-After", "1");
      assertThat(text(reply))
          .contains("\"code\":\"not_committed\"", "\"retriable\":true")
          .contains("\"may_be_appended\":true");
    }
  }

  @Test
  void reservesMemoryForManySmallEventsBeforeProducing() throws Exception {
    MemoryPool smallPool = new MemoryPool(500_000);
    assertThat(smallPool.tryReserve(400_000)).as("reservation of other requests").isTrue();
    byte[] largeBatch = batch(1_000).getBytes(UTF_8);
    byte[] smallBatch = batch(10).getBytes(UTF_8);

    ServiceException problem =
        catchThrowableOfType(
            ServiceException.class,
            () -> jsonHandler(committed()).handle(request(largeBatch, smallPool)));

    assertThat(requests).isEmpty();
    assertThat(text(Reply.problem(Problem.of(problem.error()))))
        .contains("\"code\":\"overloaded\"", "\"retriable\":true", "\"may_be_appended\":false");
    assertThat(smallPool.tryReserve(99_000)).as("reservation of nearly all the rest").isTrue();
    assertThat(jsonHandler(committed()).handle(request(smallBatch, smallPool)).status())
        .isEqualTo(201);
  }

  @Test
  void batchThatAloneExceedsThePoolIsNotRetriable() {
    Request request = request(batch(1_000).getBytes(UTF_8), new MemoryPool(100_000));

    ServiceException rejection =
        catchThrowableOfType(
            ServiceException.class, () -> jsonHandler(committed()).handle(request));

    assertThat(rejection.error().code()).isEqualTo(ErrorCode.BATCH_TOO_LARGE);
  }

  private static String batch(int events) {
    return "{\"topic\":\"t\",\"events\":["
        + String.join(",", Collections.nCopies(events, "{}"))
        + "]}";
  }

  private static Request request(byte[] body, MemoryPool memory) {
    var requestMemory =
        new RequestMemory(new MemoryReservation(memory), MemoryReservation.unbounded());
    return new Request(
        List.of(),
        Map.of(),
        TestHeaders.of(Map.of()),
        body,
        body.length,
        requestMemory,
        Principal.ANONYMOUS,
        WaitingClient.ALWAYS_CONNECTED,
        StreamLimit.NONE,
        Optional::empty,
        QuotaTracker.UNLIMITED);
  }

  @Test
  void defaultTimeoutIsTenSeconds() throws Exception {
    jsonHandler(committed()).handle(request(Map.of(), "{\"topic\":\"t\",\"value\":1}"));
    bytesHandler(committed()).handle(request(Map.of("topic", "t"), "1"));

    assertThat(requests).extracting(ProduceRequest::timeout).containsOnly(Duration.ofSeconds(10));
  }

  @ParameterizedTest
  @CsvSource({"1, true", "60000, true", "0, false", "60001, false", "-1, false", "1.5, false"})
  void acceptsTimeoutFromOneMillisecondToOneMinute(String timeout, boolean accepted) {
    Map<String, String> query = Map.of("topic", "t", "timeout_ms", timeout);
    for (RequestHandler handler : List.of(jsonHandler(committed()), bytesHandler(committed()))) {
      requests.clear();

      Throwable exception =
          catchThrowableOfType(
              Exception.class, () -> handler.handle(request(query, "{\"value\":1}")));

      assertThat(exception == null).isEqualTo(accepted);
      if (accepted) {
        assertThat(requests.getFirst().timeout())
            .isEqualTo(Duration.ofMillis(Long.parseLong(timeout)));
      } else {
        assertThat(requests).isEmpty();
      }
    }
  }
}
