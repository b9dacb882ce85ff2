package io.ottla.http.wire.body;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdOutputStreamNoFinalizer;
import io.ottla.http.problem.ProblemException;
import io.ottla.platform.memory.MemoryPool;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Random;
import java.util.zip.Deflater;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Deflate and zstd; {@link GunzipTest} has gzip. */
class BodyDecoderTest {
  private static final byte[] TEXT =
      "some text, some text, and some more".repeat(20).getBytes(UTF_8);

  private final MemoryPool memory = new MemoryPool(32 << 20);

  /** What clients send as deflate and as zstd. */
  enum Format {
    ZLIB,
    BARE_DEFLATE,
    ZSTD;

    byte[] encode(byte[] plain) throws IOException {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      if (this == ZSTD) {
        // Written as a stream, so that the frame does not say how long it is.
        try (var zstd = new ZstdOutputStreamNoFinalizer(out, 3)) {
          zstd.write(plain);
        }
        return out.toByteArray();
      }
      Deflater deflater = new Deflater(6, this == BARE_DEFLATE);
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
    return format == Format.ZSTD ? new Unzstd(encoded, memory) : new Inflate(encoded);
  }

  private byte[] decoded(Format format, byte[] encoded, Random random) throws ProblemException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (BodyDecoder decoder = decoder(format, GunzipTest.inPieces(encoded, random))) {
      byte[] buffer = new byte[1 + random.nextInt(10_000)];
      int read = 0;
      while (read >= 0) {
        out.write(buffer, 0, read);
        read = decoder.read(buffer, 0, buffer.length);
      }
    }
    return out.toByteArray();
  }

  private String problem(Format format, byte[] encoded) {
    return catchThrowableOfType(
            ProblemException.class, () -> decoded(format, encoded, new Random(1)))
        .problem()
        .code();
  }

  @ParameterizedTest
  @EnumSource
  void decodesWhateverTheSizesOfThePieces(Format format) throws IOException, ProblemException {
    for (long seed = 1; seed <= 8; seed++) {
      Random random = new Random(seed);
      byte[] plain = new byte[random.nextInt(seed == 8 ? 3_000_000 : 200_000)];
      random.nextBytes(plain);
      Arrays.fill(plain, 0, plain.length / 2, (byte) 'x');

      assertThat(decoded(format, format.encode(plain), random))
          .as("seed %d", seed)
          .isEqualTo(plain);
    }
    assertThat(memory.reservedBytes()).isZero();
  }

  @ParameterizedTest
  @EnumSource
  void anEmptyBodyIsEmpty(Format format) throws ProblemException {
    assertThat(decoded(format, new byte[0], new Random(1))).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void refusesWhatIsCutOrFollowedByMore(Format format) throws IOException {
    byte[] encoded = format.encode(TEXT);
    String invalid = format == Format.ZSTD ? "invalid_zstd" : "invalid_deflate";

    for (int size = 1; size < encoded.length; size++) {
      assertThat(problem(format, Arrays.copyOf(encoded, size))).isEqualTo("body_incomplete");
    }
    byte[] longer = Arrays.copyOf(encoded, encoded.length + 4);
    longer[encoded.length] = 7;
    assertThat(problem(format, longer)).isEqualTo(invalid);
    assertThat(problem(format, "plain text as it is".getBytes(UTF_8))).isEqualTo(invalid);
  }

  @Test
  void severalZstdFramesAreOneBody() throws ProblemException {
    byte[] frame = Zstd.compress(TEXT);
    byte[] twice = Arrays.copyOf(frame, 2 * frame.length);
    System.arraycopy(frame, 0, twice, frame.length, frame.length);

    assertThat(decoded(Format.ZSTD, twice, new Random(1))).hasSize(2 * TEXT.length);
  }

  @Test
  void refusesAZstdWindowThatIsTooLarge() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (var zstd = new ZstdOutputStreamNoFinalizer(out, 3)) {
      zstd.setLong(24);
      zstd.write(TEXT);
    }

    assertThat(problem(Format.ZSTD, out.toByteArray())).isEqualTo("invalid_zstd");
  }

  @Test
  void aZstdWindowIsTakenFromTheMemoryForBodies() {
    byte[] encoded = Zstd.compress(new byte[12 << 20]);
    MemoryPool little = new MemoryPool(1 << 20);

    ProblemException refused =
        catchThrowableOfType(
            ProblemException.class,
            () -> {
              try (Unzstd decoder =
                  new Unzstd(GunzipTest.inPieces(encoded, new Random(1)), little)) {
                byte[] buffer = new byte[64 * 1024];
                while (decoder.read(buffer, 0, buffer.length) >= 0) {
                  assertThat(little.reservedBytes()).isPositive();
                }
              }
            });

    assertThat(refused.problem().code()).isEqualTo("overloaded");
    assertThat(little.reservedBytes()).isZero();
  }

  @ParameterizedTest
  @EnumSource(names = {"ZLIB", "ZSTD"})
  void refusesWhatIsBlownUp(Format format) throws IOException {
    byte[] bomb = format.encode(new byte[90 << 20]);

    assertThat(problem(format, bomb)).isEqualTo("body_too_large");
  }
}
