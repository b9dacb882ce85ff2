package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.http.server.HttpServer;
import io.ottla.http.server.TestHttpConfigs;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Authenticator;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.webhook.SilentNameServer;
import io.ottla.service.webhook.WebhookClient;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Attacks the threads for DNS lookups. The webhooks' endpoint refuses every connection. */
@Tag("merge")
class WebhookLookupsTest {
  private static final int MAX_LOOKUPS = 6;
  private static final int PART_OF_ONE_OWNER = 4;

  private final SilentNameServer nameServer = new SilentNameServer();
  private EmbeddedDeployment server;
  private final Api api = new Api(() -> server.port());

  /** Each token is the name of an owner. */
  private static final class AnyOperator implements Authenticator {
    @Override
    public Optional<Principal> authenticate(String token) {
      return Optional.of(
          new Principal(
              token, Permissions.parse("operator"), RateLimits.NONE, token, Authentication.TOKEN));
    }

    @Override
    public boolean isValid(Principal principal) {
      return true;
    }
  }

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    var deployment = TestDeployment.open(directory);
    deployment.createCluster("c1", 1);
    deployment.createTopic("t", 1);
    var security =
        new HttpServer.Security(
            AuthenticatorChain.of(List.of(new AnyOperator()), Optional.empty()),
            Optional.empty(),
            Optional.empty(),
            AllowedOrigins.of("127.0.0.1"),
            new AuditLog());
    var client = new WebhookClient(nameServer.policy(MAX_LOOKUPS), InstantSource.system());
    server =
        new EmbeddedDeployment(
            deployment.deployment(),
            TestHttpConfigs.of(security),
            Services.of(
                deployment.deployment(),
                InstantSource.system(),
                client,
                Map.of(),
                HangTimeout.DURATION));
  }

  @AfterEach
  void stop() throws IOException {
    nameServer.close();
    server.close();
  }

  @Test
  void unfinishedLookupsDelayOnlyTheirOwnerAndUseNoAttempt() {
    create("hostile", "hostile").ok(201);
    create("other", "other").ok(201);
    for (int i = 0; i < PART_OF_ONE_OWNER; i++) {
      String host = "h" + i + ".silent";
      Thread.startVirtualThread(() -> create("hostile", host));
    }
    await().until(() -> nameServer.silentLookups() == PART_OF_ONE_OWNER);
    create("hostile", "further.silent").problem(503, "overloaded");
    post("hostile", "/webhook/hostile/test", "{}").problem(503, "overloaded");
    int rejectedRequests = nameServer.rejectedLookups();

    post("other", "/events", "{'topic':'t','value':1}").ok(201);

    await()
        .until(() ->
            nameServer.rejectedLookups() > rejectedRequests
                && attempts("other").contains("refused"));
    assertThat(attempts("hostile")).contains("\"attempts\":[]");
    nameServer.close();
    await().until(() -> attempts("hostile").contains("refused"));
    assertThat(attempts("hostile")).doesNotContain("DNS");
  }

  private Api.Response create(String owner, String host) {
    String body =
        "{'name':'%s','topics':['t'],'url':'http://%s:1','restricted':false,'max_deliveries':1}"
            .formatted(host, host);
    return post(owner, "/webhook", body);
  }

  private Api.Response post(String owner, String path, String body) {
    return api.post(
        path, body.replace('\'', '"').getBytes(UTF_8), "Authorization", "Bearer " + owner);
  }

  private String attempts(String webhook) {
    return api.getWithToken("other", "/webhook/" + webhook + "/attempts").ok(200).toString();
  }
}
