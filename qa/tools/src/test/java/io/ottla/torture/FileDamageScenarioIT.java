package io.ottla.torture;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Seeds;
import io.ottla.torture.damage.FileDamageScenario;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A short run of {@code ./ottla torture --faults damage}, with about four server starts. */
@Tag("soak")
@Timeout(value = 12, unit = TimeUnit.HOURS)
class FileDamageScenarioIT {
  private static final int FAULT_COUNT = 24;

  @TempDir private Path directory;

  @Test
  void damagedFilesAreDetectedAndRepaired() throws IOException, InterruptedException {
    Run run = Run.of(Seeds.current(), directory, false);

    new FileDamageScenario(run, FAULT_COUNT, Duration.ofMinutes(30)).execute();

    assertThat(run.findings().lines()).as("seed %d", run.seed()).isEmpty();
  }
}
