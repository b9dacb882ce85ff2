package io.ottla.cli.terminal;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.util.Optional;

/**
 * Detects that the reader of standard output has closed the pipe, as {@code head} does. Java
 * reports this only on a write, and {@code consume --follow} may have nothing to write for hours,
 * so this class calls {@code poll(2)} directly.
 */
final class BrokenPipeMonitor {
  private static final int STDOUT_FD = 1;

  /** The size of {@code struct pollfd}: {@code int fd; short events; short revents}. */
  private static final int POLLFD_BYTES = 8;

  private static final int REVENTS_OFFSET = 6;

  /** {@code POLLERR} and {@code POLLHUP}. */
  private static final int CLOSED_MASK = 0x08 | 0x10;

  private static final int NO_TIMEOUT = -1;

  private BrokenPipeMonitor() {}

  /**
   * Starts a daemon thread that exits the process with code 0 when standard output loses its
   * reader.
   */
  static void start() {
    Thread.ofPlatform()
        .daemon()
        .name("broken-pipe-monitor")
        .start(() -> {
          if (awaitBrokenPipe(NO_TIMEOUT)) {
            System.exit(ExitCode.OK);
          }
        });
  }

  /** Returns whether the pipe is closed, without blocking. */
  static boolean isBroken() {
    return awaitBrokenPipe(0);
  }

  /**
   * Blocks until the pipe is closed and returns true. Returns false after the timeout, or if {@code
   * poll} is unavailable or fails.
   */
  @SuppressWarnings("restricted") // ./ottla enables native access
  private static boolean awaitBrokenPipe(int timeoutMs) {
    Linker linker = Linker.nativeLinker();
    Optional<MemorySegment> poll = linker.defaultLookup().find("poll");
    if (poll.isEmpty()) {
      return false;
    }
    MethodHandle pollHandle =
        linker.downcallHandle(
            poll.get(),
            FunctionDescriptor.of(
                ValueLayout.JAVA_INT,
                ValueLayout.ADDRESS,
                ValueLayout.JAVA_LONG,
                ValueLayout.JAVA_INT));
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment pollFd = arena.allocate(POLLFD_BYTES, Integer.BYTES);
      pollFd.set(ValueLayout.JAVA_INT, 0, STDOUT_FD);
      int ready = (int) pollHandle.invokeExact(pollFd, 1L, timeoutMs);
      return ready > 0 && (pollFd.get(ValueLayout.JAVA_SHORT, REVENTS_OFFSET) & CLOSED_MASK) != 0;
    } catch (Throwable e) { // declared by MethodHandle.invokeExact
      return false;
    }
  }
}
