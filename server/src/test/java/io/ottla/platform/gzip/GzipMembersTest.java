package io.ottla.platform.gzip;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GzipMembersTest {
  private static final byte[] TEXT = "{\"order\":12345}".repeat(100).getBytes(UTF_8);

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 1000, 300_000})
  void eachImplementationReadsWhatTheOtherWrites(int length) throws IOException {
    byte[] source = new byte[length + 2];
    new Random(length).nextBytes(source);
    Arrays.fill(source, length / 2, length, (byte) 'a');
    byte[] content = Arrays.copyOfRange(source, 1, length + 1);
    var fast = new ByteArrayOutputStream();
    var reproducible = new ByteArrayOutputStream();
    reproducible.write(0); // The member does not start where its array does.

    GzipMembers.compress(source, 1, length, fast);
    GzipMembers.compressWithZlib(source, 1, length, reproducible);

    assertThat(inflate(fast.toByteArray())).isEqualTo(content);
    ByteBuffer member = ByteBuffer.wrap(reproducible.toByteArray()).position(1).slice();
    assertThat(GzipMembers.tryDecompress(member, length)).hasValue(content);
  }

  @Test
  void leavesEverythingButOneIntactMemberWithinTheLimitToZlib() {
    byte[] member = compress();
    ByteBuffer twoMembers = ByteBuffer.allocate(2 * member.length).put(member).put(member).flip();

    assertThat(GzipMembers.tryDecompress(twoMembers, 1 << 20)).isEmpty();
    assertThat(GzipMembers.tryDecompress(ByteBuffer.wrap(member), TEXT.length - 1)).isEmpty();
    for (int length = 0; length < member.length; length++) {
      assertThat(GzipMembers.tryDecompress(ByteBuffer.wrap(member, 0, length), 1 << 20)).isEmpty();
    }
    for (int i = member.length - 8; i < member.length; i++) {
      byte[] damaged = member.clone();
      damaged[i] ^= 1;
      assertThat(GzipMembers.tryDecompress(ByteBuffer.wrap(damaged), 1 << 20)).isEmpty();
    }
  }

  @Tag("merge")
  @Test
  void worksWithoutATemporaryDirectory(@TempDir Path directory) throws Exception {
    Process process =
        new ProcessBuilder(
                ProcessHandle.current().info().command().orElseThrow(),
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + directory.resolve("missing"),
                "-cp",
                System.getProperty("java.class.path"),
                RoundTrip.class.getName())
            .redirectErrorStream(true)
            .start();

    assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
        .contains("equal=true libdeflate=false");
  }

  static final class RoundTrip {
    static void main() throws IOException {
      byte[] member = compress();
      boolean isFast = GzipMembers.tryDecompress(ByteBuffer.wrap(member), 1 << 20).isPresent();
      IO.println("equal=" + Arrays.equals(inflate(member), TEXT) + " libdeflate=" + isFast);
    }
  }

  private static byte[] compress() {
    var member = new ByteArrayOutputStream();
    GzipMembers.compress(TEXT, 0, TEXT.length, member);
    return member.toByteArray();
  }

  private static byte[] inflate(byte[] member) throws IOException {
    return new GZIPInputStream(new ByteArrayInputStream(member)).readAllBytes();
  }
}
