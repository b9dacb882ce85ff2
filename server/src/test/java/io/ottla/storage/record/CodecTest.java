package io.ottla.storage.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;
import net.jpountz.lz4.LZ4FrameOutputStream;
import org.junit.jupiter.api.Test;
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

  @Test
  void lz4ChecksTheContentChecksumOfAllBlocks() throws Exception {
    byte[] records = new byte[200_000];
    new Random(1).nextBytes(records);
    Arrays.fill(records, 70_000, records.length, (byte) 1);
    var frame = new ByteArrayOutputStream();
    frame.write(0); // The frame does not start where its array does.
    try (var lz4 =
        new LZ4FrameOutputStream(
            frame,
            LZ4FrameOutputStream.BLOCKSIZE.SIZE_64KB,
            LZ4FrameOutputStream.FLG.Bits.BLOCK_INDEPENDENCE,
            LZ4FrameOutputStream.FLG.Bits.CONTENT_CHECKSUM)) {
      lz4.write(records);
    }
    byte[] bytes = frame.toByteArray();
    ByteBuffer source = ByteBuffer.wrap(bytes).position(1);
    Codec codec = Codec.of(Compression.LZ4);

    assertThat(codec.decompress(source, 1 << 20)).isEqualTo(ByteBuffer.wrap(records));

    bytes[bytes.length - 1] ^= 1;
    assertThatThrownBy(() -> codec.decompress(source, 1 << 20))
        .hasMessageContaining("content checksum mismatch");
  }
}
