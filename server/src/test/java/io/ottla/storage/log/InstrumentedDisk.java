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
 * Wraps a disk to count the bytes read from open files, and to run a hook on the reading thread
 * after each read. Thread-safe.
 */
public final class InstrumentedDisk {
  private final AtomicLong bytesRead = new AtomicLong();
  private final Disk disk;
  private volatile ReadHook readHook = (_, _) -> {};

  /** A callback that runs after each read. */
  @FunctionalInterface
  public interface ReadHook {
    /**
     * Called before the read returns; may modify the data.
     *
     * @param bytes the target buffer, with data from index 0 up to its position
     * @param positionBytes the file position at which the read started
     */
    void run(ByteBuffer bytes, long positionBytes) throws IOException;
  }

  public InstrumentedDisk(Disk delegate) {
    disk =
        proxy(
            delegate,
            result -> result instanceof DiskFile file ? new InstrumentedFile(file) : result);
  }

  /** Returns the instrumented disk. */
  public Disk disk() {
    return disk;
  }

  /** Replaces the hook that runs after each read. */
  public void afterRead(ReadHook hook) {
    readHook = hook;
  }

  /** Resets the count of bytes read from open files and returns its previous value. */
  public long resetBytesRead() {
    return bytesRead.getAndSet(0);
  }

  /** Returns a proxy that passes the result of every method through {@code resultMapper}. */
  private static Disk proxy(Disk delegate, UnaryOperator<Object> resultMapper) {
    return (Disk)
        Proxy.newProxyInstance(
            Disk.class.getClassLoader(),
            new Class<?>[] {Disk.class},
            (_, method, arguments) -> {
              try {
                return resultMapper.apply(method.invoke(delegate, arguments));
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  private final class InstrumentedFile extends ForwardingDiskFile {
    InstrumentedFile(DiskFile delegate) {
      super(delegate);
    }

    @Override
    public int read(ByteBuffer target, long positionBytes) throws IOException {
      int count = super.read(target, positionBytes);
      bytesRead.addAndGet(count);
      readHook.run(target, positionBytes);
      return count;
    }
  }
}
