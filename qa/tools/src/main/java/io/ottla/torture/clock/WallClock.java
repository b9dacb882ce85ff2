package io.ottla.torture.clock;

import io.ottla.testkit.PackagedServer;
import io.ottla.torture.run.AgentJar;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The attacker's side of the clock. It writes the agent with which a server is started, and shifts
 * the clock. One owner.
 */
public final class WallClock {
  private final Path directory;
  private final Path agent;
  private final Path shift;

  private WallClock(Path directory) {
    this.directory = directory;
    this.agent = directory.resolve("clock-agent.jar");
    this.shift = directory.resolve(ClockAgent.SHIFT);
  }

  /** Writes an agent for a server into a directory. The clock is not shifted yet. */
  public static WallClock create(PackagedServer server, Path directory) throws IOException {
    WallClock clock = new WallClock(directory);
    AgentJar.write(clock.agent, ClockAgent.class, ShiftedClock.class);
    ClockReaders.write(server, directory.resolve(ClockAgent.CLASSES));
    clock.shiftBy(Duration.ZERO);
    return clock;
  }

  /**
   * Returns the option with which Java starts a server with this clock. It is what {@code
   * -javaagent} stands for, less a change of the modules, which would void the start-up cache. It
   * belongs behind the options of other agents, as it loads classes.
   */
  public String jvmOption() {
    return "-agentlib:instrument=" + agent + "=" + directory;
  }

  /**
   * Sets the difference between the server's clock and the real time. The server's clock jumps when
   * the agent next reads the file.
   */
  public void shiftBy(Duration time) throws IOException {
    Path written = shift.resolveSibling("clock-shift.next");
    Files.writeString(written, Long.toString(time.toMillis()));
    Files.move(written, shift, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  /** Returns the differences from the real time that a server has reported in its output. */
  public static Set<Duration> shifts(String printed) {
    return printed
        .lines()
        .filter(line -> line.startsWith(ShiftedClock.SHIFTED))
        .map(line -> Long.parseLong(line.substring(ShiftedClock.SHIFTED.length()).strip()))
        .map(Duration::ofMillis)
        .collect(Collectors.toSet());
  }
}
