package io.ottla.cli.training;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.client.OttlaException;
import io.ottla.testkit.HangTimeout;
import java.io.File;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class StartUpTrainingTest {
  /**
   * The launcher waits for the training run, so a hang would block the user's first command
   * forever.
   */
  @Test
  void failedTrainingRunExits() throws Exception {
    Process training =
        new ProcessBuilder(
                ProcessHandle.current().info().command().orElseThrow(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                classPathWithoutClient(),
                StartUpTraining.class.getName())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    try {
      assertThat(training.waitFor(HangTimeout.SECONDS, TimeUnit.SECONDS)).isTrue();
      assertThat(training.exitValue()).isEqualTo(1);
    } finally {
      training.destroyForcibly();
    }
  }

  private static String classPathWithoutClient() throws Exception {
    Path client =
        Path.of(OttlaException.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(entry -> !Path.of(entry).equals(client))
        .collect(Collectors.joining(File.pathSeparator));
  }
}
