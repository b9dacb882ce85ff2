package io.ottla.fuzz;

import com.sun.management.ThreadMXBean;
import java.lang.management.ClassLoadingMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/**
 * One parser of untrusted bytes, with the rules that it must obey for every input. Used by one
 * thread at a time.
 *
 * @param name unique within its {@link Fuzzer}, without a dot
 * @param bound the most heap that the parser may allocate for an input, including garbage
 * @param seeds generates valid inputs
 * @param rejections the exceptions with which the parser may reject an input
 */
public record FuzzTarget(
    String name,
    Bound bound,
    Callable<List<byte[]>> seeds,
    Parser parser,
    List<Class<? extends Exception>> rejections) {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
  private static final ClassLoadingMXBean CLASSES = ManagementFactory.getClassLoadingMXBean();

  /** Calls the server's code on the current thread. */
  @FunctionalInterface
  public interface Parser {
    /** Returns whether the input was accepted. May modify it. */
    boolean parse(byte[] input) throws Exception;
  }

  /** An allocation of {@code baseKib} KiB, and of {@code factor} bytes for each byte of input. */
  public record Bound(int baseKib, int factor) {
    long bytesFor(int inputBytes) {
      return 1024L * baseKib + (long) factor * inputBytes;
    }
  }

  /** Creates a target whose parser must not throw. */
  public FuzzTarget(String name, Bound bound, Callable<List<byte[]>> seeds, Parser parser) {
    this(name, bound, seeds, parser, List.of());
  }

  /** Returns a copy whose parser may also throw this exception. */
  public FuzzTarget rejectingWith(Class<? extends Exception> rejection) {
    return new FuzzTarget(
        name,
        bound,
        seeds,
        parser,
        Stream.concat(rejections.stream(), Stream.of(rejection)).toList());
  }

  /**
   * Parses an input, and returns whether it was accepted. Loading a class allocates on the calling
   * thread, so a measurement that exceeds the bound counts only if no class was loaded during it.
   *
   * @throws AssertionError if the parser throws an unexpected exception, or exceeds its bound
   */
  boolean check(byte[] input) {
    long limitBytes = bound.bytesFor(input.length);
    while (true) {
      byte[] copy = input.clone();
      long classesBefore = CLASSES.getTotalLoadedClassCount();
      long bytesBefore = THREADS.getCurrentThreadAllocatedBytes();
      boolean isAccepted = parse(copy);
      long allocatedBytes = THREADS.getCurrentThreadAllocatedBytes() - bytesBefore;
      if (allocatedBytes <= limitBytes) {
        return isAccepted;
      }
      if (CLASSES.getTotalLoadedClassCount() == classesBefore) {
        throw new AssertionError(
            "%s allocated %d bytes for an input of %d bytes, but may allocate %d"
                .formatted(name, allocatedBytes, input.length, limitBytes));
      }
    }
  }

  private boolean parse(byte[] input) {
    try {
      return parser.parse(input);
    } catch (Exception e) {
      if (rejections.stream().anyMatch(rejection -> rejection.isInstance(e))) {
        return false;
      }
      throw new AssertionError(name + " threw an unexpected exception: " + e, e);
    }
  }
}
