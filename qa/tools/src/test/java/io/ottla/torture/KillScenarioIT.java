package io.ottla.torture;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Seeds;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A short run of {@code ./ottla torture --faults kill}. */
@Tag("soak")
@Timeout(value = 12, unit = TimeUnit.HOURS)
class KillScenarioIT {
  private static final int KILLS = 3;
  private static final int EVENTS = 10_000;
  private static final Duration MAX_DURATION = Duration.ofMinutes(30);

  @TempDir private Path directory;

  @Test
  void killsUnderMixedLoadLoseNoData() throws IOException, InterruptedException {
    runScenario(3, new KillScenario.Goal(KILLS, EVENTS, MAX_DURATION));
  }

  @Test
  void killOfSingleBrokerClusterLosesNoData() throws IOException, InterruptedException {
    runScenario(1, new KillScenario.Goal(1, EVENTS / 5, MAX_DURATION));
  }

  private void runScenario(int brokers, KillScenario.Goal goal)
      throws IOException, InterruptedException {
    Run run = Run.of(Seeds.current(), directory, false).withBrokers(brokers);

    new KillScenario(run, goal).execute();

    assertThat(run.findings().lines()).as("anomalies, seed %d", run.seed()).isEmpty();
  }
}
