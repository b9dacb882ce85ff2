package io.ottla.service.produce;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.serving.append.Event;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.storage.record.Header;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the checksum that detects the reuse of a producer sequence for different events. */
class EventChecksumTest {
  private static final long NOW = 1_732_000_000_000L;

  @Test
  void checksumCoversKeyValueTimestampAndHeaders() {
    List<Event> distinctEvents =
        List.of(
            event("k", "v", NOW),
            event("l", "v", NOW),
            event("", "v", NOW),
            event(null, "v", NOW),
            event("k", "w", NOW),
            event("k", "", NOW),
            event("k", null, NOW),
            event("kv", "", NOW),
            event("k", "v", NOW + 1),
            event("k", "v", Event.NO_TIMESTAMP),
            event("k", "v", NOW, header("a", "1")),
            event("k", "v", NOW, header("b", "1")),
            event("k", "v", NOW, header("a", "2")),
            event("k", "v", NOW, header("a", "")),
            event("k", "v", NOW, header("a", null)),
            event("k", "v", NOW, header("a1", "")),
            event("k", "v", NOW, header("a", "1"), header("a", "2")),
            event("k", "v", NOW, header("a", "2"), header("a", "1")));
    EventChecksum checksum = new EventChecksum();

    List<Long> checksums = new ArrayList<>();
    for (Event event : distinctEvents) {
      checksums.add(checksum.advance(Mark.START, 0, event).checksum());
    }

    assertThat(checksums).doesNotHaveDuplicates();
  }

  @Test
  void checksumCoversLineNumberAndPrecedingEvents() {
    Event first = event("k", "v", NOW);
    Event second = event("k", "w", NOW);
    EventChecksum checksum = new EventChecksum();

    Mark afterFirst = checksum.advance(Mark.START, 0, first);
    Mark afterSecond = checksum.advance(Mark.START, 0, second);

    assertThat(List.of(afterFirst, checksum.advance(Mark.START, 1, first)))
        .extracting(Mark::checksum)
        .doesNotHaveDuplicates();
    assertThat(checksum.advance(afterFirst, 1, second))
        .isNotEqualTo(checksum.advance(afterSecond, 1, second));
    assertThat(checksum.advance(afterFirst, 1, second))
        .isNotEqualTo(checksum.advance(afterSecond, 1, first));
  }

  @Test
  void checksumIsIndependentOfBufferPosition() {
    byte[] bytes = "..kv..".getBytes(UTF_8);
    Event slicedEvent =
        new Event(2, ByteBuffer.wrap(bytes, 2, 1), ByteBuffer.wrap(bytes, 3, 1), List.of(), NOW);

    assertThat(new EventChecksum().advance(Mark.START, 0, slicedEvent))
        .isEqualTo(new EventChecksum().advance(Mark.START, 0, event("k", "v", NOW)));
  }

  private static Event event(String key, String value, long timestampMs, Header... headers) {
    return new Event(null, utf8(key), utf8(value), List.of(headers), timestampMs);
  }

  private static Header header(String name, String value) {
    return new Header(name, value == null ? null : value.getBytes(UTF_8));
  }

  private static ByteBuffer utf8(String text) {
    return text == null ? null : ByteBuffer.wrap(text.getBytes(UTF_8));
  }
}
