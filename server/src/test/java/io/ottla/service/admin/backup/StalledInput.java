package io.ottla.service.admin.backup;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.CountDownLatch;

/** An input whose last bytes come only when they are let go. */
final class StalledInput extends InputStream {
  private final ByteArrayInputStream in;
  private final int lastBytes;
  private final CountDownLatch reached;
  private final CountDownLatch goOn;

  StalledInput(byte[] bytes, int stallAt, CountDownLatch reached, CountDownLatch goOn) {
    this.in = new ByteArrayInputStream(bytes);
    this.lastBytes = bytes.length - stallAt;
    this.reached = reached;
    this.goOn = goOn;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] into, int from, int length) throws IOException {
    if (in.available() <= lastBytes) {
      reached.countDown();
      try {
        goOn.await();
      } catch (InterruptedException e) {
        throw new IOException(e);
      }
      throw new IOException("the client is gone");
    }
    return in.read(into, from, Math.min(length, in.available() - lastBytes));
  }
}
