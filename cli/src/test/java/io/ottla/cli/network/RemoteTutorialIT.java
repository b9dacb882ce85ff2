package io.ottla.cli.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.documents.DocumentedCommand;
import io.ottla.cli.documents.ShellSession;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the README and HTTP guide examples against a remote server. */
class RemoteTutorialIT {
  @TempDir private Path directory;

  @Test
  void examplesWorkAndServerWritesNoTokenToDisk() throws IOException, InterruptedException {
    String invalidToken = "ottla_a-token-that-nobody-made";
    SecuredServer server =
        SecuredServer.start(directory, "--log-level", "debug", "--log-access", "log");
    try (server;
        ShellSession shell = server.openShell()) {
      // Some commands inspect the server's data files.
      Path dataLink = directory.resolve("client/ottla-data");
      Files.createSymbolicLink(dataLink, directory.resolve("server/ottla-data"));
      for (String document : DocumentedCommand.TUTORIAL) {
        for (DocumentedCommand documented :
            DocumentedCommand.parse(SecuredServer.ROOT.resolve(document))) {
          shell.runAndVerify(
              documented, documented.command().replace("localhost:8080", server.url()));
        }
      }
      Files.delete(dataLink);
      String curl =
          "curl -q -sS --cacert " + server.caCertificate() + " " + server.url() + "/topic";
      assertThat(shell.run(curl + " -u me:" + server.adminToken()).output()).contains("orders");
      assertThat(shell.run(curl + " -u me:" + invalidToken).output()).contains("unauthenticated");
    }

    assertThat(server.filesContaining(List.of("Ottla is ready"))).contains(server.logFile());
    assertThat(
            server.filesContaining(
                List.of(
                    server.adminToken(),
                    basicCredentials(server.adminToken()),
                    invalidToken,
                    basicCredentials(invalidToken))))
        .isEmpty();
  }

  /** Encodes a token as HTTP Basic credentials, as {@code curl -u} does. */
  private static String basicCredentials(String token) {
    return Base64.getEncoder().encodeToString(("me:" + token).getBytes(StandardCharsets.UTF_8));
  }
}
