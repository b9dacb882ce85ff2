package io.ottla.client.wire;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.client.OttlaException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests invalid CA certificate files. {@link TlsServerTest} covers a valid one. */
class TrustedCertificatesTest {
  @TempDir Path directory;

  @Test
  void rejectsEmptyOrMissingCertificateFile() throws IOException {
    Path empty = Files.writeString(directory.resolve("empty"), "");
    Path missing = directory.resolve("none");

    assertThatThrownBy(() -> Tls.trustManagers(empty))
        .isInstanceOf(OttlaException.class)
        .hasMessageContaining("No certificate found in " + empty);
    assertThatThrownBy(() -> Tls.trustManagers(missing))
        .isInstanceOf(OttlaException.class)
        .hasMessageContaining("Cannot read certificates from " + missing + ": no such file");
  }
}
