package io.ottla.client.wire;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.client.OttlaException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Files that vouch for no server. A right one is tried with a server behind TLS. */
class TrustedCertificatesTest {
  @TempDir Path directory;

  @Test
  void aFileWithoutCertificatesIsRefused() throws IOException {
    Path empty = Files.writeString(directory.resolve("empty"), "");
    Path none = directory.resolve("none");

    assertThatThrownBy(() -> Tls.trusting(empty))
        .isInstanceOf(OttlaException.class)
        .hasMessageContaining("no certificate in " + empty);
    assertThatThrownBy(() -> Tls.trusting(none))
        .isInstanceOf(OttlaException.class)
        .hasMessageContaining("cannot be read from " + none);
  }
}
