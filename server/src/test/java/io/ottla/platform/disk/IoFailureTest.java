package io.ottla.platform.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import org.junit.jupiter.api.Test;

class IoFailureTest {
  @Test
  void addsReasonToExceptionThatOnlyNamesFile() {
    assertThat(IoFailure.reason(new AccessDeniedException("/d")))
        .isEqualTo("/d: permission denied");
    assertThat(IoFailure.reason(new UncheckedIOException(new AccessDeniedException("/d"))))
        .isEqualTo("/d: permission denied");
    assertThat(IoFailure.reason(new FileSystemException("/d", null, "Read-only file system")))
        .isEqualTo("/d: Read-only file system");
    assertThat(IoFailure.reason(new IOException("in use"))).isEqualTo("in use");
  }

  @Test
  void reasonForClientsNamesNoFile() {
    assertThat(IoFailure.reasonWithoutPaths(new AccessDeniedException("/d")))
        .isEqualTo("permission denied");
    assertThat(IoFailure.reasonWithoutPaths(new FileSystemException("/d", "/e", "I/O error")))
        .isEqualTo("I/O error");
    assertThat(IoFailure.reasonWithoutPaths(new IOException())).isEqualTo("IOException");
  }
}
