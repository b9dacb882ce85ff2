package io.ottla.torture.combined;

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

/** One round of {@code ./ottla torture --faults combined} on a single server. */
@Tag("soak")
@Timeout(value = 12, unit = TimeUnit.HOURS)
class CombinedScenarioIT {
  @TempDir private Path directory;

  @Test
  void combinedFeaturesAreSafeAndMakeProgress() throws IOException, InterruptedException {
    Run run = Run.of(Seeds.current(), directory, false);

    new CombinedScenario(run, Duration.ZERO, 1).execute();

    assertThat(run.findings().lines()).as("seed %d", run.seed()).isEmpty();
  }
}
