package io.ottla.state.queue;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.StreamCorruptedException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** A checkpoint may come from a forged backup, so its lengths are checked before an allocation. */
class ForgedLengthsTest {
  @Test
  void dueIndexRejectsAHugeChunk() {
    byte[] bytes =
        ByteBuffer.allocate(24).putLong(0).putInt(1).putLong(0).putInt(Integer.MAX_VALUE).array();

    assertThatThrownBy(() -> DueIndex.readFrom(ByteBuffer.wrap(bytes)))
        .isInstanceOf(StreamCorruptedException.class);
  }

  @Test
  void rangeSetRejectsAHugePage() {
    byte[] bytes = ByteBuffer.allocate(8).putInt(1).putInt(Integer.MAX_VALUE).array();

    assertThatThrownBy(() -> new PackedRangeSet().readFrom(ByteBuffer.wrap(bytes)))
        .isInstanceOf(StreamCorruptedException.class);
  }

  @Test
  void rangeSetRejectsAPageWithTooManyRanges() {
    byte[] bytes = ByteBuffer.allocate(1_008).putInt(1).putInt(1_000).array();

    assertThatThrownBy(() -> new PackedRangeSet().readFrom(ByteBuffer.wrap(bytes)))
        .hasMessageContaining("too many ranges");
  }
}
