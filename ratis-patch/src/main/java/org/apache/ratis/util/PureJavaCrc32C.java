package org.apache.ratis.util;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/**
 * The checksum of journal entries (CRC-32C, RFC 3720), computed by instructions of the processor.
 * It has the name and the results of the class that Ratis brings, which computes in Java and is
 * about 30 times slower. One owner.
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
