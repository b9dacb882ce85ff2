package io.ottla.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The process that has made a {@link MachineNetwork}. Immutable.
 *
 * @param startedTicks the time of its start since the machine's, in the kernel's ticks. It tells
 *     the process from a later one with the same id, whatever becomes of the wall clock
 */
record NetworkOwner(long pid, long startedTicks) {
  private static final Pattern MARK = Pattern.compile("ottla-of-(\\d+)-(\\d+)");

  /** The place of the ticks among the fields of {@code /proc/PID/stat} behind the name. */
  private static final int STARTED = 19;

  private static final String ENDED = "Z";

  /** Returns this process. */
  static NetworkOwner current() throws IOException {
    long pid = ProcessHandle.current().pid();
    return running(pid).orElseThrow(() -> new IOException("/proc does not show this process"));
  }

  /** Returns the owner that a text names by its {@link #mark}; empty if it names none. */
  static Optional<NetworkOwner> in(String text) {
    Matcher mark = MARK.matcher(text);
    return mark.find()
        ? Optional.of(
            new NetworkOwner(Long.parseLong(mark.group(1)), Long.parseLong(mark.group(2))))
        : Optional.empty();
  }

  String mark() {
    return "ottla-of-" + pid + "-" + startedTicks;
  }

  /** Returns whether the process still runs, or stands still. */
  boolean isAlive() throws IOException {
    return running(pid).equals(Optional.of(this));
  }

  private static Optional<NetworkOwner> running(long pid) throws IOException {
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
      return Optional.empty(); // it has just ended
    }
    List<String> fields = List.of(text.substring(text.lastIndexOf(')') + 2).split(" ", -1));
    return fields.getFirst().equals(ENDED)
        ? Optional.empty()
        : Optional.of(new NetworkOwner(pid, Long.parseLong(fields.get(STARTED))));
  }
}
