package io.ottla.ratis;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.security.CodeSource;
import java.util.zip.Checksum;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.PureJavaCrc32C;
import org.junit.jupiter.api.Test;

class ChecksumTest {
  /** The check value of CRC-32C: the checksum of the digits 1 to 9. */
  private static final long CHECK = 0xE3069283L;

  private static final byte[] DIGITS = "123456789".getBytes(US_ASCII);

  private final Checksum checksum = new PureJavaCrc32C();

  @Test
  void matchesTheCrc32cCheckValue() {
    checksum.update(DIGITS, 0, DIGITS.length);

    assertThat(checksum.getValue()).isEqualTo(CHECK);
  }

  @Test
  void allUpdateMethodsAgree() {
    for (ByteBuffer buffer :
        new ByteBuffer[] {ByteBuffer.allocate(9), ByteBuffer.allocateDirect(9)}) {
      checksum.reset();
      checksum.update(buffer.put(DIGITS).flip());
      assertThat(checksum.getValue()).isEqualTo(CHECK);
    }
    checksum.reset();
    for (byte digit : DIGITS) {
      checksum.update(digit);
    }
    assertThat(checksum.getValue()).isEqualTo(CHECK);
  }

  @Test
  void replacementIsPackagedWithTheRatisClasses() {
    assertThat(codeSource(PureJavaCrc32C.class)).isEqualTo(codeSource(LifeCycle.class));
  }

  private static CodeSource codeSource(Class<?> type) {
    return type.getProtectionDomain().getCodeSource();
  }
}
