package io.ottla.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.client.Header;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class BinaryEventsTest {
  /** One run of one event, written from the description in the HTTP reference. */
  private static final byte[] EVENTS =
      HexFormat.of()
          .parseHex(
              """
              00000001  00000001 74  00000002  00000001
              0000000000000007  0000000000000009  00000001 75  ffffffff
              ffffffff  ffffffff  00000005  00000002 7b7d
              ffffffff  00000001  00000001 68  00000000
              """
                  .replaceAll("\\s", ""));

  @Test
  void readsTheDocumentedLayout() {
    var expected =
        ConsumerRecord.builder("t", 2, 7)
            .timestamp(9)
            .uid("u")
            .schemaId(5)
            .value(new byte[] {'{', '}'})
            .headers(List.of(Header.of("h", "")));

    assertThat(BinaryEvents.read(ByteBuffer.wrap(EVENTS))).containsExactly(expected.build());
  }

  @Test
  void everyTruncationIsABadResponse() {
    for (int length = 0; length < EVENTS.length; length++) {
      ByteBuffer truncated = ByteBuffer.wrap(EVENTS, 0, length);

      assertThatThrownBy(() -> BinaryEvents.read(truncated))
          .hasFieldOrPropertyWithValue("code", "bad_response");
    }
  }
}
