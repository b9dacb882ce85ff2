package io.ottla.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.AccessDeniedException;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ErrorReporterTest {
  @Test
  void saysWhyAFileCannotBeUsed() {
    var err = new ByteArrayOutputStream();
    var console =
        new Console(
            InputStream.nullInputStream(), OutputStream.nullOutputStream(), err, Map.of(), "");

    int exitCode = new ErrorReporter(console).report(new AccessDeniedException("tokens.json.lock"));

    assertThat(err.toString(UTF_8)).contains("tokens.json.lock: permission denied");
    assertThat(exitCode).isEqualTo(ExitCode.FAILED);
  }
}
