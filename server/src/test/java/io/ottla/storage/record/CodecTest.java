package io.ottla.storage.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class CodecTest {
  /** Readers retain thousands of small batches, so oversized buffers would waste memory. */
  @ParameterizedTest
  @EnumSource(Compression.class)
  void decompressingSmallBatchDoesNotOverallocate(Compression compression) throws Exception {
    byte[] records = "{\"mag\": 4.5, \"place\": \"Hawaii\"}\n".repeat(20).getBytes(UTF_8);
    GrowableBuffer compressed = new GrowableBuffer(0, Integer.MAX_VALUE);
    Codec.of(compression).compress(records, 0, records.length, compressed);
    byte[] stored = new byte[compressed.length()];
    compressed.view().get(stored);

    ByteBuffer decompressed = Codec.of(compression).decompress(ByteBuffer.wrap(stored), 1 << 20);

    assertThat(decompressed).isEqualTo(ByteBuffer.wrap(records));
    assertThat(decompressed.array().length).isLessThanOrEqualTo(2 * records.length);
  }
}
