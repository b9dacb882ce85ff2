package io.ottla.storage.bucket;

import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;

/** A stream that only needs to implement reads into arrays. Not thread-safe. */
abstract class BulkInputStream extends InputStream {
  /** Reads from 1 to {@code length} bytes and returns their number, or returns -1 at the end. */
  abstract int readSome(byte[] target, int offset, int length) throws IOException;

  @Override
  public final int read(byte[] target, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, target.length);
    return length == 0 ? 0 : readSome(target, offset, length);
  }

  @Override
  public final int read() throws IOException {
    byte[] single = new byte[1];
    return readSome(single, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(single[0]);
  }
}
