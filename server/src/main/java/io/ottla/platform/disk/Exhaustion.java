package io.ottla.platform.disk;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A resource that a machine may lack for a while. */
public enum Exhaustion {
  /** A file system, or a quota on it, is full: ENOSPC, EDQUOT. */
  SPACE("No space left on device", "Disk quota exceeded"),
  /** The process or the machine has no descriptor left: EMFILE, ENFILE. */
  DESCRIPTORS("Too many open files", "Too many open files in system");

  private static final int DEEPEST_CAUSE = 32;

  private final String message;
  private final String otherMessage;

  Exhaustion(String message, String otherMessage) {
    this.message = message;
    this.otherMessage = otherMessage;
  }

  /**
   * Returns the resource whose temporary lack caused a failure, if any. Java gives the reason as
   * the C library's text. That text is English unless the process has another locale; then the
   * cause is not recognized.
   *
   * <p>The failure of a force is never temporary, whatever its cause. The system may have dropped
   * the unwritten bytes, and a later force would not report this.
   */
  public static Optional<Exhaustion> of(Throwable failure) {
    if (isOfForce(failure)) {
      return Optional.empty();
    }
    Throwable cause = failure;
    for (int depth = 0; cause != null && depth < DEEPEST_CAUSE; depth++) {
      for (Exhaustion each : values()) {
        if (each.isIn(cause.getMessage())) {
          return Optional.of(each);
        }
      }
      cause = cause.getCause();
    }
    return Optional.empty();
  }

  private boolean isIn(@Nullable String text) {
    return text != null && (text.contains(message) || text.contains(otherMessage));
  }

  /** Returns whether the failure came from a force of the JDK's channels. */
  public static boolean isOfForce(Throwable failure) {
    Throwable cause = failure;
    for (int depth = 0; cause != null && depth < DEEPEST_CAUSE; depth++) {
      for (StackTraceElement frame : cause.getStackTrace()) {
        if (frame.getClassName().startsWith("sun.nio.ch.")
            && frame.getMethodName().startsWith("force")) {
          return true;
        }
      }
      cause = cause.getCause();
    }
    return false;
  }
}
