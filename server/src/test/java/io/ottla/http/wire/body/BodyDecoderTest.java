package io.ottla.http.wire.body;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdOutputStreamNoFinalizer;
import io.ottla.http.problem.Problem;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.result.ServiceException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Random;
import java.util.zip.Deflater;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests deflate and zstd decoding. {@link GzipDecoderTest} covers gzip. */
class BodyDecoderTest {
  private static final byte[] TEXT =
      "some text, some text, and some more".repeat(20).getBytes(UTF_8);

  private final MemoryPool memory = new MemoryPool(32 << 20);

  /** The formats that clients send under the content encodings {@code deflate} and {@code zstd}. */
  enum Format {
    ZLIB,
    RAW_DEFLATE,
    ZSTD;

    byte[] encode(byte[] plain) throws IOException {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      if (this == ZSTD) {
        // Use the streaming API, so that the frame header has no content size.
        try (var zstd = new ZstdOutputStreamNoFinalizer(out, 3)) {
          zstd.write(plain);
        }
        return out.toByteArray();
      }
      Deflater deflater = new Deflater(6, this == RAW_DEFLATE);
      deflater.setInput(plain);
      deflater.finish();
      byte[] buffer = new byte[8_192];
      while (!deflater.finished()) {
        out.write(buffer, 0, deflater.deflate(buffer));
      }
      deflater.end();
      return out.toByteArray();
    }
  }

  private BodyDecoder decoder(Format format, ByteSource encoded) {
    return format == Format.ZSTD ? new ZstdDecoder(encoded, memory) : new DeflateDecoder(encoded);
  }

  private byte[] decode(Format format, byte[] encoded, Random random) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (BodyDecoder decoder = decoder(format, GzipDecoderTest.randomChunks(encoded, random))) {
      byte[] buffer = new byte[1 + random.nextInt(10_000)];
      int bytesRead = 0;
      while (bytesRead >= 0) {
        out.write(buffer, 0, bytesRead);
        bytesRead = decoder.read(buffer, 0, buffer.length);
      }
    }
    return out.toByteArray();
  }

  private String errorCode(Format format, byte[] encoded) {
    return Problem.nameOf(
        catchThrowableOfType(ServiceException.class, () -> decode(format, encoded, new Random(1)))
            .code());
  }

  @ParameterizedTest
  @EnumSource
  void decodesRegardlessOfChunkSizes(Format format) throws IOException {
    for (long seed = 1; seed <= 8; seed++) {
      Random random = new Random(seed);
      byte[] plain = new byte[random.nextInt(seed == 8 ? 3_000_000 : 200_000)];
      random.nextBytes(plain);
      Arrays.fill(plain, 0, plain.length / 2, (byte) 'x');

      assertThat(decode(format, format.encode(plain), random)).as("seed %d", seed).isEqualTo(plain);
    }
    assertThat(memory.reservedBytes()).isZero();
  }

  @ParameterizedTest
  @EnumSource
  void emptyBodyDecodesToNoBytes(Format format) {
    assertThat(decode(format, new byte[0], new Random(1))).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void rejectsTruncatedInputAndTrailingBytes(Format format) throws IOException {
    byte[] encoded = format.encode(TEXT);
    String invalidCode = format == Format.ZSTD ? "invalid_zstd" : "invalid_deflate";

    for (int size = 1; size < encoded.length; size++) {
      assertThat(errorCode(format, Arrays.copyOf(encoded, size))).isEqualTo("body_incomplete");
    }
    byte[] withTrailingBytes = Arrays.copyOf(encoded, encoded.length + 4);
    withTrailingBytes[encoded.length] = 7;
    assertThat(errorCode(format, withTrailingBytes)).isEqualTo(invalidCode);
    assertThat(errorCode(format, "plain text as it is".getBytes(UTF_8))).isEqualTo(invalidCode);
  }

  @Test
  void decodesConcatenatedZstdFrames() {
    byte[] frame = Zstd.compress(TEXT);
    byte[] twoFrames = Arrays.copyOf(frame, 2 * frame.length);
    System.arraycopy(frame, 0, twoFrames, frame.length, frame.length);

    assertThat(decode(Format.ZSTD, twoFrames, new Random(1))).hasSize(2 * TEXT.length);
  }

  @Test
  void rejectsOversizedZstdWindow() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (var zstd = new ZstdOutputStreamNoFinalizer(out, 3)) {
      zstd.setLong(24);
      zstd.write(TEXT);
    }

    assertThat(errorCode(Format.ZSTD, out.toByteArray())).isEqualTo("invalid_zstd");
  }

  @Test
  void reservesZstdWindowFromBodyMemoryPool() {
    byte[] encoded = Zstd.compress(new byte[12 << 20]);
    MemoryPool smallPool = new MemoryPool(1 << 20);

    ServiceException exception =
        catchThrowableOfType(
            ServiceException.class,
            () -> {
              try (ZstdDecoder decoder =
                  new ZstdDecoder(
                      GzipDecoderTest.randomChunks(encoded, new Random(1)), smallPool)) {
                byte[] buffer = new byte[64 * 1024];
                while (decoder.read(buffer, 0, buffer.length) >= 0) {
                  assertThat(smallPool.reservedBytes()).isPositive();
                }
              }
            });

    assertThat(Problem.of(exception.error()).code()).isEqualTo("overloaded");
    assertThat(smallPool.reservedBytes()).isZero();
  }

  @ParameterizedTest
  @EnumSource(names = {"ZLIB", "ZSTD"})
  @Tag("merge")
  void rejectsDecompressionBomb(Format format) throws IOException {
    byte[] bomb = format.encode(new byte[90 << 20]);

    assertThat(errorCode(format, bomb)).isEqualTo("body_too_large");
  }
}
