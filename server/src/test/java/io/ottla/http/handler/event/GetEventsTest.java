package io.ottla.http.handler.event;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.http.problem.Problem;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.TestRequests;
import io.ottla.http.wire.head.TestHeaders;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.poll.PollRequest;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.consumer.poll.PollTopic.TopicEvents;
import io.ottla.service.consumer.poll.PollTopic.TopicRequest;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.service.consumer.stream.EventStream;
import io.ottla.service.fetch.FetchRequest;
import io.ottla.service.fetch.FetchResult;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests how read errors are reported in each response format. */
class GetEventsTest {
  /** Fails every read with the given error code. */
  private record FailingReads(ErrorCode code) implements GetEvents.EventReader {
    @Override
    public FetchResult fetch(FetchRequest request) {
      throw new ServiceException(code, "injected error");
    }

    @Override
    public PollResult poll(PollRequest request, WaitingClient client) {
      throw new ServiceException(code, "injected error");
    }

    @Override
    public TopicEvents poll(TopicRequest request) {
      throw new ServiceException(code, "injected error");
    }

    @Override
    public EventStream stream(TopicRequest request) {
      throw new ServiceException(code, "injected error");
    }

    @Override
    public EventStream stream(FetchRequest request) {
      throw new ServiceException(code, "injected error");
    }

    @Override
    public EventStream stream(PollRequest request) {
      throw new ServiceException(code, "injected error");
    }
  }

  private static Request request(String accept) {
    return TestRequests.anonymous(
        List.of(), Map.of("topic", "t"), TestHeaders.of(Map.of("Accept", accept)), new byte[0], 0);
  }

  @Test
  void retriableErrorOpensSseStreamSoThatBrowserReconnects() throws Exception {
    Reply reply =
        new GetEvents(new FailingReads(ErrorCode.NO_LEADER)).handle(request("text/event-stream"));

    assertThat(reply).isInstanceOf(Reply.Streamed.class);
    assertThat(reply.status()).isEqualTo(200);
  }

  @Test
  void otherFormatsAndPermanentErrorsUseHttpStatus() {
    for (String accept : List.of("application/json", "application/x-ndjson")) {
      assertThatThrownBy(
              () -> new GetEvents(new FailingReads(ErrorCode.NO_LEADER)).handle(request(accept)))
          .isInstanceOfSatisfying(
              ServiceException.class,
              e -> assertThat(Problem.of(e.error()).status()).isEqualTo(503));
    }
    assertThatThrownBy(() ->
            new GetEvents(new FailingReads(ErrorCode.TOPIC_NOT_FOUND))
                .handle(request("text/event-stream")))
        .isInstanceOfSatisfying(
            ServiceException.class, e -> assertThat(Problem.of(e.error()).status()).isEqualTo(404));
  }
}
