package io.ottla.storage.bucket;

import java.io.IOException;
import java.io.InputStream;
import java.util.function.UnaryOperator;

/**
 * A stream of known length that fails if its source ends early, so that a truncated transfer cannot
 * be mistaken for the end of the data. Not thread-safe.
 */
class FixedLengthStream extends BulkInputStream {
  private final InputStream source;
  private final UnaryOperator<IOException> errorMapper;
  private long remainingBytes;

  FixedLengthStream(InputStream source, long lengthBytes, UnaryOperator<IOException> errorMapper) {
    this.source = source;
    this.remainingBytes = lengthBytes;
    this.errorMapper = errorMapper;
  }

  final boolean isComplete() {
    return remainingBytes == 0;
  }

  @Override
  int readSome(byte[] target, int offset, int length) throws IOException {
    if (isComplete()) {
      return -1;
    }
    int count;
    try {
      count = source.read(target, offset, (int) Math.min(length, remainingBytes));
    } catch (IOException e) {
      throw errorMapper.apply(e);
    }
    if (count < 0) {
      throw errorMapper.apply(new IOException("the data ended " + remainingBytes + " bytes early"));
    }
    remainingBytes -= count;
    return count;
  }

  @Override
  public void close() throws IOException {
    source.close();
  }
}
