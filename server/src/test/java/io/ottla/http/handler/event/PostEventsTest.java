package io.ottla.http.handler.event;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Request.RequestMemory;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.StreamLimit;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authentication.Principal;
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

/** What the outcomes of events become, and what is asked of the use case. */
class PostEventsTest {
  private static final ServiceError LOST =
      ServiceError.of(ErrorCode.NOT_COMMITTED, "by the test").possiblyAppended();

  private final List<ProduceRequest> asked = new ArrayList<>();

  private RequestHandler json(ServiceResult<ProduceResult> answer) {
    return new PostEvents(
        (_, request) -> {
          asked.add(request);
          return answer;
        });
  }

  private RequestHandler bytes(ServiceResult<ProduceResult> answer) {
    return new PostEventBytes(
        (_, request) -> {
          asked.add(request);
          return answer;
        });
  }

  private static ServiceResult<ProduceResult> partly() {
    return ServiceResult.ok(
        new ProduceResult(
            "t", List.of(new EventResult.Committed(1, 18, 5), new EventResult.Failed(0, LOST))));
  }

  private static ServiceResult<ProduceResult> committed() {
    return ServiceResult.ok(new ProduceResult("t", List.of(new EventResult.Committed(1, 18, 5))));
  }

  private static Request request(Map<String, String> query, String body) {
    byte[] bytes = body.getBytes(UTF_8);
    return new Request(
        List.of(),
        query,
        RequestHeaders.of(Map.of()),
        bytes,
        bytes.length,
        RequestMemory.unbounded(),
        Principal.ANONYMOUS,
        WaitingClient.ALWAYS_CONNECTED,
        StreamLimit.NONE,
        Optional::empty);
  }

  private static String text(Reply reply) {
    return ((Reply.Whole) reply).body().toString().stripTrailing();
  }

  @Test
  void aBatchThatFailedPartlyIsA207() throws Exception {
    String batch = "{\"topic\":\"t\",\"events\":[{\"value\":1},{\"value\":2}]}";
    String error =
        "{\"error\":{\"code\":\"not_committed\",\"retriable\":true,\"appended\":\"unknown\"}}";

    Reply byEvent = json(partly()).handle(request(Map.of(), batch));
    Reply byPartition = json(partly()).handle(request(Map.of("results", "partitions"), batch));

    assertThat(byEvent.status()).isEqualTo(207);
    assertThat(text(byEvent))
        .isEqualTo(
            "{\"topic\":\"t\",\"committed\":false,\"events\":[{\"partition\":1,\"offset\":18},"
                + error
                + "]}");
    assertThat(byPartition.status()).isEqualTo(207);
    assertThat(text(byPartition)).contains("\"committed\":false", "\"0\":" + error);
  }

  @Test
  void whatIsNotCommittedIsA503ThatMayBeAppended() {
    for (RequestHandler handler :
        List.of(json(ServiceResult.rejected(LOST)), bytes(ServiceResult.rejected(LOST)))) {
      Map<String, String> query = handler instanceof PostEvents ? Map.of() : Map.of("topic", "t");
      ProblemException problem =
          catchThrowableOfType(
              ProblemException.class,
              () -> handler.handle(request(query, "{\"topic\":\"t\",\"value\":1}")));
      Reply.Whole reply = Reply.problem(problem.problem());

      assertThat(reply.status()).isEqualTo(503);
      assertThat(reply.headers()).containsEntry("Retry-After", "1");
      assertThat(text(reply))
          .contains("\"code\":\"not_committed\"", "\"retriable\":true")
          .contains("\"appended\":\"unknown\"");
    }
  }

  @Test
  void manySmallEventsTakeTheirMemoryBeforeTheyAreHandled() throws Exception {
    MemoryPool little = new MemoryPool(100_000);
    byte[] many = batch(1_000).getBytes(UTF_8);
    byte[] few = batch(10).getBytes(UTF_8);

    ProblemException problem =
        catchThrowableOfType(
            ProblemException.class, () -> json(committed()).handle(request(many, little)));

    assertThat(asked).isEmpty();
    assertThat(text(Reply.problem(problem.problem())))
        .contains("\"code\":\"overloaded\"", "\"retriable\":true", "\"appended\":false");
    assertThat(little.tryReserve(99_000)).as("others have taken nearly all").isTrue();
    assertThat(json(committed()).handle(request(few, little)).status()).isEqualTo(201);
  }

  private static String batch(int events) {
    return "{\"topic\":\"t\",\"events\":["
        + String.join(",", Collections.nCopies(events, "{}"))
        + "]}";
  }

  private static Request request(byte[] body, MemoryPool memory) {
    var held = new RequestMemory(new MemoryReservation(memory), MemoryReservation.unbounded());
    return new Request(
        List.of(),
        Map.of(),
        RequestHeaders.of(Map.of()),
        body,
        body.length,
        held,
        Principal.ANONYMOUS,
        WaitingClient.ALWAYS_CONNECTED,
        StreamLimit.NONE,
        Optional::empty);
  }

  @Test
  void theUsualTimeoutIsTenSeconds() throws Exception {
    json(committed()).handle(request(Map.of(), "{\"topic\":\"t\",\"value\":1}"));
    bytes(committed()).handle(request(Map.of("topic", "t"), "1"));

    assertThat(asked).extracting(ProduceRequest::timeout).containsOnly(Duration.ofSeconds(10));
  }

  @ParameterizedTest
  @CsvSource({"1, true", "60000, true", "0, false", "60001, false", "-1, false", "1.5, false"})
  void aTimeoutIsFromOneMillisecondToAMinute(String timeout, boolean taken) {
    Map<String, String> query = Map.of("topic", "t", "timeout_ms", timeout);
    for (RequestHandler handler : List.of(json(committed()), bytes(committed()))) {
      asked.clear();

      Throwable refused =
          catchThrowableOfType(
              Exception.class, () -> handler.handle(request(query, "{\"value\":1}")));

      assertThat(refused == null).isEqualTo(taken);
      if (taken) {
        assertThat(asked.getFirst().timeout())
            .isEqualTo(Duration.ofMillis(Long.parseLong(timeout)));
      } else {
        assertThat(asked).isEmpty();
      }
    }
  }
}
