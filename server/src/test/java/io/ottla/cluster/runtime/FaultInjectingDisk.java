package io.ottla.cluster.runtime;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.platform.disk.ForwardingDiskFile;
import io.ottla.platform.disk.SystemDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;

/** Wraps the real file system and calls a fault hook before each {@link Operation}. Thread-safe. */
public class FaultInjectingDisk implements Disk {
  /** The kinds of operation that can be intercepted. */
  public enum Operation {
    OPEN,
    CREATE,
    READ,
    WRITE,
    FORCE,
    RENAME_OR_MKDIR,
    LIST
  }

  /**
   * A hook that may block or throw to delay or fail an operation. Can be called from any thread.
   */
  public interface Fault {
    void before(Operation operation, Path path) throws IOException;
  }

  private final Disk delegate = new SystemDisk();
  private volatile Function<Path, DiskSpace> space = _ -> DiskSpace.UNBOUNDED;
  private volatile Fault fault = (_, _) -> {};

  /** Sets the hook for all subsequent operations. */
  public void setFault(Fault newFault) {
    fault = newFault;
  }

  /** Sets the disk space that {@link #space} reports for each directory. Default: unbounded. */
  public void setSpace(Function<Path, DiskSpace> newSpace) {
    space = newSpace;
  }

  @Override
  public DiskSpace space(Path directory) {
    return space.apply(directory);
  }

  @Override
  public DiskFile open(Path path, OpenMode mode) throws IOException {
    fault.before(mode == OpenMode.CREATE ? Operation.CREATE : Operation.OPEN, path);
    return new FaultInjectingFile(delegate.open(path, mode), path);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    fault.before(Operation.RENAME_OR_MKDIR, to);
    delegate.rename(from, to);
  }

  @Override
  public boolean tryHardLink(Path existing, Path link) throws IOException {
    fault.before(Operation.CREATE, link);
    return delegate.tryHardLink(existing, link);
  }

  @Override
  public void delete(Path path) throws IOException {
    delegate.delete(path);
  }

  @Override
  public void deleteTree(Path path) throws IOException {
    delegate.deleteTree(path);
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    fault.before(Operation.RENAME_OR_MKDIR, directory);
    delegate.createDirectories(directory);
  }

  @Override
  public void forceDirectory(Path directory) throws IOException {
    fault.before(Operation.FORCE, directory);
    delegate.forceDirectory(directory);
  }

  @Override
  public List<Path> list(Path directory) throws IOException {
    fault.before(Operation.LIST, directory);
    return delegate.list(directory);
  }

  @Override
  public boolean exists(Path path) throws IOException {
    return delegate.exists(path);
  }

  @Override
  public long sizeBytes(Path path) throws IOException {
    return delegate.sizeBytes(path);
  }

  @Override
  public byte[] readAll(Path path) throws IOException {
    fault.before(Operation.READ, path);
    return delegate.readAll(path);
  }

  @Override
  public void writeDurably(Path path, List<ByteBuffer> parts, Path template) throws IOException {
    fault.before(Operation.WRITE, path);
    delegate.writeDurably(path, parts, template);
  }

  private final class FaultInjectingFile extends ForwardingDiskFile {
    private final Path path;

    FaultInjectingFile(DiskFile file, Path path) {
      super(file);
      this.path = path;
    }

    @Override
    public int read(ByteBuffer target, long positionBytes) throws IOException {
      fault.before(Operation.READ, path);
      return super.read(target, positionBytes);
    }

    @Override
    public void write(ByteBuffer source, long positionBytes) throws IOException {
      fault.before(Operation.WRITE, path);
      super.write(source, positionBytes);
    }

    @Override
    public void force() throws IOException {
      fault.before(Operation.FORCE, path);
      super.force();
    }
  }
}
