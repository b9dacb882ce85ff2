package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import org.junit.jupiter.api.Test;

class StartFailureTest {
  @Test
  void addsReasonToExceptionThatOnlyNamesFile() {
    assertThat(StartFailure.reason(new AccessDeniedException("/d")))
        .isEqualTo("/d: permission denied");
    assertThat(StartFailure.reason(new UncheckedIOException(new AccessDeniedException("/d"))))
        .isEqualTo("/d: permission denied");
    assertThat(StartFailure.reason(new FileSystemException("/d", null, "Read-only file system")))
        .isEqualTo("/d: Read-only file system");
    assertThat(StartFailure.reason(new IOException("in use"))).isEqualTo("in use");
  }
}
