package io.ottla.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies the process that created a {@link MachineNetwork}. Immutable.
 *
 * @param startTicks the process start time, in clock ticks since boot. It guards against pid reuse
 *     and is unaffected by wall-clock changes
 */
record NetworkOwner(long pid, long startTicks) {
  private static final Pattern TAG = Pattern.compile("ottla-of-(\\d+)-(\\d+)");

  /**
   * The index of {@code starttime} among the fields after the command name in {@code
   * /proc/PID/stat}.
   */
  private static final int START_TIME_INDEX = 19;

  private static final String ZOMBIE_STATE = "Z";

  /** Returns the identity of the current process. */
  static NetworkOwner current() throws IOException {
    long pid = ProcessHandle.current().pid();
    return findRunning(pid)
        .orElseThrow(() -> new IOException("the current process was not found in /proc"));
  }

  /** Extracts the owner from text that contains a {@link #tag}; empty if it contains none. */
  static Optional<NetworkOwner> parse(String text) {
    Matcher matcher = TAG.matcher(text);
    return matcher.find()
        ? Optional.of(
            new NetworkOwner(Long.parseLong(matcher.group(1)), Long.parseLong(matcher.group(2))))
        : Optional.empty();
  }

  String tag() {
    return "ottla-of-" + pid + "-" + startTicks;
  }

  /** Returns whether the process is still running or suspended. */
  boolean isAlive() throws IOException {
    return findRunning(pid).equals(Optional.of(this));
  }

  private static Optional<NetworkOwner> findRunning(long pid) throws IOException {
    Path stat = Path.of("/proc", Long.toString(pid), "stat");
    if (!Files.exists(stat)) {
      return Optional.empty();
    }
    String text;
    try {
      text = Files.readString(stat);
    } catch (IOException e) {
      if (Files.exists(stat)) {
        throw e;
      }
      return Optional.empty(); // the process has just exited
    }
    List<String> fields = List.of(text.substring(text.lastIndexOf(')') + 2).split(" ", -1));
    return fields.getFirst().equals(ZOMBIE_STATE)
        ? Optional.empty()
        : Optional.of(new NetworkOwner(pid, Long.parseLong(fields.get(START_TIME_INDEX))));
  }
}
