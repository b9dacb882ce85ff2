package io.ottla.service.admin.backup;

import java.io.IOException;
import java.io.OutputStream;

/** An output that runs something once, when so many bytes were written. */
final class HookedOutput extends OutputStream {
  private final OutputStream out;
  private final long at;
  private Runnable hook;
  private long written;

  HookedOutput(OutputStream out, long at, Runnable hook) {
    this.out = out;
    this.at = at;
    this.hook = hook;
  }

  @Override
  public void write(int oneByte) throws IOException {
    write(new byte[] {(byte) oneByte}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int from, int count) throws IOException {
    out.write(bytes, from, count);
    written += count;
    if (written >= at && hook != null) {
      Runnable due = hook;
      hook = null;
      due.run();
    }
  }
}
