package io.ottla.service.admin.backup;

import java.io.IOException;
import java.io.OutputStream;

/** An output stream that runs a hook once, as soon as a given number of bytes has been written. */
final class HookedOutput extends OutputStream {
  private final OutputStream out;
  private final long thresholdBytes;
  private Runnable hook;
  private long bytesWritten;

  HookedOutput(OutputStream out, long thresholdBytes, Runnable hook) {
    this.out = out;
    this.thresholdBytes = thresholdBytes;
    this.hook = hook;
  }

  @Override
  public void write(int oneByte) throws IOException {
    write(new byte[] {(byte) oneByte}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    out.write(bytes, offset, length);
    bytesWritten += length;
    if (bytesWritten >= thresholdBytes && hook != null) {
      Runnable pendingHook = hook;
      hook = null;
      pendingHook.run();
    }
  }
}
