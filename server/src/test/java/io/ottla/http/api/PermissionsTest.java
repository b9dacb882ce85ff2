package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.ottla.http.server.HttpServer;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Grant;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.authorization.Permissions.Role;
import io.ottla.security.token.TestTokenRegistries;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.TokenRegistry;
import io.ottla.security.token.Tokens;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the authorization of every route for every kind of principal. */
class PermissionsTest {
  /**
   * One request per line, followed by a bar and the principals that are allowed to send it: o
   * (operator), d (describe only), r (reader), w (writer), s (grants on another topic only) and n
   * (no token). The administrator, a, may send every request. Consumer 1 belongs to r, and is in
   * the group {@code billing}.
   */
  private static final String MATRIX =
      """
      POST /cluster {"name":"c1"} | o
      GET /cluster | odrws
      GET /cluster/c1 | odrws
      GET /cluster/c1/check | o
      POST /cluster/none/backup | o
      POST /cluster/none/backup?to=s3://name%3Fendpoint=http://host |
      POST /cluster/none/backup?to=s3://name%3Fkms_key=other |
      GET /backup | o
      POST /backup/init | o
      POST /backup/list?from=/none | o
      DELETE /backup/none | o
      GET /backup/none/leases | o
      DELETE /backup/none/leases/none | o
      GET /backup/none/progress | o
      GET /restore | o
      GET /restore/none | o
      POST /restore | o
      DELETE /cluster/none | o
      DELETE /cluster?log_directory=none | o
      POST /cluster/c1/brokers/9/stop | o
      POST /cluster/c1/brokers/9/start | o
      POST /topic {"name":"orders"} | o
      GET /topic | odrws
      GET /topic?view=summary | odrws
      GET /topic/orders | odrw
      GET /topic/none | o
      GET /topic/orders/volume | odrw
      GET /topic/orders/rejections | odrw
      POST /topic/none/erasures {"keys":["k"]} | o
      GET /topic/orders/erasures | o
      GET /topic/orders/erasures/none | o
      PATCH /topic/none {"partitions":3} | o
      DELETE /topic/none/events?all=true | o
      DELETE /topic/none | o
      POST /producer {"name":"p"} | ows
      GET /producer | odrws
      DELETE /producer?owner=token:none | o
      GET /limits | o
      GET /problems | odrws
      GET /disks | o
      POST /manifest {} | o
      GET /manifest | o
      GET /feature | odrws
      POST /feature/upgrade | o
      POST /transaction {"events":[{"topic":"orders","value":1}]} | ow
      POST /transaction {"events":[{"topic":"orders","value":1},{"topic":"none","value":1}]} | o
      POST /transaction {"consumer_id":1,"cursor":"x"} | o
      GET /transaction | odrws
      DELETE /transaction/none | o
      POST /events {"topic":"orders","value":1} | ow
      POST /events {"topic":"orders","events":[{"value":1}]} | ow
      GET /events?topic=orders | or
      GET /events?topic=orders&group=billing | or
      GET /events?topic=orders&group=else | o
      GET /events?topic=orders&partition=0&offset=0 | or
      GET /events?consumer_id=1 | or
      POST /offset {"consumer_id":1} | or
      POST /offset {"group":"billing","topic":"orders","to":"earliest"} | or
      POST /offset {"group":"else","topic":"orders","to":"earliest"} | o
      DELETE /offset?group=billing&topic=orders | or
      DELETE /offset?group=else&topic=orders | o
      GET /offset?consumer_id=1 | odr
      GET /offset?group=billing&topic=orders | odr
      POST /consumer {"topics":["orders"],"group":"billing"} | or
      POST /consumer {"topics":["orders"],"group":"else"} | o
      GET /consumer | odrws
      GET /consumer/1 | odr
      POST /consumer/1/heartbeat | or
      POST /consumer/1/seek {"to":"earliest"} | or
      POST /consumer/1/failure {"topic":"orders","partition":0,"offset":0,"error":"e"} | or
      POST /group/billing/skip {"topic":"orders","partition":0,"offset":9} | or
      POST /group/else/skip {"topic":"orders","partition":0,"offset":9} | o
      DELETE /consumer/999 | ors
      GET /group | odrws
      GET /group?view=summary | odrws
      GET /group/billing | odr
      DELETE /group/none | o
      POST /queue {} | ors
      GET /queue | odrws
      GET /queue/billing | or
      PATCH /queue/billing | or
      DELETE /queue/billing | or
      POST /queue/billing/take | or
      POST /queue/else/take | o
      POST /queue/billing/ack | or
      GET /queue/billing/jobs?state=ready | or
      GET /queue/billing/jobs?id=a | or
      GET /queue/billing/history | or
      POST /queue/billing/cancel?id=a | or
      POST /queue/billing/reschedule?id=a&delay_ms=0 | or
      POST /queue/billing/discard?all=true | or
      POST /queue/billing/redrive?all=true | or
      POST /queue/billing/clear-key | or
      POST /queue/billing/resend | or
      POST /webhook {} | o
      GET /webhook | odrws
      GET /webhook/billing | or
      PATCH /webhook/billing | o
      DELETE /webhook/billing | o
      POST /webhook/billing/test | o
      POST /webhook/billing/resend | o
      GET /webhook/billing/attempts | or
      POST /incoming-webhook {} | o
      GET /incoming-webhook | odrws
      GET /incoming-webhook/none | odrws
      PATCH /incoming-webhook/none | o
      DELETE /incoming-webhook/none | o
      POST /ingest/none | odrwsn
      OPTIONS /ingest/none | odrwsn
      POST /schedule {} | ows
      GET /schedule | odrws
      GET /schedule/none | odrws
      PATCH /schedule/none | ows
      DELETE /schedule/none | ows
      POST /schedule/none/run | ows
      GET /registry/c1/subjects | odrws
      GET /registry/c1/schemas/ids/1 | odrws
      DELETE /registry/c1/subjects/orders-value | o
      PUT /registry/c1/config {} | o
      PUT /registry/c1/mode {} | o
      POST /token {} |
      GET /token |
      DELETE /token/none |
      GET /node | odrws
      POST /node/9/replace | o
      POST /quorum/recover | o
      POST /cell/recover | o
      POST /node/9/drain | o
      DELETE /node/9/drain | o
      DELETE /node/9 | o
      GET / | odrws
      GET /caller | odrws
      GET /audit |
      GET /console | odrwsn
      GET /console/bundle.js | odrwsn
      GET /favicon.ico | odrwsn
      GET /metrics | o
      GET /history | odrws
      GET /history?topic=orders | odrw
      GET /history?group=billing | odr
      GET /openapi.yaml | odrwsn
      GET /docs | odrwsn
      GET /docs/openapi.json | odrwsn
      GET /health/live | odrwsn
      GET /health/ready | odrwsn
      """;

  private static final Map<String, List<String>> GRANTS =
      Map.of(
          "d", List.of("describe:orders@*"),
          "r", List.of("consume:orders@billing"),
          "w", List.of("produce:orders"),
          "s", List.of("produce:other", "consume:other@other", "describe:other@other"));

  @TempDir private static Path directory;

  private static final HttpClient CLIENT = HttpClient.newHttpClient();
  private static final Map<String, String> SECRETS = new LinkedHashMap<>();
  private static Tokens tokens;
  private static TokenRegistry tokenRegistry;
  private static EmbeddedDeployment server;

  @BeforeAll
  static void start() throws Exception {
    TokenFile file = new TokenFile(new SystemDisk(), directory.resolve("tokens.json"));
    tokens = new Tokens(file, InstantSource.system());
    createToken("a", Permissions.of(Role.ADMIN));
    createToken("o", Permissions.of(Role.OPERATOR));
    for (Map.Entry<String, List<String>> caller : GRANTS.entrySet()) {
      createToken(
          caller.getKey(), Permissions.of(caller.getValue().stream().map(Grant::parse).toList()));
    }
    tokenRegistry = TestTokenRegistries.start(file, InstantSource.system(), new AuditLog());
    server =
        EmbeddedDeployment.open(
            directory.resolve("data"),
            new HttpServer.Security(
                AuthenticatorChain.of(List.of(tokenRegistry), Optional.empty()),
                Optional.of(tokens),
                Optional.empty(),
                AllowedOrigins.of("127.0.0.1"),
                new AuditLog()));
    assertThat(status("a", "POST /cluster {\"name\":\"c1\",\"num_brokers\":1}")).isEqualTo(201);
    assertThat(status("a", "POST /topic {\"name\":\"orders\",\"partitions\":1}")).isEqualTo(201);
    assertThat(status("a", "POST /topic {\"name\":\"other\",\"partitions\":1}")).isEqualTo(201);
    assertThat(status("r", "POST /consumer {\"topics\":[\"orders\"],\"group\":\"billing\"}"))
        .isEqualTo(201);
  }

  private static void createToken(String name, Permissions permissions) throws Exception {
    SECRETS.put(name, tokens.create(name, permissions, Optional.empty()).secret().reveal());
  }

  @AfterAll
  static void stop() throws IOException {
    CLIENT.close();
    server.close();
    tokenRegistry.close();
  }

  private static HttpRequest.Builder request(String caller, String method, String target) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + target))
            .method(method, BodyPublishers.noBody());
    String secret = SECRETS.get(caller);
    return secret == null ? request : request.header("Authorization", "Bearer " + secret);
  }

  private static HttpResponse<String> send(String caller, String line) throws Exception {
    String[] parts = line.split(" ", 3);
    HttpRequest.Builder request = request(caller, parts[0], parts[1]);
    if (parts.length == 3) {
      request.method(parts[0], BodyPublishers.ofString(parts[2]));
    }
    return CLIENT.send(request.build(), BodyHandlers.ofString());
  }

  private static int status(String caller, String line) throws Exception {
    return send(caller, line).statusCode();
  }

  @Test
  void authorizationMatchesMatrix() throws Exception {
    List<String> violations = new ArrayList<>();
    for (String row : MATRIX.lines().toList()) {
      int separator = row.lastIndexOf('|');
      String line = row.substring(0, separator).strip();
      String allowed = "a" + row.substring(separator + 1).strip();
      for (String caller : List.of("a", "o", "d", "r", "w", "s", "n")) {
        int status = status(caller, line);
        boolean rejected = caller.equals("n") ? status == 401 : status == 403;
        if (rejected == allowed.contains(caller) || (!rejected && status >= 500)) {
          violations.add(caller + " got " + status + " for " + line);
        }
      }
    }

    assertThat(violations).isEmpty();
  }

  @Test
  void revokingTheLastAdminNeedsForce() throws Exception {
    createToken("second", Permissions.of(Role.ADMIN));
    assertThat(send("a", "DELETE /token/a?dry_run=true").body()).contains("\"consequences\":[]");
    assertThat(status("second", "DELETE /token/a")).isEqualTo(204);

    try {
      PlanAssertions.assertPredicts(
          "revokeToken",
          query -> bodyOf("second", "DELETE /token/second?" + query),
          () -> bodyOf("second", "GET /token"),
          "last_admin=1!");
      assertThat(tokens.list())
          .noneMatch(token -> token.permissions().role().equals(Optional.of(Role.ADMIN)));
    } finally {
      createToken("a", Permissions.of(Role.ADMIN));
    }
  }

  private static String bodyOf(String caller, String line) {
    return assertDoesNotThrow(() -> send(caller, line)).body();
  }

  @Test
  void callerSaysWhatItsGrantsAllow() throws Exception {
    createToken("tenant", Permissions.parse("produce:c*/orders-* consume:orders@*"));

    assertThat(bodyOf("tenant", "GET /caller?cluster=c1&topic=orders-eu"))
        .contains("\"produce\":true", "\"create_queue\":false", "\"describe_all\":false");
    assertThat(bodyOf("tenant", "GET /caller?cluster=c1&topic=orders")).doesNotContain("true");
    assertThat(bodyOf("a", "GET /caller?cluster=c1&topic=orders")).doesNotContain("false");
  }

  @Test
  void readGrantSeesOnlyTheNamesOfItsTopics() throws Exception {
    createToken("viewer", Permissions.parse("read:orders"));

    for (String query : List.of("", "?cluster=c1", "?view=summary")) {
      assertThat(bodyOf("viewer", "GET /topic" + query).strip())
          .isEqualTo(
              "{\"topics\":[],\"other_topics\":[{\"cluster\":\"c1\",\"name\":\"orders\"}],\"next_cursor\":null}");
    }
    assertThat(bodyOf("viewer", "GET /cluster")).startsWith("{\"clusters\":[],");
    for (String list :
        List.of(
            "queue",
            "webhook",
            "group",
            "schedule",
            "incoming-webhook",
            "consumer",
            "producer",
            "transaction")) {
      for (String query : List.of("", "?cluster=c1", "?cluster=none")) {
        assertThat(bodyOf("viewer", "GET /" + list + query))
            .startsWith("{\"" + list.replace('-', '_') + "s\":[],");
      }
    }
    assertThat(bodyOf("r", "GET /topic")).doesNotContain("other");
  }

  @Test
  void grantThatCanMatchNothingIsRefused() throws Exception {
    for (String grant : List.of("produce:orders,", "consume:c1,/orders", "read:my orders*")) {
      HttpResponse<String> rejection =
          send("a", "POST /token {\"name\":\"typo\",\"grants\":[\"" + grant + "\"]}");

      assertThat(rejection.statusCode()).isEqualTo(400);
      assertThat(rejection.body()).contains("\"field\":\"grants\"", "can match nothing");
    }
  }

  @Test
  void eraseGrantAllowsOnlyErasuresOfItsTopics() throws Exception {
    createToken("eraser", Permissions.parse("erase:c1/people"));
    assertThat(status("a", "POST /topic?name=people&partitions=1")).isEqualTo(201);

    HttpResponse<String> started = send("eraser", "POST /topic/people/erasures {\"keys\":[\"k\"]}");

    assertThat(started.statusCode()).isEqualTo(202);
    String id = io.ottla.driver.Api.parse(started.body()).path("id").asString();
    assertThat(status("eraser", "GET /topic/people/erasures/" + id)).isEqualTo(200);
    assertThat(send("eraser", "GET /topic/people/erasures?cluster=c1").body()).contains(id);
    for (String line :
        List.of(
            "POST /topic/orders/erasures {\"keys\":[\"k\"]}",
            "POST /topic/none/erasures {\"keys\":[\"k\"]}",
            "GET /topic/orders/erasures",
            "GET /topic/orders/erasures/" + id,
            "GET /topic/people/erasures?cluster=c2",
            "GET /topic/people",
            "GET /events?topic=people&partition=0",
            "DELETE /topic/people/events?all=true",
            "DELETE /topic/people")) {
      assertThat(status("eraser", line)).as(line).isEqualTo(403);
    }
  }

  @Test
  void workerSeesOnlyItsTopicsAndOnlyOperatorsSeeWebhookSecrets() throws Exception {
    createToken("worker", Permissions.parse("consume:other@jobs"));
    assertThat(status("a", "POST /queue {\"name\":\"jobs\",\"topics\":[\"orders\",\"other\"]}"))
        .isEqualTo(201);
    assertThat(status("a", "POST /events {\"topic\":\"orders\",\"value\":1}")).isEqualTo(201);
    String created =
        send(
                "o",
                "POST /webhook"
                    + " {\"name\":\"hook\",\"topics\":[\"orders\"],\"url\":\"http://127.0.0.1:1/hidden\"}")
            .body();

    assertThat(send("worker", "POST /queue/jobs/take").body())
        .contains("lease_ms")
        .doesNotContain("orders");
    assertThat(send("worker", "GET /queue").body())
        .contains("jobs")
        .doesNotContain("orders", "\"hook");
    assertThat(created).contains("whsec_", "hidden");
    assertThat(send("d", "GET /webhook/hook").body())
        .contains("orders")
        .doesNotContain("whsec_", "hidden");
  }

  @Test
  void errorOfAFailedEventRequiresPermissionToConsumeIt() throws Exception {
    createToken("fails", Permissions.parse("consume:failing@fails"));
    createToken("watches", Permissions.parse("describe:failing@*"));
    assertThat(status("a", "POST /topic?name=failing&partitions=1")).isEqualTo(201);
    assertThat(status("a", "POST /events {\"topic\":\"failing\",\"value\":1}")).isEqualTo(201);
    String id = consumerId("fails", "{\"topics\":[\"failing\"],\"group\":\"fails\"}");
    String report = "/failure?topic=failing&partition=0&offset=0&error=private";

    assertThat(status("fails", "POST /consumer/" + id + report)).isEqualTo(204);

    assertThat(send("fails", "GET /group/fails").body()).contains("private");
    assertThat(send("watches", "GET /group/fails").body())
        .contains("first_at")
        .doesNotContain("private");
  }

  @Test
  void listsContainOnlyAuthorizedResources() throws Exception {
    assertThat(send("s", "GET /topic").body()).contains("other").doesNotContain("orders");
    assertThat(send("w", "GET /topic").body()).contains("orders").doesNotContain("other");
    assertThat(send("s", "GET /cluster/c1").body()).contains("other").doesNotContain("orders");
    assertThat(send("r", "GET /group").body()).contains("billing");
    assertThat(send("s", "GET /group").body()).doesNotContain("billing");
    assertThat(send("r", "GET /consumer").body()).contains("billing");
    assertThat(send("s", "GET /consumer").body()).doesNotContain("billing");
  }

  /**
   * The principal may consume the topic orders, and may use the group shop, but not both together.
   */
  @Test
  void doesNotCombineTopicAndGroupOfDifferentGrants() throws Exception {
    createToken("two", Permissions.parse("consume:orders@billing consume:other@shop"));
    String foreignConsumer = consumerId("a", "{\"topics\":[\"orders\"],\"group\":\"shop\"}");
    String ownConsumer = consumerId("two", "{\"topics\":[\"other\"],\"group\":\"shop\"}");
    String offsets = "\"offsets\":[{\"topic\":\"orders\",\"partition\":0,\"offset\":0}]";
    List<String> violations = new ArrayList<>();
    for (String line :
        List.of(
            "POST /offset {\"group\":\"shop\",\"topic\":\"orders\",\"to\":\"latest\"}",
            "POST /offset {\"consumer_id\":" + foreignConsumer + "}",
            "POST /offset {\"consumer_id\":" + foreignConsumer + "," + offsets + "}",
            "POST /offset {\"consumer_id\":" + ownConsumer + "," + offsets + "}",
            "POST /consumer/" + foreignConsumer + "/seek {\"to\":\"latest\"}",
            "POST /consumer/" + foreignConsumer + "/heartbeat",
            "GET /consumer/" + foreignConsumer,
            "GET /offset?group=shop&topic=orders",
            "DELETE /offset?group=shop&topic=orders",
            "GET /events?wait_ms=0&topic=orders&consumer_id=" + ownConsumer,
            "GET /events?wait_ms=0&topic=other&consumer_id=" + foreignConsumer,
            "DELETE /consumer/" + foreignConsumer)) {
      if (status("two", line) != 403) {
        violations.add(line);
      }
    }
    for (String line :
        List.of(
            "GET /offset?group=shop",
            "GET /group/shop",
            "GET /consumer?group=shop",
            "GET /consumer/" + ownConsumer)) {
      HttpResponse<String> response = send("two", line);
      if (response.statusCode() != 200 || response.body().contains("orders")) {
        violations.add(line + ": " + response.body());
      }
    }

    assertThat(violations).isEmpty();
    assertThat(send("two", "GET /group?view=summary").body()).contains("\"topics\":[\"other\"]");
    assertThat(status("two", "DELETE /consumer/" + ownConsumer)).isEqualTo(204);
    assertThat(status("a", "DELETE /consumer/" + foreignConsumer)).isEqualTo(204);
    assertThat(status("a", "DELETE /group/shop")).isEqualTo(204);
  }

  private static String consumerId(String caller, String settings) throws Exception {
    String created = send(caller, "POST /consumer " + settings).body();
    return created.replaceFirst("(?s).*\"consumer_id\":(\\d+).*", "$1");
  }

  @Test
  void errorsNameMissingCredentialOrPermission() throws Exception {
    HttpResponse<String> anonymous = send("n", "GET /topic");
    assertThat(anonymous.headers().firstValue("WWW-Authenticate").orElse("")).contains("Bearer");
    assertThat(anonymous.body()).contains("\"code\":\"unauthenticated\"", "Authorization: Bearer");

    assertThat(send("w", "GET /events?topic=orders").body())
        .contains("\"code\":\"forbidden\"", "consume");
    assertThat(send("s", "POST /events {\"topic\":\"orders\",\"value\":1}").body())
        .contains("produce topic orders", "\"may_be_appended\":false");
  }

  @Test
  void omitsBasicChallengeForScriptRequests() throws Exception {
    HttpRequest scriptRequest =
        request("n", "GET", "/caller").header("X-Requested-With", "console").build();

    HttpResponse<String> rejected = CLIENT.send(scriptRequest, BodyHandlers.ofString());

    assertThat(rejected.statusCode()).isEqualTo(401);
    assertThat(rejected.headers().allValues("WWW-Authenticate"))
        .containsExactly("Bearer realm=\"ottla\"");
    assertThat(send("n", "GET /caller").headers().firstValue("WWW-Authenticate").orElse(""))
        .startsWith("Basic ");
  }

  @Test
  void auditLogRecordsChangesAndDenialsWithoutSecrets() throws Exception {
    String created = send("a", "POST /token {\"name\":\"audited\",\"role\":\"admin\"}").body();
    assertThat(status("w", "DELETE /token/audited")).isEqualTo(403);
    assertThat(status("a", "DELETE /token/audited")).isEqualTo(204);
    assertThat(status("a", "GET /token")).isEqualTo(200);
    assertThat(status("w", "POST /events {\"topic\":\"orders\",\"value\":\"private\"}"))
        .isEqualTo(201);

    String allEntries = send("a", "GET /audit?limit=1000").body();
    String changeEntries = send("a", "GET /audit?outcome=changed&limit=1000").body();

    assertThat(allEntries)
        .contains("\"operation\":\"token.create\",\"cluster\":\"\",\"resource\":\"audited\"")
        .contains("\"operation\":\"token.revoke\",\"cluster\":\"\",\"resource\":\"audited\"")
        .contains("\"error\":\"forbidden\",\"caller\":\"w\"")
        .doesNotContain("private");
    String secret = created.substring(created.indexOf("ottla_"), created.indexOf("\",\"role\""));
    assertThat(secret).hasSizeGreaterThan(20);
    assertThat(allEntries).doesNotContain(secret, "ottla_");
    assertThat(changeEntries).contains("token.revoke").doesNotContain("denied", "GET");
    assertThat(send("a", "GET /audit?outcome=all").body()).contains("\"field\":\"outcome\"");
    assertThat(send("a", "GET /audit?limit=1001").body()).contains("\"field\":\"limit\"");
  }

  @Test
  void acceptsTokenAsBasicAuthPasswordOfAnyUser() throws Exception {
    String credentials = "ada:" + SECRETS.get("o");
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + "/topic"))
            .header(
                "Authorization",
                "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(UTF_8)))
            .build();

    assertThat(CLIENT.send(request, BodyHandlers.ofString()).statusCode()).isEqualTo(200);
  }

  @Test
  void exceedingRateLimitReturnsRetryAfter() throws Exception {
    RateLimits limits =
        new RateLimits(OptionalLong.of(3), OptionalLong.empty(), OptionalLong.empty());
    SECRETS.put(
        "busy",
        tokens
            .create("busy", Permissions.of(Role.OPERATOR), limits, Optional.empty())
            .secret()
            .reveal());
    for (int i = 0; i < 3; i++) {
      assertThat(status("busy", "GET /consumer/999")).isEqualTo(404);
    }

    HttpResponse<String> rejected =
        Awaitility.await()
            .pollInterval(Duration.ofMillis(1))
            .until(
                () -> send("busy", "GET /consumer/999"), response -> response.statusCode() == 429);

    assertThat(rejected.headers().firstValue("Retry-After")).hasValue("1");
    assertThat(rejected.body()).contains("\"code\":\"rate_limited\"");
    assertThat(status("o", "GET /topic")).isEqualTo(200);
  }

  @Test
  void limitsConcurrentRequestsPerToken() throws Exception {
    RateLimits limits =
        new RateLimits(
            OptionalLong.empty(), OptionalLong.empty(), OptionalLong.empty(), OptionalLong.of(1));
    SECRETS.put(
        "single",
        tokens
            .create("single", Permissions.of(Role.OPERATOR), limits, Optional.empty())
            .secret()
            .reveal());
    String path = "/events?topic=orders&partition=0&offset=0&follow=true";
    HttpResponse<InputStream> stream =
        CLIENT.send(
            request("single", "GET", path).header("Accept", "application/x-ndjson").build(),
            BodyHandlers.ofInputStream());
    assertThat(stream.statusCode()).isEqualTo(200);

    HttpResponse<String> rejected = send("single", "GET /topic");

    assertThat(rejected.statusCode()).isEqualTo(429);
    assertThat(rejected.body()).contains("rate_limited", "limit of 1 concurrent requests");
    assertThat(status("o", "GET /topic")).isEqualTo(200);
    stream.body().close();
    Awaitility.await().until(() -> status("single", "GET /topic") == 200);
  }

  @Test
  void scheduleGivesNobodyAPermissionThatTheyLack() throws Exception {
    createToken("rival", Permissions.parse("produce:orders"));
    String create =
        "POST /schedule {\"name\":\"own\",\"cron\":\"0 0 29 2"
            + " *\",\"topic\":\"orders\",\"value\":\"private\"}";
    assertThat(status("s", create)).isEqualTo(403);
    assertThat(status("w", create)).isEqualTo(201);

    assertThat(status("w", "PATCH /schedule/own {\"topic\":\"other\"}")).isEqualTo(403);
    assertThat(status("rival", create)).isEqualTo(409);
    for (String request :
        List.of("PATCH /schedule/own", "POST /schedule/own/run", "DELETE /schedule/own")) {
      assertThat(status("rival", request)).as(request).isEqualTo(403);
      assertThat(status("s", request)).as(request).isEqualTo(404);
    }
    for (String caller : List.of("rival", "d")) {
      assertThat(send(caller, "GET /schedule").body())
          .contains("token:w")
          .doesNotContain("private");
    }
    for (String caller : List.of("w", "r", "o")) {
      assertThat(send(caller, "GET /schedule/own").body()).contains("private");
    }
    assertThat(status("o", "DELETE /schedule/own")).isEqualTo(204);
  }

  @Test
  void revocationEndsStreamsAndLongPolls() throws Exception {
    createToken("guest", Permissions.of(Role.OPERATOR));
    HttpResponse<InputStream> stream =
        CLIENT.send(
            request("guest", "GET", "/events?topic=orders&partition=0&offset=0&follow=true")
                .header("Accept", "application/x-ndjson")
                .build(),
            BodyHandlers.ofInputStream());
    assertThat(stream.statusCode()).isEqualTo(200);
    CompletableFuture<Void> streamEnded =
        CompletableFuture.runAsync(() -> {
          try (InputStream body = stream.body()) {
            body.readAllBytes();
          } catch (IOException e) {
            // Expected: the server closed the stream.
          }
        });
    CompletableFuture<HttpResponse<String>> longPoll =
        CLIENT.sendAsync(
            request("guest", "GET", "/events?topic=other&wait_ms=50000").build(),
            BodyHandlers.ofString());
    Awaitility.await().until(() -> server.inFlightRequests() >= 2);

    tokens.revoke("guest");

    Awaitility.await().until(() -> streamEnded.isDone() && longPoll.isDone());
    assertThat(longPoll.handle((response, _) -> response != null && response.statusCode() == 200))
        .as("the poll ran until the end of its wait")
        .isCompletedWithValue(false);
    assertThat(status("guest", "GET /topic")).isEqualTo(401);
  }

  @Test
  void concurrentTopicChangesByTwoPrincipalsAreBothApplied() throws Exception {
    try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int bytes = 1_000_001; bytes <= 1_000_020; bytes++) {
        String retention = "\"retention_bytes\":" + bytes;
        String record = "\"max_record_bytes\":" + bytes;

        var operatorUpdate =
            executor.submit(() -> status("o", "PATCH /topic/other {" + retention + "}"));
        assertThat(status("a", "PATCH /topic/other {" + record + "}")).isEqualTo(200);
        assertThat(operatorUpdate.get()).isEqualTo(200);

        assertThat(send("a", "GET /topic/other").body()).contains(retention, record);
      }
    }
  }
}
