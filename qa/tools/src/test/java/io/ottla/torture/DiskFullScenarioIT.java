package io.ottla.torture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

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

/**
 * A short run of {@code ./ottla torture --faults full} that fills the disk once. Requires
 * permission to mount a file system; the server's {@code FullDiskTest} does not.
 */
@Tag("soak")
@Timeout(value = 12, unit = TimeUnit.HOURS)
class DiskFullScenarioIT {
  private static final int FAULT_COUNT = 1;

  private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(10);

  @TempDir private Path directory;

  @Test
  void serverRecoversWhenDiskSpaceIsFreed() throws IOException, InterruptedException {
    Run run = Run.of(Seeds.current(), directory, false);

    boolean supported = new DiskFullScenario(run, FAULT_COUNT, RECOVERY_TIMEOUT).execute();

    assumeThat(supported).as("requires permission to mount a file system").isTrue();
    assertThat(run.findings().lines()).as("seed %d", run.seed()).isEmpty();
  }
}
