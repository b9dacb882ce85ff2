package io.ottla.platform.codec;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The header of a small file that is replaced as a whole. Stateless.
 *
 * <pre>{@code
 * byte version | int CRC-32C of the body | body
 * }</pre>
 */
public final class ChecksumHeader {
  private static final int SIZE_BYTES = 1 + Integer.BYTES;

  private ChecksumHeader() {}

  /** Returns the content of a file with this body. */
  public static byte[] prepend(byte version, byte[] body) {
    ByteBuffer file = ByteBuffer.allocate(SIZE_BYTES + body.length);
    return file.put(version).putInt(checksum(ByteBuffer.wrap(body))).put(body).array();
  }

  /**
   * Returns the body of a file.
   *
   * @throws CorruptEntryException if the file is damaged or has another version
   */
  public static ByteBuffer verify(byte version, byte[] file) throws CorruptEntryException {
    ByteBuffer in = ByteBuffer.wrap(file);
    if (file.length < SIZE_BYTES || in.get() != version || in.getInt() != checksum(in)) {
      throw new CorruptEntryException("the file is corrupt");
    }
    return in;
  }

  private static int checksum(ByteBuffer body) {
    CRC32C crc = new CRC32C();
    crc.update(body.duplicate());
    return (int) crc.getValue();
  }
}
