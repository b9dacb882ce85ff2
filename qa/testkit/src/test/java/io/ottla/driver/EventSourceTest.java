package io.ottla.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.driver.EventSource.Event;
import io.ottla.testkit.FakeServer;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class EventSourceTest {
  private static final String STREAM_REQUEST = "GET /events";

  @AutoClose private FakeServer server;

  @BeforeEach
  void start() throws IOException {
    server = FakeServer.start();
  }

  private EventSource openWithBody(String body) throws IOException {
    server.stub(STREAM_REQUEST, 200, body, Map.of("Content-Type", "text/event-stream"));
    return EventSource.open(server.url(), "/events", "");
  }

  @Test
  void readsEventsAndTracksLastId() throws IOException {
    String body = "retry: 1000\nid: a\n\n:\n\nid: b\ndata: 1\n\ndata: 2\ndata: 3\n\n";
    try (EventSource source = openWithBody(body)) {
      assertThat(source.readBlock(HangTimeout.DURATION)).contains(new Event("message", "a", ""));
      assertThat(source.lastId()).isEqualTo("a");
      assertThat(source.readEvent(HangTimeout.DURATION)).contains(new Event("message", "b", "1"));
      assertThat(source.readEvent(HangTimeout.DURATION))
          .contains(new Event("message", "b", "2\n3"));
      assertThat(source.lastId()).isEqualTo("b");
      assertThat(source.readEvent(HangTimeout.DURATION)).isEmpty();
    }
  }

  @Test
  void eventTypeAppliesOnlyToItsBlock() throws IOException {
    try (EventSource source = openWithBody("event: x\n\nevent: problem\ndata: {}\n\ndata: 1\n\n")) {
      assertThat(source.readEvent(HangTimeout.DURATION)).contains(new Event("problem", "", "{}"));
      assertThat(source.readEvent(HangTimeout.DURATION)).contains(new Event("message", "", "1"));
    }
  }

  /** An id takes effect only when the blank line that ends its block has arrived. */
  @Test
  void ignoresTruncatedBlock() throws IOException {
    try (EventSource source = openWithBody("id: a\ndata: 1\n\nid: b\ndata: 2\n")) {
      assertThat(source.readEvent(HangTimeout.DURATION)).contains(new Event("message", "a", "1"));
      assertThat(source.readEvent(HangTimeout.DURATION)).isEmpty();
      assertThat(source.lastId()).isEqualTo("a");
    }
  }

  @Test
  void rejectsResponseThatIsNotEventStream() {
    server.stub(STREAM_REQUEST, 503, "{}", Map.of("Content-Type", "application/problem+json"));

    assertThatThrownBy(() -> EventSource.open(server.url(), "/events", ""))
        .hasMessageContaining("503");
  }
}
