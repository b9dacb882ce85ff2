package io.ottla.torture;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Seeds;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A short run of {@code ./ottla torture --faults requests}. */
@Tag("soak")
@Timeout(value = 12, unit = TimeUnit.HOURS)
class MalformedRequestsScenarioIT {
  private static final int REQUESTS = 3_000;

  @TempDir private Path directory;

  @Test
  void malformedRequestsAreRejectedWithoutAffectingOtherClients()
      throws IOException, InterruptedException {
    Run run = Run.of(Seeds.current(), directory, false);

    new MalformedRequestsScenario(run, REQUESTS).execute();

    assertThat(run.findings().lines()).as("seed %d", run.seed()).isEmpty();
  }
}
