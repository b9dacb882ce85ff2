package io.ottla.storage.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class CodecTest {
  /** Readers keep thousands of small batches. */
  @ParameterizedTest
  @EnumSource(Compression.class)
  void whoKeepsTheRecordsOfASmallBatchKeepsLittleMore(Compression compression) throws Exception {
    byte[] records = "{\"mag\": 4.5, \"place\": \"Hawaii\"}\n".repeat(20).getBytes(UTF_8);
    GrowingBytes compressed = new GrowingBytes(0, Integer.MAX_VALUE);
    Codec.of(compression).compress(records, 0, records.length, compressed);
    byte[] stored = new byte[compressed.length()];
    compressed.view().get(stored);

    ByteBuffer plain = Codec.of(compression).decompress(ByteBuffer.wrap(stored), 1 << 20);

    assertThat(plain).isEqualTo(ByteBuffer.wrap(records));
    assertThat(plain.array().length).isLessThanOrEqualTo(2 * records.length);
  }
}
