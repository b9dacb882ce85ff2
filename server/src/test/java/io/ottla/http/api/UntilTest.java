package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests the {@code until} parameter on a single batch in which event n has a timestamp of n
 * seconds.
 */
class UntilTest {
  private static final String READ_PATH = "/events?topic=t&partition=0&";

  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private static final Api api = deployment.api();

  @BeforeAll
  static void publish() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
    api.post("/topic", "{\"name\":\"t\",\"partitions\":1,\"retention_ms\":-1}").ok(201);
    api.post("/topic", "{\"name\":\"reference\",\"partitions\":1}").ok(201);
    String events =
        IntStream.range(0, 10)
            .mapToObj(n -> "{\"value\":%d,\"timestamp\":%d}".formatted(n, n * 1000))
            .collect(Collectors.joining(","));
    api.post("/events", "{\"topic\":\"t\",\"events\":[" + events + "]}").ok(201);
  }

  @ParameterizedTest
  @CsvSource({
    "from=2000&until=7000,       2,  7",
    "offset=3&until=6001,        3,  7",
    "until=1970-01-01T00:00:05Z, 0,  5",
    "until=latest,               0,  10",
    "until=2999-01-01T00:00:00Z, 0,  10",
    "offset=7&until=7000,        7,  7",
    "offset=9&until=7000,        9,  9",
    "offset=10&until=latest,     10, 10"
  })
  void readAndStreamStopBeforeUntilTimestampWithoutWaiting(
      String query, int firstOffset, int nextOffset) {
    var expected = IntStream.range(firstOffset, nextOffset).mapToObj(Integer::toString).toList();
    ReferencePoll reference = ReferencePoll.start(api, "reference");

    JsonNode document = api.get(READ_PATH + "wait_ms=55000&" + query).ok(200);
    String stream =
        api.getAs("application/x-ndjson", READ_PATH + "follow=true&max_events=2&" + query).text();

    reference.assertStillWaiting();
    assertThat(document.findValuesAsString("value")).isEqualTo(expected);
    assertThat(document.get("next_offset").asInt()).isEqualTo(nextOffset);
    assertThat(stream.lines().map(line -> line.replaceAll(".*\"value\":(\\d+).*", "$1")))
        .isEqualTo(expected);
  }

  @Test
  void rejectsUntilForConsumersForSseAndIfMalformed() {
    api.get("/events?topic=t&until=latest").invalid("until");
    api.getAs("text/event-stream", READ_PATH + "until=latest").invalid("until");
    api.get(READ_PATH + "until=soon").invalid("until");
  }
}
