package io.ottla.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A Keycloak process with the realm {@code main}, from the directory that {@code
 * qa/checks/keycloak} has prepared. Its host name differs from the server's, so that a browser
 * treats it as another site. Not thread-safe.
 */
final class Keycloak implements AutoCloseable {
  private static final Duration STARTUP_TIMEOUT = Duration.ofMinutes(10);

  /** No mappers are added, so the tokens are Keycloak's default ones. */
  private static final String REALM =
      """
      {"realm":"main", "enabled":true, "revokeRefreshToken":true, "accessTokenLifespan":1500,
       "roles":{"realm":[{"name":"platform"}]},
       "clients":[{"clientId":"app", "publicClient":true, "directAccessGrantsEnabled":true}],
       "users":[
         {"username":"ada", "firstName":"Ada", "lastName":"Lovelace", "email":"ada@example.org", "enabled":true,
          "credentials":[{"type":"password", "value":"secret"}], "realmRoles":["default-roles-main", "platform"]},
         {"username":"bob", "firstName":"Bob", "lastName":"Guest", "email":"bob@example.org", "enabled":true,
          "credentials":[{"type":"password", "value":"secret"}], "realmRoles":["default-roles-main"]}]}
      """;

  private final HttpClient client = HttpClient.newHttpClient();
  private final Process process;
  private final String url;

  private Keycloak(Process process, String url) {
    this.process = process;
    this.url = url;
  }

  static Keycloak start() throws IOException, InterruptedException {
    int port = FreePorts.find(1).getFirst();
    var builder =
        new ProcessBuilder(
            Path.of(System.getProperty("ottla.keycloak"), "bin", "kc.sh").toString(),
            "start",
            "--optimized",
            "--cache=local",
            "--http-enabled=true",
            "--hostname-strict=false",
            "--http-host=127.0.0.1",
            "--http-port=" + port);
    builder
        .environment()
        .putAll(
            Map.of(
                "JAVA_OPTS_APPEND",
                    "-XX:TieredStopAtLevel=1 --add-opens=java.base/java.lang=ALL-UNNAMED",
                "KC_BOOTSTRAP_ADMIN_USERNAME", "admin",
                "KC_BOOTSTRAP_ADMIN_PASSWORD", "secret"));
    builder.redirectErrorStream(true).redirectOutput(Path.of("target", "keycloak.log").toFile());
    var keycloak = new Keycloak(builder.start(), "http://localhost:" + port);
    Runtime.getRuntime().addShutdownHook(new Thread(keycloak::close));
    await()
        .atMost(STARTUP_TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .failFast(() -> !keycloak.process.isAlive())
        .ignoreExceptions()
        .until(() -> !keycloak.token("master", "admin-cli", "admin").isEmpty());
    keycloak.administer("", REALM);
    return keycloak;
  }

  String url() {
    return url;
  }

  String issuer() {
    return url + "/realms/main";
  }

  /** Adds the client {@code console}, which requires PKCE, and whose tokens last 20 seconds. */
  void addConsoleClient(URI server) throws IOException, InterruptedException {
    administer(
        "/main/clients",
        """
        {"clientId":"console", "publicClient":true, "redirectUris":["%s"], "webOrigins":["+"],
         "attributes":{"pkce.code.challenge.method":"S256", "access.token.lifespan":"20"}}
        """
            .formatted(server.resolve("/console")));
  }

  /** Makes a new key sign all later tokens. */
  void rotateKey() throws IOException, InterruptedException {
    administer(
        "/main/components",
        """
        {"name":"next", "providerId":"rsa-generated", "providerType":"org.keycloak.keys.KeyProvider", "config":{"priority":["200"]}}
        """);
  }

  /** Returns a new access token of the user {@code ada}. */
  String token() throws IOException, InterruptedException {
    return token("main", "app", "ada");
  }

  private String token(String realm, String clientId, String user)
      throws IOException, InterruptedException {
    String form = "grant_type=password&password=secret&client_id=" + clientId + "&username=" + user;
    var request =
        HttpRequest.newBuilder(
                URI.create(url + "/realms/" + realm + "/protocol/openid-connect/token"))
            .header("Content-Type", "application/x-www-form-urlencoded");
    return Api.parse(post(request, form)).required("access_token").asString();
  }

  private void administer(String path, String json) throws IOException, InterruptedException {
    post(
        HttpRequest.newBuilder(URI.create(url + "/admin/realms" + path))
            .header("Authorization", "Bearer " + token("master", "admin-cli", "admin"))
            .header("Content-Type", "application/json"),
        json);
  }

  private String post(HttpRequest.Builder request, String body)
      throws IOException, InterruptedException {
    HttpResponse<String> response =
        client.send(request.POST(BodyPublishers.ofString(body)).build(), BodyHandlers.ofString());
    if (response.statusCode() >= 300) {
      throw new IOException(response + ": " + response.body());
    }
    return response.body();
  }

  /** Sends a signal, such as {@code STOP} or {@code CONT}. */
  void signal(String name) throws IOException, InterruptedException {
    String command =
        Stream.concat(Stream.of(process.toHandle()), process.descendants())
            .map(each -> " " + each.pid())
            .collect(Collectors.joining("", "kill -" + name, ""));
    assertThat(new ProcessBuilder("sh", "-c", command).start().waitFor()).isZero();
  }

  @Override
  public void close() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
    client.shutdownNow();
  }
}
