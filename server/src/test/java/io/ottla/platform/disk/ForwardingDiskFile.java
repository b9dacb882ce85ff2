package io.ottla.platform.disk;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A {@link DiskFile} that forwards all calls to a delegate. Subclasses override the methods that
 * they intercept.
 */
public class ForwardingDiskFile implements DiskFile {
  private final DiskFile delegate;

  /** Wraps the given file. */
  protected ForwardingDiskFile(DiskFile delegate) {
    this.delegate = delegate;
  }

  @Override
  public int read(ByteBuffer target, long positionBytes) throws IOException {
    return delegate.read(target, positionBytes);
  }

  @Override
  public void write(ByteBuffer source, long positionBytes) throws IOException {
    delegate.write(source, positionBytes);
  }

  @Override
  public long sizeBytes() throws IOException {
    return delegate.sizeBytes();
  }

  @Override
  public void truncate(long sizeBytes) throws IOException {
    delegate.truncate(sizeBytes);
  }

  @Override
  public void force() throws IOException {
    delegate.force();
  }

  @Override
  public void close() throws IOException {
    delegate.close();
  }
}
