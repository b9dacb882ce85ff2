package io.ottla.torture.clock;

import io.ottla.driver.PackagedServer;
import io.ottla.torture.run.AgentJar;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Controls a server's wall clock from the torture process: writes the agent that the server is
 * started with, and sets the shift. Not thread-safe.
 */
public final class ClockShifter {
  private final Path directory;
  private final Path agentJar;
  private final Path shiftFile;
  private Duration suspended = Duration.ZERO;

  private ClockShifter(Path directory) {
    this.directory = directory;
    this.agentJar = directory.resolve("clock-agent.jar");
    this.shiftFile = directory.resolve(ClockAgent.SHIFT_FILE);
  }

  /**
   * Writes the agent and the rewritten server classes to {@code directory}. The initial shift is
   * zero.
   */
  public static ClockShifter create(PackagedServer server, Path directory) throws IOException {
    ClockShifter shifter = new ClockShifter(directory);
    AgentJar.write(shifter.agentJar, ClockAgent.class, ShiftedClock.class, SuspendedClock.class);
    ClockCallRewriter.rewrite(server, directory.resolve(ClockAgent.CLASSES_DIRECTORY));
    shifter.setShift(Duration.ZERO);
    shifter.addSuspension(Duration.ZERO);
    return shifter;
  }

  /**
   * Returns the JVM option that installs the agent. It is equivalent to {@code -javaagent}, but
   * does not change the module set, which would invalidate the startup cache. It must come after
   * the options of other agents, because this agent loads classes.
   */
  public String jvmOption() {
    return "-agentlib:instrument=" + agentJar + "=" + directory;
  }

  /**
   * Sets the offset of the server's clock from real time. Takes effect when the agent next reads
   * the file.
   */
  public void setShift(Duration shift) throws IOException {
    Path tempFile = shiftFile.resolveSibling("clock-shift.next");
    Files.writeString(tempFile, Long.toString(shift.toMillis()));
    Files.move(
        tempFile, shiftFile, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  /** Removes time from the monotonic clock of a server that has been stopped for that long. */
  public void addSuspension(Duration duration) throws IOException {
    suspended = suspended.plus(duration);
    Files.writeString(
        directory.resolve(ClockAgent.SUSPENDED_FILE), Long.toString(suspended.toMillis()));
  }

  /** Returns the clock shifts logged in a server's output. */
  public static Set<Duration> parseShifts(String output) {
    return output
        .lines()
        .filter(line -> line.startsWith(ShiftedClock.LOG_PREFIX))
        .map(line -> Long.parseLong(line.substring(ShiftedClock.LOG_PREFIX.length()).strip()))
        .map(Duration::ofMillis)
        .collect(Collectors.toSet());
  }
}
