package io.ottla.torture.clock;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A monotonic clock that omits the number of milliseconds stored in a file, as that of a suspended
 * machine does. The number must grow only while the process is stopped. Thread-safe.
 */
public final class SuspendedClock {
  private static final long RELOAD_INTERVAL_NANOS = 1_000_000_000;
  private static volatile @Nullable Path file;
  private static volatile long suspendedNanos;
  private static volatile long loadedAtNanos = System.nanoTime() - RELOAD_INTERVAL_NANOS;

  private SuspendedClock() {}

  static void setFile(Path path) {
    file = path;
  }

  /** Replaces {@link System#nanoTime}. */
  public static long nanoTime() {
    while (true) {
      // In this order, no reading from before a stop is combined with a number from after it.
      long loadedAt = loadedAtNanos;
      long suspended = suspendedNanos;
      long nowNanos = System.nanoTime();
      if (nowNanos - loadedAt < RELOAD_INTERVAL_NANOS) {
        return nowNanos - suspended;
      }
      reload();
    }
  }

  private static synchronized void reload() {
    long startNanos = System.nanoTime();
    try {
      String text = Files.readString(Objects.requireNonNull(file));
      suspendedNanos = TimeUnit.MILLISECONDS.toNanos(Long.parseLong(text));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    loadedAtNanos = startNanos;
  }
}
