package io.ottla.torture;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.PackagedServer;
import io.ottla.testkit.ServerProcess;
import io.ottla.torture.clock.WallClock;
import io.ottla.torture.run.AttackedServer;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The short form of {@code ./ottla torture --faults clock}: one jump, and a start in 1970. */
@Tag("slow")
class ClockAttackIT {
  private static final int JUMPS = 2;

  @TempDir private Path directory;

  @Test
  void aClockThatJumpsDeletesNothing() throws IOException, InterruptedException {
    Run run = Run.of(Long.getLong("ottla.seed", System.nanoTime()), directory, false);

    new ClockAttack(run, JUMPS).attack();

    assertThat(run.findings().lines()).as("seed %d", run.seed()).isEmpty();
  }

  /** Without the cache, a start under attack takes several times what it takes for users. */
  @Test
  void aServerWithAShiftedClockStartsFromItsCache() throws IOException, InterruptedException {
    PackagedServer packaged = AttackedServer.packaged();
    WallClock clock = WallClock.create(packaged, directory);
    clock.shiftBy(Duration.ofDays(365));
    List<String> options = new ArrayList<>(packaged.jvmOptions());
    options.add("-XX:AOTMode=on"); // Java ends if it cannot use the cache
    options.add(clock.jvmOption());
    Path log = directory.resolve("server.log");
    List<String> arguments = List.of("--port", "0", "--data-dir", "data");
    var command =
        new ServerProcess.Command(packaged.classPath(), options, arguments, directory, log);

    ServerProcess.start(command, Duration.ofMinutes(1)).close();

    assertThat(WallClock.shifts(Files.readString(log))).containsExactly(Duration.ofDays(365));
  }
}
