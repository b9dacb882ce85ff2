package io.ottla.torture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ottla.testkit.Seeds;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A short run of {@code ./ottla torture --faults pause}, which suspends the server with SIGSTOP and
 * resumes it with SIGCONT.
 */
@Tag("soak")
@Timeout(value = 12, unit = TimeUnit.HOURS)
class PauseScenarioIT {
  private static final List<Duration> PAUSES = List.of(Duration.ofSeconds(4));

  @TempDir private Path directory;

  @Test
  void serverRecoversFromProcessPause() throws IOException, InterruptedException {
    Run run = Run.of(Seeds.current(), directory, false);

    boolean supported = new PauseScenario(run, PAUSES).execute();

    assumeThat(supported).as("requires SIGSTOP support").isTrue();
    assertThat(run.findings().lines()).as("seed %d", run.seed()).isEmpty();
  }
}
