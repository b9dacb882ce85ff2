package io.ottla.platform.disk;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/** The file descriptors of this process. Thread-safe. */
public final class Descriptors {
  private Descriptors() {}

  /**
   * Returns the number of file descriptors that this process may have open; {@code
   * Integer.MAX_VALUE} if it is not known.
   */
  public static int limit() {
    return system() instanceof UnixOperatingSystemMXBean unix
        ? Math.clamp(unix.getMaxFileDescriptorCount(), 0, Integer.MAX_VALUE)
        : Integer.MAX_VALUE;
  }

  /**
   * Returns the number of file descriptors that this process may still open. Do not call this for
   * every request, since counting lists a directory. The result is 0 if there is no descriptor even
   * for that.
   */
  public static int free() {
    if (!(system() instanceof UnixOperatingSystemMXBean unix)) {
      return Integer.MAX_VALUE;
    }
    long open = unix.getOpenFileDescriptorCount();
    return open < 0 ? 0 : Math.clamp(limit() - open, 0, Integer.MAX_VALUE);
  }

  private static Object system() {
    return ManagementFactory.getOperatingSystemMXBean();
  }
}
