package io.ottla.torture;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import io.ottla.torture.clock.ClockShifter;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.ServerUnderTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A short run of {@code ./ottla torture --faults clock}: one clock jump, and one startup with the
 * clock set to 1970.
 */
@Tag("soak")
@Timeout(value = 12, unit = TimeUnit.HOURS)
class ClockJumpScenarioIT {
  private static final int JUMPS = 2;

  @TempDir private Path directory;

  @Test
  void clockJumpDeletesNoData() throws IOException, InterruptedException {
    Run run = Run.of(Seeds.current(), directory, false);

    new ClockJumpScenario(run, JUMPS).execute();

    assertThat(run.findings().lines()).as("seed %d", run.seed()).isEmpty();
  }

  /**
   * Without the AOT cache, startup in a fault scenario would be several times slower than in
   * production.
   */
  @Test
  void serverWithShiftedClockUsesAotCache() throws IOException, InterruptedException {
    PackagedServer packaged = ServerUnderTest.packaged();
    ClockShifter clock = ClockShifter.create(packaged, directory);
    clock.setShift(Duration.ofDays(365));
    List<String> options = new ArrayList<>(packaged.jvmOptions());
    options.add("-XX:AOTMode=on"); // the JVM exits if it cannot use the cache
    options.add(clock.jvmOption());
    Path log = directory.resolve("server.log");
    List<String> arguments = List.of("--port", "0", "--data-dir", "data");
    var command =
        new ServerProcess.Command(packaged.classPath(), options, arguments, directory, log);

    try (ServerProcess server = ServerProcess.start(command, HangTimeout.DURATION);
        Api api = new Api(server.url())) {
      // The shift is logged when the clock is first read, which a start need not do.
      api.post("/topic", Api.object().put("name", "t")).expect(201);
      api.post("/events", Api.object().put("topic", "t").put("value", 1)).expect(201);
    }

    assertThat(ClockShifter.parseShifts(Files.readString(log)))
        .containsExactly(Duration.ofDays(365));
  }
}
