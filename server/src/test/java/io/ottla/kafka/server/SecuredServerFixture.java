package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.http.server.HttpServer;
import io.ottla.http.server.TestHttpConfigs;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Authenticator;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A single-broker cluster that serves both protocols to named principals. A principal's name is
 * also its password.
 */
public final class SecuredServerFixture implements AutoCloseable {
  private static final JsonMapper JSON = new JsonMapper();

  private final AuditLog auditLog = new AuditLog();
  private final HttpClient client = HttpClient.newHttpClient();
  private final KafkaClusterFixture cluster;
  private final KafkaServer kafka;
  private final HttpServer http;

  record NameAuthenticator(Map<String, String> permissionsByName) implements Authenticator {
    @Override
    public Optional<Principal> authenticate(String name) {
      return Optional.ofNullable(permissionsByName.get(name))
          .map(text -> text.isEmpty() ? Permissions.NONE : Permissions.parse(text))
          .map(permissions ->
              new Principal(name, permissions, RateLimits.NONE, name, Authentication.TOKEN));
    }

    @Override
    public Stream<Permissions> issuedPermissions() {
      return permissionsByName.keySet().stream()
          .map(name -> authenticate(name).orElseThrow().permissions());
    }

    @Override
    public boolean isValid(Principal principal) {
      return true;
    }
  }

  public SecuredServerFixture(Path directory, Map<String, String> permissionsByName)
      throws IOException {
    this(directory, permissionsByName, /* autoCreateTopics= */ false);
  }

  SecuredServerFixture(
      Path directory, Map<String, String> permissionsByName, boolean autoCreateTopics)
      throws IOException {
    var authenticators =
        AuthenticatorChain.of(List.of(new NameAuthenticator(permissionsByName)), Optional.empty());
    var tokens =
        new Tokens(
            new TokenFile(new SystemDisk(), directory.resolve("tokens.json")),
            InstantSource.system());
    cluster = new KafkaClusterFixture(directory.resolve("data"), authenticators.nameReservations());
    kafka =
        KafkaServer.start(
            new KafkaServer.Config(
                "127.0.0.1",
                KafkaServerFixture.HTTP_URL,
                authenticators,
                Optional.empty(),
                100,
                new MemoryPool(64 << 20),
                KafkaServer.Timeouts.DEFAULT,
                auditLog),
            cluster.services(),
            autoCreateTopics);
    var security =
        new HttpServer.Security(
            authenticators,
            Optional.of(tokens),
            Optional.empty(),
            AllowedOrigins.of("127.0.0.1"),
            auditLog);
    http = HttpServer.start(TestHttpConfigs.of(security));
    http.serve(cluster.services());
  }

  /**
   * Sends an HTTP request of the form {@code METHOD TARGET [BODY]}. Single quotes in the body stand
   * for double quotes.
   */
  HttpResponse<String> http(String caller, String line) throws IOException, InterruptedException {
    String[] parts = line.replace('\'', '"').split(" ", 3);
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + http.port() + parts[1]))
            .header("Authorization", "Bearer " + caller)
            .method(
                parts[0],
                parts.length == 3 ? BodyPublishers.ofString(parts[2]) : BodyPublishers.noBody())
            .build();
    return client.send(request, BodyHandlers.ofString());
  }

  /** Sends an HTTP request that must succeed, and returns the response body. */
  public JsonNode ok(String caller, String line) throws IOException, InterruptedException {
    HttpResponse<String> response = http(caller, line);
    assertThat(response.statusCode()).as("%s: %s", line, response.body()).isBetween(200, 204);
    return JSON.readTree(response.body());
  }

  AbstractResponse kafka(String caller, int version, ApiMessage body) {
    return InMemoryRequests.send(kafka, cluster, caller, version, body);
  }

  /**
   * Sends a request that gets no response, and returns the bytes that followed the authentication.
   */
  ByteBuffer kafkaWithoutResponse(String caller, int version, ApiMessage body) {
    return InMemoryRequests.exchange(kafka, cluster, caller, version, body);
  }

  public int httpPort() {
    return http.port();
  }

  /** Starts the broker's Kafka listener on an ephemeral port, and returns that port. */
  int listenForKafka() throws IOException {
    int port = kafka.listen(cluster.listenerBroker(), 0).port();
    cluster.registerKafkaPort(port);
    return port;
  }

  ServingCluster servingCluster() {
    return cluster.services().servedClusters().getFirst();
  }

  Errors kafkaError(String caller, int version, ApiMessage body) {
    return KafkaAudit.primaryError(kafka(caller, version, body));
  }

  long initProducerId(String caller, InitProducerIdRequestData request) {
    var response = (InitProducerIdResponseData) kafka(caller, 4, request).data();
    assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.NONE);
    return response.producerId();
  }

  @Override
  public void close() throws IOException {
    client.close();
    http.stop();
    kafka.close();
    cluster.close();
  }
}
