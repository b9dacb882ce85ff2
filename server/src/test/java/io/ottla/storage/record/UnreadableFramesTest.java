package io.ottla.storage.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.luben.zstd.ZstdOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Random;
import net.jpountz.xxhash.XXHashFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the frames at which kcat or Kafka's Java consumer was seen to stop, each beside the nearest
 * one that they read. The short ones contain the text "a".
 */
class UnreadableFramesTest {
  private static final String DEFLATED = "0000000000ff4b040043beb7e801000000";
  private static final String LZ4_BLOCK = "0100008061";
  private static final String LZ4_END = "00000000";

  @ParameterizedTest
  @CsvSource({
    "1f8b0820" + DEFLATED + ", reserved flag",
    "1f8b0800" + DEFLATED + "1f8b0800" + DEFLATED + ", more than one member"
  })
  void gzip(String frame, String reason) throws Exception {
    assertReadable(Compression.GZIP, "1f8b0800" + DEFLATED);
    assertRejected(Compression.GZIP, frame, reason);
  }

  @ParameterizedTest
  @CsvSource({
    "6240, " + LZ4_BLOCK + LZ4_END + ", reserved bit",
    "6041, " + LZ4_BLOCK + LZ4_END + ", reserved bit",
    "60c0, " + LZ4_BLOCK + LZ4_END + ", reserved bit",
    "68400200000000000000, " + LZ4_BLOCK + LZ4_END + ", content size",
    "68400100000000000000, " + LZ4_BLOCK + LZ4_BLOCK + LZ4_END + ", content size",
    "6040, 00000080" + LZ4_BLOCK + LZ4_END + ", block size",
    "6040, " + LZ4_BLOCK + LZ4_END + "00, after the end"
  })
  void lz4(String descriptor, String blocks, String reason) throws Exception {
    assertReadable(Compression.LZ4, lz4Header("68400100000000000000") + LZ4_BLOCK + LZ4_END);
    assertRejected(Compression.LZ4, lz4Header(descriptor) + blocks, reason);
  }

  @ParameterizedTest
  @CsvSource({
    "28b52ffd008909000061",
    "502a4d180000000028b52ffd0000010000" + "28b52ffd00a009000061"
  })
  void zstd(String frames) throws Exception {
    assertReadable(Compression.ZSTD, "28b52ffd008809000061");
    assertRejected(Compression.ZSTD, frames, "window");
  }

  @Test
  void zstdMatchFromBeyondTheWindow() throws Exception {
    byte[] content = new byte[900_000];
    new Random(1).nextBytes(content);
    System.arraycopy(content, 0, content, 800_000, 100_000);
    Codec codec = Codec.of(Compression.ZSTD);

    assertThat(codec.decompress(zstdFrame(content, 17, 17), content.length))
        .isEqualTo(ByteBuffer.wrap(content));
    assertThatThrownBy(() -> codec.decompress(zstdFrame(content, 20, 17), content.length))
        .isInstanceOf(CorruptBatchException.class);
  }

  /** The windows are given as binary logarithms of their sizes. */
  private static ByteBuffer zstdFrame(byte[] content, int usedWindow, int declaredWindow)
      throws IOException {
    var frame = new ByteArrayOutputStream();
    try (var zstd = new ZstdOutputStream(frame).setLong(usedWindow)) {
      zstd.write(content);
    }
    return ByteBuffer.wrap(frame.toByteArray()).put(5, (byte) ((declaredWindow - 10) << 3));
  }

  private static String lz4Header(String descriptor) {
    byte[] bytes = HexFormat.of().parseHex(descriptor);
    int hash = XXHashFactory.safeInstance().hash32().hash(bytes, 0, bytes.length, 0);
    return "04224d18" + descriptor + HexFormat.of().toHexDigits((byte) (hash >>> 8));
  }

  private static void assertReadable(Compression compression, String hex) throws Exception {
    assertThat(decompress(compression, hex)).isEqualTo(UTF_8.encode("a"));
  }

  private static void assertRejected(Compression compression, String hex, String reason) {
    assertThatThrownBy(() -> decompress(compression, hex))
        .isInstanceOf(CorruptBatchException.class)
        .hasMessageContaining(reason);
  }

  private static ByteBuffer decompress(Compression compression, String hex) throws Exception {
    return Codec.of(compression).decompress(ByteBuffer.wrap(HexFormat.of().parseHex(hex)), 1024);
  }
}
