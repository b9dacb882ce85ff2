package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.http.server.HttpServer;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticatorChain;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests a server that is configured for remote access without authentication or TLS. */
class InsecureServerTest {
  @TempDir private Path directory;

  @Test
  void readinessResponseContainsSecurityWarnings() throws IOException, InterruptedException {
    HttpServer.Security noSecurity =
        new HttpServer.Security(
            AuthenticatorChain.OPEN,
            Optional.empty(),
            Optional.empty(),
            AllowedOrigins.of("0.0.0.0"),
            new AuditLog());
    try (EmbeddedDeployment server = EmbeddedDeployment.open(directory, noSecurity);
        Api api = new Api(URI.create("http://127.0.0.1:" + server.port()))) {
      JsonNode ready = api.get("/health/ready").expect(200);

      assertThat(ready.path("status").asString()).isEqualTo("ready");
      assertThat(ready.path("warnings"))
          .hasSize(2)
          .allMatch(warning -> warning.asString().startsWith("INSECURE: without "));
    }
  }
}
