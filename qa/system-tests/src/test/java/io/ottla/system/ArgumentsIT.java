package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that invalid options make the server print an error and exit with code 2 without creating a
 * data directory.
 */
@Tag("merge")
class ArgumentsIT {
  @TempDir private Path directory;

  @Test
  void rejectsUnknownOption() throws IOException, InterruptedException {
    assertRejected("--prot", "--prot", "8080");
  }

  @Test
  void rejectsNonLoopbackAddressWithoutTlsAndAuthentication()
      throws IOException, InterruptedException {
    assertRejected(
        "--tls-cert with --tls-key and --token-file (or --oidc-issuer, or --tls-client-ca) must be"
            + " set",
        "--host",
        "0.0.0.0");
  }

  private void assertRejected(String expectedMessage, String... arguments)
      throws IOException, InterruptedException {
    TestServer.ProcessResult result = new TestServer(directory).runUntilExit(arguments);

    assertThat(result.exitCode()).isEqualTo(2);
    assertThat(result.output()).contains(expectedMessage).doesNotContain("\tat ");
    assertThat(directory.resolve("ottla-data")).doesNotExist();
  }
}
