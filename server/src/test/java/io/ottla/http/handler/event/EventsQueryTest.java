package io.ottla.http.handler.event;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.http.routing.TestRequests;
import io.ottla.http.wire.head.TestHeaders;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.fetch.PartitionCursor;
import io.ottla.service.fetch.reader.ReadLimits;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EventsQueryTest {
  private static final Map<String, String> SSE_HEADERS = Map.of("Accept", "text/event-stream");

  private static EventsQuery read(Map<String, String> headers, String name, String value)
      throws Exception {
    Map<String, String> query = new HashMap<>(Map.of("topic", "t", "partition", "0"));
    query.put(name, value);
    return EventsQuery.parse(
        TestRequests.anonymous(List.of(), query, TestHeaders.of(headers), new byte[0], 0));
  }

  @ParameterizedTest
  @CsvSource({
    "application/vnd.ottla.page, BINARY",
    "'application/vnd.ottla.page, application/json', BINARY",
    "'application/json, application/vnd.ottla.page', JSON",
    "application/*, JSON",
    "'application/json;q=0, */*', LINES"
  })
  void binaryPageIsSentOnlyOnRequest(String accept, EventsQuery.ResponseFormat format)
      throws Exception {
    assertThat(read(Map.of("Accept", accept), "offset", "0").format()).isEqualTo(format);
  }

  @Test
  void capsWaitBelowTypicalProxyTimeout() throws Exception {
    Duration uncapped = read(Map.of(), "wait_ms", "50000").fetchRequest().limits().maxWait();
    Duration capped = read(Map.of(), "wait_ms", "60000").fetchRequest().limits().maxWait();

    assertThat(uncapped).isEqualTo(Duration.ofSeconds(50));
    assertThat(capped).isEqualTo(Duration.ofSeconds(55));
  }

  @ParameterizedTest
  @CsvSource({
    "partition=0&from=latest, 0",
    "partition=all&from=latest, 0",
    "from=latest, 0",
    "partition=0&from=2026-01-01, 500",
    "partition=all&from=latest&cursor=c, 500",
    "from=latest&consumer_id=1, 500"
  })
  void readFromTheEndWaitsOnlyOnceItsClientKnowsThePosition(String text, long waitMs)
      throws Exception {
    EventsQuery query = parse(Map.of(), "wait_ms=500&" + text);

    ReadLimits limits =
        switch (query.source()) {
          case PARTITION -> query.fetchRequest().limits();
          case TOPIC -> query.topicRequest().limits();
          case CONSUMER -> query.pollRequest().limits();
        };

    assertThat(limits.maxWait()).isEqualTo(Duration.ofMillis(waitMs));
  }

  @ParameterizedTest
  @CsvSource({
    "group=g, false",
    "consumer_id=1, false",
    "group=g&auto_commit=true, true",
    "from=earliest,"
  })
  void streamCommitsSharedOffsetsOnlyOnRequest(String text, Boolean autoCommit) throws Exception {
    assertThat(parse(SSE_HEADERS, text).pollRequest().autoCommit().enabled())
        .isEqualTo(Optional.ofNullable(autoCommit));
  }

  private static EventsQuery parse(Map<String, String> headers, String text) throws Exception {
    Map<String, String> query = new HashMap<>(Map.of("topic", "t"));
    for (String parameter : text.split("&", -1)) {
      String[] parts = parameter.split("=", 2);
      query.put(parts[0], parts[1]);
    }
    return EventsQuery.parse(
        TestRequests.anonymous(List.of(), query, TestHeaders.of(headers), new byte[0], 0));
  }

  @Test
  void acceptsLastEventIdAsQueryParameter() throws Exception {
    var inQuery = new PartitionCursor(new UUID(1, 2), 0, 7, 1);
    var inHeader = new PartitionCursor(new UUID(1, 2), 0, 9, 1);
    String queryId = new String(inQuery.encode(), StandardCharsets.US_ASCII);
    String headerId = new String(inHeader.encode(), StandardCharsets.US_ASCII);

    assertThat(read(SSE_HEADERS, "lastEventId", queryId).fetchRequest().cursor()).contains(inQuery);
    assertThat(
            read(
                    Map.of("Accept", "text/event-stream", "Last-Event-ID", headerId),
                    "lastEventId",
                    queryId)
                .fetchRequest()
                .cursor())
        .contains(inHeader);
    assertThatThrownBy(() -> read(Map.of(), "lastEventId", "7"))
        .isInstanceOf(ServiceException.class)
        .hasMessageContaining("text/event-stream");
  }
}
