package org.apache.ratis.util;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/**
 * The checksum of journal entries (CRC-32C, RFC 3720), computed with CPU instructions. Replaces the
 * Ratis class of this name, which gives the same results but is about 30 times slower. Not
 * thread-safe.
 */
public class PureJavaCrc32C implements Checksum {
  private final CRC32C crc = new CRC32C();

  @Override
  public long getValue() {
    return crc.getValue();
  }

  @Override
  public void reset() {
    crc.reset();
  }

  @Override
  public void update(byte[] bytes, int from, int length) {
    crc.update(bytes, from, length);
  }

  /** Adds the bytes from the buffer's position to its limit, and moves the position there. */
  @Override
  public void update(ByteBuffer bytes) {
    crc.update(bytes);
  }

  @Override
  public final void update(int oneByte) {
    crc.update(oneByte);
  }
}
