package io.ottla.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cli.terminal.Console;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ProgressReporterTest {
  @Test
  void drawsTheCurrentStepOnATerminalAndClearsIt() {
    var err = new ByteArrayOutputStream();
    var console =
        new Console(
            InputStream.nullInputStream(), OutputStream.nullOutputStream(), err, Map.of(), "2");

    try (var _ =
        ProgressReporter.start(
            console, () -> new ProgressReporter.Step("downloading", 1 << 20, 4 << 20))) {
      await().until(() -> err.size() > 0);
    }

    assertThat(err.toString(UTF_8))
        .contains("downloading: 1.0 of 4.0 MiB, 25 %")
        .endsWith("\r\033[K");
  }
}
