package io.ottla.platform.disk;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/** Reports the file descriptor limit and usage of this process. Thread-safe. */
public final class Descriptors {
  private Descriptors() {}

  /**
   * Returns the maximum number of open file descriptors, or {@code Integer.MAX_VALUE} if unknown.
   */
  public static int limit() {
    return osBean() instanceof UnixOperatingSystemMXBean unix
        ? Math.clamp(unix.getMaxFileDescriptorCount(), 0, Integer.MAX_VALUE)
        : Integer.MAX_VALUE;
  }

  /**
   * Returns how many more file descriptors this process can open, or {@code Integer.MAX_VALUE} if
   * unknown. Counting lists a directory, so do not call this per request. Returns 0 if no
   * descriptor is available even for the listing.
   */
  public static int free() {
    if (!(osBean() instanceof UnixOperatingSystemMXBean unix)) {
      return Integer.MAX_VALUE;
    }
    long open = unix.getOpenFileDescriptorCount();
    return open < 0 ? 0 : Math.clamp(limit() - open, 0, Integer.MAX_VALUE);
  }

  private static Object osBean() {
    return ManagementFactory.getOperatingSystemMXBean();
  }
}
