package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.http.server.HttpServer;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.token.TestTokenRegistries;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import java.net.URI;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests what the readiness check of a server with authentication tells to whom. */
class AnonymousHealthTest {
  private static final String READY = "/health/ready";
  private static final String IN_SYNC = "/health/ready?scope=node";

  @TempDir private Path directory;

  @Test
  void everyoneGetsTheStatusButOnlyAValidTokenGetsTheTexts() throws Exception {
    TokenFile file = new TokenFile(new SystemDisk(), directory.resolve("tokens.json"));
    Tokens tokens = new Tokens(file, InstantSource.system());
    String adminToken = secret(tokens, "admin", "admin");
    String producerToken = secret(tokens, "shop", "produce:orders");
    try (var registry = TestTokenRegistries.start(file, InstantSource.system(), new AuditLog());
        var server =
            EmbeddedDeployment.open(
                directory.resolve("data"),
                new HttpServer.Security(
                    AuthenticatorChain.of(List.of(registry), Optional.empty()),
                    Optional.of(tokens),
                    Optional.empty(),
                    AllowedOrigins.of("0.0.0.0"),
                    new AuditLog()));
        Api admin = api(server, "app:" + adminToken + "@");
        Api producer = api(server, "app:" + producerToken + "@");
        Api guesser = api(server, "app:guessed@");
        Api stranger = api(server, "")) {
      assertThat(producer.get(READY).expect(200).toString()).contains("without TLS");
      for (Api api : List.of(stranger, guesser)) {
        assertWithheld(api.get(READY).expect(200).path("warnings"));
      }

      admin.post("/cluster", Api.object().put("name", "acme").put("num_brokers", 1)).expect(201);
      admin.post("/cluster/acme/brokers/1/stop?force=true", Api.object()).expect(200);

      assertThat(producer.get(IN_SYNC).expect(503).toString()).contains("acme");
      for (Api api : List.of(stranger, guesser)) {
        assertWithheld(api.get(IN_SYNC).expect(503).path("reasons"));
        assertWithheld(api.get(READY).expect(503).path("reasons"));
      }
    }
  }

  private static void assertWithheld(JsonNode texts) {
    assertThat(texts)
        .extracting(JsonNode::asString)
        .containsExactly("send a valid token for the details, or see the server's log");
  }

  private static String secret(Tokens tokens, String name, String permissions) throws Exception {
    return tokens.create(name, Permissions.parse(permissions), Optional.empty()).secret().reveal();
  }

  private static Api api(EmbeddedDeployment server, String userInfo) {
    return new Api(URI.create("http://" + userInfo + "127.0.0.1:" + server.port()));
  }
}
