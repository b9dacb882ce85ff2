package io.ottla.http.wire.body;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.ottla.http.problem.Problem;
import io.ottla.platform.result.ServiceException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Random;
import java.util.zip.CRC32;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GzipDecoderTest {
  private static final byte[] TEXT =
      "some text, some text, and some more".repeat(20).getBytes(UTF_8);

  /** Returns a source that yields the bytes in chunks of random size. */
  static ByteSource randomChunks(byte[] bytes, Random random) {
    int[] position = new int[1];
    return (buffer, offset, length) -> {
      if (position[0] == bytes.length) {
        return -1;
      }
      int maxSize = Math.min(length, bytes.length - position[0]);
      int size = Math.min(maxSize, 1 + random.nextInt(random.nextBoolean() ? 3 : 5_000));
      System.arraycopy(bytes, position[0], buffer, offset, size);
      position[0] += size;
      return size;
    };
  }

  private static byte[] decode(byte[] encoded, long seed) {
    Random random = new Random(seed);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (GzipDecoder gunzip = new GzipDecoder(randomChunks(encoded, random))) {
      byte[] buffer = new byte[1 + random.nextInt(10_000)];
      int bytesRead = 0;
      while (bytesRead >= 0) {
        out.write(buffer, 0, bytesRead);
        bytesRead = gunzip.read(buffer, 0, buffer.length);
      }
    }
    return out.toByteArray();
  }

  private static byte[] gzip(byte[] bytes) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(out)) {
      gzip.write(bytes);
    }
    return out.toByteArray();
  }

  /** Builds a gzip member with the optional header fields that the flags select (RFC 1952). */
  private static byte[] member(int flags) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes(new byte[] {0x1f, (byte) 0x8b, 8, (byte) flags, 1, 2, 3, 4, 0, 3});
    if ((flags & 4) != 0) {
      out.writeBytes(new byte[] {3, 0, 0, 0x1f, 0});
    }
    if ((flags & 8) != 0) {
      out.writeBytes("name\0".getBytes(UTF_8));
    }
    if ((flags & 16) != 0) {
      out.writeBytes("a comment\0".getBytes(UTF_8));
    }
    if ((flags & 2) != 0) {
      out.writeBytes(new byte[] {9, 9});
    }
    Deflater deflater = new Deflater(9, true);
    deflater.setInput(TEXT);
    deflater.finish();
    byte[] buffer = new byte[1_000];
    out.write(buffer, 0, deflater.deflate(buffer));
    deflater.end();
    CRC32 crc = new CRC32();
    crc.update(TEXT);
    for (long number : new long[] {crc.getValue(), TEXT.length}) {
      for (int shift = 0; shift < 32; shift += 8) {
        out.write((int) (number >> shift));
      }
    }
    return out.toByteArray();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void decodesRegardlessOfChunkSizes(long seed) throws IOException {
    Random random = new Random(seed);
    ByteArrayOutputStream expected = new ByteArrayOutputStream();
    ByteArrayOutputStream encoded = new ByteArrayOutputStream();
    for (int member = random.nextInt(4); member >= 0; member--) {
      byte[] bytes = new byte[random.nextInt(200_000)];
      random.nextBytes(bytes);
      Arrays.fill(bytes, 0, bytes.length / 2, (byte) 'x');
      expected.writeBytes(bytes);
      encoded.writeBytes(gzip(bytes));
    }

    assertThat(decode(encoded.toByteArray(), seed)).isEqualTo(expected.toByteArray());
  }

  @Test
  void skipsAllOptionalHeaderFields() {
    for (int flags = 0; flags < 32; flags++) {
      assertThat(decode(member(flags), flags)).as("flags %d", flags).isEqualTo(TEXT);
    }
  }

  @Test
  void rejectsTruncatedOrCorruptInput() throws IOException {
    byte[] encoded = gzip(TEXT);
    for (int i = 1; i < encoded.length; i++) {
      byte[] truncated = Arrays.copyOf(encoded, i);
      assertThat(errorCode(truncated)).isEqualTo("body_incomplete");
    }
    for (int i : new int[] {0, 1, 2, encoded.length - 1, encoded.length - 8}) {
      byte[] corrupt = encoded.clone();
      corrupt[i] ^= 1;
      assertThat(errorCode(corrupt)).as("byte %d", i).isEqualTo("invalid_gzip");
    }
    assertThat(errorCode(Arrays.copyOf(encoded, encoded.length + 1))).isEqualTo("invalid_gzip");
    assertThat(errorCode(member(0x20))).isEqualTo("invalid_gzip");
  }

  /** The JDK's {@code GZIPInputStream} treats both cases as a normal end of stream. */
  @Test
  void rejectsTruncatedSecondMemberAndTrailingGarbage() throws IOException {
    byte[] first = gzip(TEXT);
    byte[] twoMembers = Arrays.copyOf(first, 2 * first.length);
    System.arraycopy(first, 0, twoMembers, first.length, first.length);

    assertThat(errorCode(Arrays.copyOf(twoMembers, first.length + 5))).isEqualTo("body_incomplete");

    twoMembers[first.length] = 'x';
    assertThat(errorCode(twoMembers)).isEqualTo("invalid_gzip");
  }

  private static String errorCode(byte[] encoded) {
    return Problem.nameOf(
        catchThrowableOfType(ServiceException.class, () -> decode(encoded, 1)).code());
  }
}
