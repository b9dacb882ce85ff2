package io.ottla.service.admin.backup;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.CountDownLatch;

/**
 * An input stream that blocks at a given position until it is released, and then fails as if the
 * client had disconnected.
 */
final class StalledInput extends InputStream {
  private final ByteArrayInputStream in;
  private final int withheldBytes;
  private final CountDownLatch stallReached;
  private final CountDownLatch resume;

  StalledInput(
      byte[] bytes, int stallPosition, CountDownLatch stallReached, CountDownLatch resume) {
    this.in = new ByteArrayInputStream(bytes);
    this.withheldBytes = bytes.length - stallPosition;
    this.stallReached = stallReached;
    this.resume = resume;
  }

  @Override
  public int read() throws IOException {
    byte[] buffer = new byte[1];
    return read(buffer, 0, 1) < 0 ? -1 : buffer[0] & 0xff;
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    if (in.available() <= withheldBytes) {
      stallReached.countDown();
      try {
        resume.await();
      } catch (InterruptedException e) {
        throw new IOException(e);
      }
      throw new IOException("client disconnected");
    }
    return in.read(buffer, offset, Math.min(length, in.available() - withheldBytes));
  }
}
