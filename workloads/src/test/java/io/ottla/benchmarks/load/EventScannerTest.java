package io.ottla.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class EventScannerTest {
  private static final String POLL_RESPONSE =
      "{\"consumer_id\":7,\"assignment\":[{\"topic\":\"t\",\"partition\":0}],\"events\":["
          + event(0, 0, "12-x")
          + ","
          + event(2, 0, "345-x")
          + "],\"cursor\":\"abc\"}";

  @Test
  void findsEventsInEveryFormatForAnyFragmentSize() throws IOException {
    String ndjson = event(0, 0, "12-x") + "\n{\"cursor\":\"c\"}\n" + event(2, 0, "345-x") + "\n";
    String sse =
        ": hi\n\nid: c1\ndata: "
            + event(0, 0, "12-x")
            + "\n\nid: c2\ndata: "
            + event(2, 0, "345-x")
            + "\n\n";

    for (String response : List.of(POLL_RESPONSE, ndjson, sse)) {
      byte[] bytes = response.getBytes(StandardCharsets.US_ASCII);
      for (int fragmentBytes = 1; fragmentBytes <= bytes.length; fragmentBytes++) {
        List<Long> times = new ArrayList<>();
        EventScanner scanner = EventScanner.withTimes("t", 3, times::add);
        scan(scanner, bytes, fragmentBytes);

        assertThat(scanner.events()).isEqualTo(2);
        assertThat(scanner.nextOffset(2)).isEqualTo(1);
        assertThat(times).containsExactly(12L, 345L);
      }
    }
  }

  @Test
  void rejectsSkippedOrRepeatedOffset() {
    byte[] skipped = (event(1, 0, "1-x") + event(1, 2, "1-x")).getBytes(StandardCharsets.US_ASCII);
    byte[] repeated = (event(1, 0, "1-x") + event(1, 0, "1-x")).getBytes(StandardCharsets.US_ASCII);

    assertThatThrownBy(() -> scan(EventScanner.of("t", 3), skipped, 100))
        .hasMessage("partition 1: got offset 2, expected 1");
    assertThatThrownBy(() -> scan(EventScanner.of("t", 3), repeated, 100))
        .hasMessage("partition 1: got offset 0, expected 1");
  }

  private static void scan(EventScanner scanner, byte[] bytes, int fragmentBytes)
      throws IOException {
    for (int from = 0; from < bytes.length; from += fragmentBytes) {
      scanner.scan(bytes, from, Math.min(bytes.length, from + fragmentBytes));
    }
  }

  private static String event(int partition, long offset, String value) {
    return "{\"topic\":\"t\",\"partition\":%d,\"offset\":%d,\"timestamp\":9,\"value\":\"%s\",\"headers\":{}}"
        .formatted(partition, offset, value);
  }
}
