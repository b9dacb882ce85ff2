package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.Response;
import com.microsoft.playwright.options.AriaRole;
import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.apache.kafka.common.security.oauthbearer.internals.secured.BasicOAuthBearerToken;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the manual's settings for Keycloak, in the console, the API and Kafka's protocol. */
class KeycloakIT {
  @TempDir private static Path directory;
  private static Keycloak keycloak;
  private static ServerProcess.Command command;
  private static ServerProcess server;
  private static int kafkaPort;

  @RegisterExtension
  static final ConsoleExtension console = ConsoleExtension.of(KeycloakIT::startServers);

  private static ConsoleServer startServers() {
    try {
      keycloak = Keycloak.start();
      List<Integer> ports = FreePorts.find(2);
      kafkaPort = ports.getLast();
      PackagedServer packaged = PackagedServer.find(Path.of("../.."));
      List<String> arguments =
          List.of(
              "--port=" + ports.getFirst(),
              "--kafka-port=" + kafkaPort,
              "--data-dir=" + directory.resolve("data"),
              "--create-cluster",
              "--oidc-issuer=" + keycloak.issuer(),
              "--oidc-audience=account",
              "--oidc-claim=realm_access.roles",
              "--oidc-permissions=platform=admin",
              "--oidc-console-client-id=console");
      Path log = Path.of("target", "keycloak-server.log").toAbsolutePath();
      command =
          new ServerProcess.Command(
              packaged.classPath(), packaged.jvmOptions(), arguments, directory, log);
      server = ServerProcess.start(command, HangTimeout.DURATION);
      keycloak.addConsoleClient(server.url());
      return new ConsoleServer(server.url(), directory, KeycloakIT::stopServers);
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private static void stopServers() {
    server.close();
    keycloak.close();
  }

  @BeforeAll
  static void allowKeycloak() {
    console.allowServer(keycloak.url());
  }

  @BeforeEach
  void allowRequestsWithoutAToken() {
    console.allowFailedRequests();
  }

  @Test
  void sessionSurvivesAReloadAndTheExpiryOfItsToken() throws Exception {
    Page page = console.page();
    createTopic("audited");
    console.open("access/audit");
    assertThat(console.field("Token")).isVisible();
    console.checkAppearance("sign-in");

    signIn("ada");
    assertThat(page.locator("header strong")).hasText("ada");
    assertThat(page).hasURL(server.url().resolve("/console#/access/audit").toString());
    Response first = page.waitForResponse("**/caller", page::reload);
    assertThat(console.rows("Audit log").getByText("ada").first()).isVisible();
    console.checkAppearance("signed-in-audit-log");

    String firstToken = first.request().headerValue("Authorization").substring("Bearer ".length());
    await().pollInterval(Duration.ofSeconds(1)).until(() -> get(firstToken, "/caller") == 401);
    console.link("You").click();
    assertThat(console.text("Signed in as ada. Permissions: admin")).isVisible();

    signOut();
  }

  @Test
  void userWithoutPermissionsIsShownTheClaim() {
    console.open("");

    signIn("bob");

    assertThat(console.page().getByRole(AriaRole.ALERT)).containsText("realm_access.roles");
    console.checkAppearance("sign-in-without-permissions");
    signOut();
  }

  /** Fails if the provider does not ask for the password, because an earlier session remains. */
  private static void signIn(String user) {
    console.click("Continue with " + URI.create(keycloak.url()).getAuthority());
    console.page().locator("#username").fill(user);
    console.page().locator("#password").fill("secret");
    console.page().locator("#kc-login").click();
  }

  private static void signOut() {
    console.click("Sign out");
    console.page().waitForURL(server.url().resolve("/console").toString());
    assertThat(console.field("Token")).isVisible();
    assertThat(console.button("Sign out")).hasCount(0);
  }

  @Test
  void clientsContinueAcrossAKeyRotationAndARestartWithoutTheProvider() throws Exception {
    createTopic("orders");
    String oldToken = keycloak.token();
    try (var early = consumer(oldToken)) {
      publish(oldToken, "first");
      awaitValue(early, "first");

      keycloak.rotateKey();
      String token = keycloak.token();
      assertThat(token.split("[.]", -1)[0]).isNotEqualTo(oldToken.split("[.]", -1)[0]);
      try (var late = consumer(token)) {
        awaitValue(late, "first");
        publish(token, "rotated");
        awaitValue(early, "rotated");

        restartWithoutKeycloak(token, List.of(early, late));

        publish(token, "restarted");
        awaitValue(early, "restarted");
        awaitValue(late, "restarted");
      }
    }
  }

  private static void restartWithoutKeycloak(
      String token, List<KafkaConsumer<String, String>> consumers) throws Exception {
    keycloak.signal("STOP");
    try {
      server.close();
      server = ServerProcess.start(command, HangTimeout.DURATION);
      assertThat(get(token, "/topic")).isEqualTo(503);
      assertThat(console.api().get("/health/ready").body().toString())
          .contains("identity provider");
      for (KafkaConsumer<String, String> consumer : consumers) {
        double before = closedConnections(consumer);
        await()
            .pollInSameThread()
            .until(() -> {
              var _ = consumer.poll(Duration.ofMillis(100));
              return closedConnections(consumer) > before + 1;
            });
      }
    } finally {
      keycloak.signal("CONT");
    }
  }

  private static double closedConnections(KafkaConsumer<String, String> consumer) {
    return consumer.metrics().entrySet().stream()
        .filter(metric -> metric.getKey().name().equals("connection-close-total"))
        .mapToDouble(metric -> (Double) metric.getValue().metricValue())
        .sum();
  }

  private static Api api(String token) {
    return new Api(URI.create("http://any:" + token + "@" + server.url().getAuthority()));
  }

  private static int get(String token, String path) throws Exception {
    try (Api api = api(token)) {
      return api.get(path).status();
    }
  }

  private static void createTopic(String name) throws Exception {
    try (Api api = api(keycloak.token())) {
      await().until(() -> api.get("/caller").status() != 503);
      api.post("/topic", Api.object().put("name", name).put("partitions", 1)).expect(201);
    }
  }

  /** Like a client, waits only while the error is retriable. */
  private static void publish(String token, String value) throws Exception {
    try (Api api = api(token)) {
      await().until(() -> api.get("/caller").status() != 503);
      api.post("/events?topic=orders", Api.object().put("value", value)).expect(201);
    }
  }

  private static void awaitValue(KafkaConsumer<String, String> consumer, String value) {
    List<String> values = new ArrayList<>();
    await()
        .pollInSameThread()
        .until(() -> {
          for (ConsumerRecord<String, String> event : consumer.poll(Duration.ofMillis(100))) {
            values.add(event.value());
          }
          return values.stream().anyMatch(text -> text.contains(value));
        });
  }

  private static KafkaConsumer<String, String> consumer(String token) {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            "127.0.0.1:" + kafkaPort,
            "auto.offset.reset",
            "earliest",
            "security.protocol",
            "SASL_PLAINTEXT",
            "sasl.mechanism",
            "OAUTHBEARER",
            "sasl.login.callback.handler.class",
            FixedToken.class,
            "sasl.jaas.config",
            "%s required token=\"%s\";".formatted(OAuthBearerLoginModule.class.getName(), token));
    var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.assign(List.of(new TopicPartition("orders", 0)));
    return consumer;
  }

  /** Supplies the token of the JAAS configuration. */
  public static final class FixedToken implements AuthenticateCallbackHandler {
    private String token = "";

    @Override
    public void configure(
        Map<String, ?> settings, String mechanism, List<AppConfigurationEntry> jaas) {
      token = (String) jaas.getFirst().getOptions().get("token");
    }

    @Override
    public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
      if (!(callbacks[0] instanceof OAuthBearerTokenCallback callback)) {
        throw new UnsupportedCallbackException(callbacks[0]);
      }
      long expiryMs = System.currentTimeMillis() + Duration.ofHours(1).toMillis();
      callback.token(new BasicOAuthBearerToken(token, Set.of(), expiryMs, "ada", null));
    }

    @Override
    public void close() {}
  }
}
