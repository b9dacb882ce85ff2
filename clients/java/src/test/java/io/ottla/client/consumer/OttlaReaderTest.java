package io.ottla.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import io.ottla.testkit.FakeServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class OttlaReaderTest {
  private static final ReadRequest REQUEST =
      new ReadRequest("c1", "liked", 10, 1000, Duration.ofMillis(5));
  private static final String QUERY =
      "GET /events?cluster=c1&topic=liked&max_events=10&max_bytes=1000&wait_ms=5";

  private FakeServer server;
  private OttlaReader reader;

  @BeforeEach
  void start() throws IOException {
    server = FakeServer.start();
    reader = new OttlaReader(ServerAddress.of(server.url().toString()), Duration.ZERO);
  }

  @AfterEach
  void stop() {
    reader.close();
    server.close();
  }

  @Test
  void readsPartitionFromOffsetOrLatest() {
    List<String> events =
        List.of(
            "{\"topic\":\"liked\",\"partition\":2,\"uid\":\"u\",\"timestamp\":1,\"offset\":7,\"value\":[1,\n\r"
                + "2]}",
            "{\"topic\":\"liked\",\"partition\":2,\"uid\":\"u\",\"timestamp\":1,\"offset\":8,\"value\":\"]\"}");
    server.stub(
        QUERY + "&partition=2&offset=7",
        200,
        "{\"events\":"
            + events
            + ",\"next_offset\":9,\"cursor\":\"c9\",\"last_stable_offset\":9,\"end_offset\":9}");
    server.stub(
        QUERY + "&partition=2&from=latest",
        200,
        "{\"next_offset\":9,\"cursor\":\"c9\",\"last_stable_offset\":9,\"end_offset\":9,\"events\":[],\"new\":{}}");

    PartitionPage fromOffset = reader.read(REQUEST, 2, 7);
    PartitionPage fromEnd = reader.read(REQUEST, 2, "latest");

    assertThat(fromOffset.records())
        .extracting(event -> new String(event.json(), StandardCharsets.UTF_8))
        .isEqualTo(events);
    assertThat(fromOffset.records())
        .extracting(event -> event.valueText())
        .containsExactly("[1,\n\r2]", "\"]\"");
    assertThat(fromOffset.nextOffset()).isEqualTo(9);
    assertThat(fromEnd.records()).isEmpty();
    assertThat(fromEnd.nextOffset()).isEqualTo(9);
  }

  @Test
  void memberResumesFromCursorAndLeavesGroup() {
    String response = "{\"consumer_id\":4,\"events\":[],\"cursor\":\"%s\"}";
    server.stub(
        QUERY + "&group=g1&from=earliest&auto_commit=false", 200, response.replace("%s", "abc"));
    server.stub(
        QUERY + "&consumer_id=4&cursor=abc&auto_commit=false", 200, response.replace("%s", "def"));
    server.stub("DELETE /consumer/4", 204, "");

    GroupPage first = reader.join(REQUEST, "g1", "earliest");
    GroupPage next = reader.poll(REQUEST, first.consumerId(), first.cursor());
    reader.leave(next.consumerId());

    assertThat(next.cursor()).isEqualTo("def");
    assertThat(server.requests()).last().isEqualTo("DELETE /consumer/4");
  }

  @Test
  void sendsLongCursorInBody() {
    String cursor = "c".repeat(20_000);
    String response = "{\"consumer_id\":4,\"events\":[],\"cursor\":\"" + cursor + "\"}";
    server.stub(QUERY + "&group=g1&from=earliest&auto_commit=false", 200, response);
    server.stub(QUERY + "&consumer_id=4&auto_commit=false", 200, response);

    GroupPage first = reader.join(REQUEST, "g1", "earliest");
    reader.poll(REQUEST, first.consumerId(), first.cursor());

    assertThat(server.received().get(1).body()).isEqualTo("{\"cursor\":\"" + cursor + "\"}");
  }

  @Test
  void readsPartitionFromTimestamp() {
    server.stub(
        QUERY + "&partition=2&from=1700000000000",
        200,
        "{\"next_offset\":5,\"cursor\":\"c5\",\"last_stable_offset\":5,\"end_offset\":5,\"events\":[]}");

    assertThat(reader.read(REQUEST, 2, "1700000000000").nextOffset()).isEqualTo(5);
  }

  @Test
  void eachRecordOfATopicHasTheCursorAfterIt() {
    String event =
        "{\"topic\":\"liked\",\"partition\":0,\"uid\":\"u\",\"timestamp\":1,\"offset\":7,\"cursor\":\"c8\"}";
    server.stub(
        QUERY + "&partition=all&from=earliest&cursors=true",
        200,
        "{\"events\":[" + event + "],\"cursor\":\"c9\"}");

    assertThat(reader.readTopic(REQUEST, "earliest", null).records())
        .extracting(ConsumerRecord::cursor)
        .containsExactly("c8");
  }

  @Test
  void rejectsMalformedResponse() {
    server.stub(QUERY + "&partition=2&offset=7", 200, "{\"events\":[");

    assertThatThrownBy(() -> reader.read(REQUEST, 2, 7))
        .isInstanceOf(OttlaException.class)
        .hasFieldOrPropertyWithValue("code", "bad_response");
  }

  @Test
  void emptyResponseRequiresLeaderAndNextOffset() {
    server.stub(QUERY + "&partition=1&offset=7", 200, "{\"events\":[]}");
    server.stub(
        QUERY + "&partition=2&offset=7",
        200,
        "{\"events\":[],\"next_offset\":7,\"cursor\":\"c7\",\"last_stable_offset\":7,\"end_offset\":7,\"from_leader\":false}");

    assertThatThrownBy(() -> reader.read(REQUEST, 1, 7))
        .hasFieldOrPropertyWithValue("code", "bad_response");
    assertThatThrownBy(() -> reader.read(REQUEST, 2, 7))
        .hasFieldOrPropertyWithValue("code", "no_leader");
  }
}
