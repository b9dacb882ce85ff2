package io.ottla.replication;

import io.ottla.platform.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;

/**
 * A file channel that mirrors writes and truncations to a file on a simulated disk. Only the
 * simulated file is fsynced. Supports a single writer.
 */
final class MirroredChannel extends FileChannel {
  private final FileChannel delegate;
  private final DiskFile simulatedFile;

  MirroredChannel(FileChannel delegate, DiskFile simulatedFile) {
    this.delegate = delegate;
    this.simulatedFile = simulatedFile;
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    return delegate.read(target);
  }

  @Override
  public long read(ByteBuffer[] targets, int offset, int length) throws IOException {
    return delegate.read(targets, offset, length);
  }

  @Override
  public int write(ByteBuffer source) throws IOException {
    long position = delegate.position();
    ByteBuffer duplicate = source.duplicate();
    int bytesWritten = delegate.write(source);
    simulatedFile.write(duplicate.limit(duplicate.position() + bytesWritten), position);
    return bytesWritten;
  }

  @Override
  public long write(ByteBuffer[] sources, int offset, int length) throws IOException {
    long bytesWritten = 0;
    for (int i = offset; i < offset + length; i++) {
      bytesWritten += write(sources[i]);
    }
    return bytesWritten;
  }

  @Override
  public long position() throws IOException {
    return delegate.position();
  }

  @Override
  public FileChannel position(long newPosition) throws IOException {
    delegate.position(newPosition);
    return this;
  }

  @Override
  public long size() throws IOException {
    return delegate.size();
  }

  @Override
  public FileChannel truncate(long size) throws IOException {
    boolean shrinks = size < delegate.size();
    delegate.truncate(size);
    if (shrinks) {
      simulatedFile.truncate(size);
    }
    return this;
  }

  @Override
  public void force(boolean metaData) throws IOException {
    simulatedFile.force();
  }

  @Override
  public int read(ByteBuffer target, long position) throws IOException {
    return delegate.read(target, position);
  }

  @Override
  public int write(ByteBuffer source, long position) throws IOException {
    ByteBuffer duplicate = source.duplicate();
    int bytesWritten = delegate.write(source, position);
    simulatedFile.write(duplicate.limit(duplicate.position() + bytesWritten), position);
    return bytesWritten;
  }

  @Override
  public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
    return delegate.transferTo(position, count, target);
  }

  @Override
  public long transferFrom(ReadableByteChannel source, long position, long count) {
    throw new UnsupportedOperationException("transferFrom is not mirrored");
  }

  @Override
  public MappedByteBuffer map(MapMode mode, long position, long size) {
    throw new UnsupportedOperationException("memory-mapped I/O is not mirrored");
  }

  @Override
  public FileLock lock(long position, long size, boolean shared) throws IOException {
    return delegate.lock(position, size, shared);
  }

  @Override
  public FileLock tryLock(long position, long size, boolean shared) throws IOException {
    return delegate.tryLock(position, size, shared);
  }

  @Override
  protected void implCloseChannel() throws IOException {
    delegate.close();
    simulatedFile.close();
  }
}
