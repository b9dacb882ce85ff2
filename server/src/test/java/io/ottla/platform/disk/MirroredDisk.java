package io.ottla.platform.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * Mirrors changes to the real disk onto a {@link SimulatedDisk}, so that code which reads files
 * directly can be tested against power failures. The real disk is never fsynced. Thread-safe.
 *
 * <p>Each change is applied to the real disk first, and returns once it has been applied to both.
 */
public final class MirroredDisk implements Disk {
  private final Disk real = new SystemDisk();
  private final SimulatedDisk model;

  public MirroredDisk(SimulatedDisk model) {
    this.model = model;
  }

  @Override
  public synchronized DiskFile open(Path path, OpenMode mode) throws IOException {
    DiskFile file = real.open(path, mode);
    try {
      return new MirroredFile(file, model.open(path, mode));
    } catch (IOException e) {
      file.close();
      throw e;
    }
  }

  @Override
  public synchronized void rename(Path from, Path to) throws IOException {
    real.rename(from, to);
    model.rename(from, to);
  }

  @Override
  public synchronized boolean tryHardLink(Path existing, Path link) throws IOException {
    real.link(existing, link);
    return model.tryHardLink(existing, link);
  }

  @Override
  public synchronized void delete(Path path) throws IOException {
    real.delete(path);
    model.delete(path);
  }

  @Override
  public synchronized void deleteTree(Path path) throws IOException {
    real.deleteTree(path);
    model.deleteTree(path);
  }

  @Override
  public synchronized void createDirectories(Path directory) throws IOException {
    real.createDirectories(directory);
    model.createDirectories(directory);
  }

  @Override
  public void forceDirectory(Path directory) throws IOException {
    model.forceDirectory(directory);
  }

  @Override
  public List<Path> list(Path directory) throws IOException {
    return real.list(directory);
  }

  @Override
  public boolean exists(Path path) throws IOException {
    return real.exists(path);
  }

  @Override
  public long sizeBytes(Path path) throws IOException {
    return real.sizeBytes(path);
  }

  @Override
  public byte[] readAll(Path path) throws IOException {
    return real.readAll(path);
  }

  private static final class MirroredFile extends ForwardingDiskFile {
    private final DiskFile model;

    MirroredFile(DiskFile real, DiskFile model) {
      super(real);
      this.model = model;
    }

    @Override
    public void write(ByteBuffer source, long positionBytes) throws IOException {
      ByteBuffer duplicate = source.duplicate();
      super.write(source, positionBytes);
      model.write(duplicate, positionBytes);
    }

    @Override
    public void truncate(long sizeBytes) throws IOException {
      super.truncate(sizeBytes);
      model.truncate(sizeBytes);
    }

    @Override
    public void force() throws IOException {
      model.force();
    }

    @Override
    public void close() throws IOException {
      super.close();
      model.close();
    }
  }
}
