package io.ottla.storage.log;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.ForwardingDiskFile;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;

/**
 * A disk whose reads of open files are counted. Something may be done behind each of them, in the
 * reader's thread. Thread-safe.
 */
public final class WatchedDisk {
  private final AtomicLong readBytes = new AtomicLong();
  private final Disk disk;
  private volatile AfterRead afterRead = (_, _) -> {};

  /** What is done behind a read. */
  @FunctionalInterface
  public interface AfterRead {
    /**
     * Called before the reader gets its bytes, which may be changed.
     *
     * @param bytes from their start to their position
     */
    void run(ByteBuffer bytes, long positionBytes) throws IOException;
  }

  public WatchedDisk(Disk real) {
    disk =
        wrapped(real, result -> result instanceof DiskFile file ? new WatchedFile(file) : result);
  }

  public Disk disk() {
    return disk;
  }

  public void afterRead(AfterRead task) {
    afterRead = task;
  }

  /** Bytes that were read of open files since this was asked last. */
  public long takeReadBytes() {
    return readBytes.getAndSet(0);
  }

  /** That disk, but for the results of its methods. */
  private static Disk wrapped(Disk real, UnaryOperator<Object> results) {
    return (Disk)
        Proxy.newProxyInstance(
            Disk.class.getClassLoader(),
            new Class<?>[] {Disk.class},
            (_, method, arguments) -> {
              try {
                return results.apply(method.invoke(real, arguments));
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  private final class WatchedFile extends ForwardingDiskFile {
    WatchedFile(DiskFile real) {
      super(real);
    }

    @Override
    public int read(ByteBuffer target, long positionBytes) throws IOException {
      int count = super.read(target, positionBytes);
      readBytes.addAndGet(count);
      afterRead.run(target, positionBytes);
      return count;
    }
  }
}
