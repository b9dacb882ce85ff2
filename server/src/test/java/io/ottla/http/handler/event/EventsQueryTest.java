package io.ottla.http.handler.event;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.routing.Request;
import io.ottla.http.wire.head.RequestHeaders;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EventsQueryTest {
  private static final Map<String, String> STREAM = Map.of("Accept", "text/event-stream");

  private static EventsQuery read(Map<String, String> headers, String name, String value)
      throws Exception {
    Map<String, String> query = new HashMap<>(Map.of("topic", "t", "partition", "0"));
    query.put(name, value);
    return EventsQuery.read(
        new Request(List.of(), query, RequestHeaders.of(headers), new byte[0], 0));
  }

  @Test
  void noWaitIsAsLongAsAProxysPatience() throws Exception {
    Duration asked = read(Map.of(), "wait_ms", "50000").fetchRequest().limits().maxWait();
    Duration longest = read(Map.of(), "wait_ms", "60000").fetchRequest().limits().maxWait();

    assertThat(asked).isEqualTo(Duration.ofSeconds(50));
    assertThat(longest).isEqualTo(Duration.ofSeconds(55));
  }

  @Test
  void theLastIdMayStandInTheQuery() throws Exception {
    assertThat(read(STREAM, "lastEventId", "7").fetchRequest().offset()).contains(7L);
    assertThat(
            read(Map.of("Accept", "text/event-stream", "Last-Event-ID", "9"), "lastEventId", "7")
                .fetchRequest()
                .offset())
        .contains(9L);
    assertThatThrownBy(() -> read(Map.of(), "lastEventId", "7"))
        .isInstanceOf(InvalidJsonException.class)
        .hasMessageContaining("text/event-stream");
  }
}
