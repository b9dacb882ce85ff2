package io.ottla.cluster.backup.archive;

import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.util.HexFormat;

/**
 * Compares a stream with the size and hash of an object. A mismatch fails the read that would
 * return the last byte, so a reader that stops there notices it too. Not thread-safe.
 */
final class VerifyingInputStream extends InputStream {
  private final InputStream in;
  private final ObjectRef expected;
  private final MessageDigest digest = ObjectRef.newDigest();
  private long remainingBytes;

  VerifyingInputStream(InputStream in, ObjectRef expected) {
    this.in = in;
    this.expected = expected;
    this.remainingBytes = expected.sizeBytes();
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    int count = in.read(target, offset, length);
    if (count < 0 ? remainingBytes > 0 : count > remainingBytes) {
      throw new DamagedArchiveException(
          expected.key(), "does not have the expected " + expected.sizeBytes() + " bytes");
    }
    if (count > 0) {
      digest.update(target, offset, count);
      remainingBytes -= count;
      if (remainingBytes == 0
          && !HexFormat.of().formatHex(digest.digest()).equals(expected.sha256())) {
        throw new DamagedArchiveException(expected.key(), "does not match its checksum");
      }
    }
    return count;
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
