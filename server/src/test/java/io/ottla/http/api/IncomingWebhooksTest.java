package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.standardwebhooks.Webhook;
import io.ottla.platform.memory.MemoryBudget;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * End-to-end tests of incoming webhooks. In a request, {@code $} stands for the test's own name.
 */
class IncomingWebhooksTest {
  @RegisterExtension static final SharedDeployment DEPLOYMENT = new SharedDeployment();

  private static final String SECRET = "whsec_" + "A".repeat(32);
  private static final String NEXT_SECRET = "whsec_" + "B".repeat(32);
  private static final String STORED = "{\"stored\":1,\"repeated_count\":0}\n";
  private static final String REPEATED = "{\"stored\":0,\"repeated_count\":1}\n";

  private final String name = "i-" + UUID.randomUUID();
  private Api api = DEPLOYMENT.api();

  @BeforeAll
  static void createCluster() {
    DEPLOYMENT.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void createTopic() {
    send("POST", "/topic", "{'name':'$','partitions':1}").ok(201);
  }

  @Test
  void githubFormIsStoredOnceAsJsonWithItsEventType() throws Exception {
    create("github", ",'key_from':'/a'").ok(201);
    String form = "payload=%7B%22a%22%3A%22%C3%A9+%2B%22%7D";
    String[] headers = {
      "Content-Type",
      "application/x-www-form-urlencoded",
      "X-Hub-Signature-256",
      "sha256=" + hmac(form),
      "X-GitHub-Delivery",
      "d1",
      "X-GitHub-Event",
      "push",
      "Idempotency-Key",
      "of the provider"
    };

    assertThat(deliver(form, headers).text()).isEqualTo(STORED);
    assertThat(deliver(form, headers).text()).isEqualTo(REPEATED);
    deliver(form + "x", headers).problem(401, "invalid_signature");

    assertThat(events().findValuesAsString("key")).containsExactly("é +");
    assertThat(events().findValue("value")).hasToString("{\"a\":\"é +\"}");
    assertThat(events().findValuesAsString("content-type")).containsExactly("application/json");
    assertThat(events().findValue("headers").propertyNames())
        .containsExactly("content-type", "x-github-event", "ottla-id");
    assertThat(describe().toString())
        .contains("\"accepted\":1,\"repeated_count\":1,\"rejected\":1");
    assertThat(api.get("/metrics").text())
        .contains("outcome=\"rejected\",webhook=\"" + name + "\"} 1");
  }

  @Test
  void githubDeliveriesWithTheSameBodyAreStoredOnceEach() throws Exception {
    create("github", "").ok(201);

    for (String delivery : List.of("d1", "d2", "d2")) {
      deliverSigned("{}", "X-GitHub-Delivery", delivery).ok(200);
    }
    deliverSigned("{}").invalid("id_from");

    assertThat(events().findValuesAsString("ottla-id")).containsExactly("d1", "d2");
  }

  @Test
  void hmacMergesEqualBodiesOnlyOnRequest() throws Exception {
    create("hmac", ",'signature_header':'X-Signature'").ok(201);

    assertThat(deliver("1", "X-Signature", hmac("1")).text()).isEqualTo(STORED);
    assertThat(deliver("1", "X-Signature", hmac("1")).text()).isEqualTo(STORED);
    send("PATCH", "/incoming-webhook/$", "{'id_from':'body:sha256'}").ok(200);

    assertThat(deliver("1", "X-Signature", hmac("1")).text()).isEqualTo(STORED);
    assertThat(deliver("1", "X-Signature", hmac("1")).text()).isEqualTo(REPEATED);
  }

  /** The secret, challenge and response are the specification's example. */
  @Test
  void endpointVerificationIsAnsweredWithTheNewestSecretAndNotStored() throws Exception {
    create("standard_webhooks", "").ok(201);
    send("PATCH", "/incoming-webhook/$", "{'secret':'whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw'}")
        .ok(200);
    String challenge = "0njH7N3kV5eXPB+/eh+eoA2Ahvz2JgNp0iC/BLOl6yM=";

    HttpResponse<Void> response = handshake("POST", "webhook-challenge", challenge);

    assertThat(response.statusCode()).isEqualTo(204);
    assertThat(response.headers().allValues("webhook-challenge-response"))
        .containsExactly("v1,2WoO4Z1kjgoudcvk4PX/8LDD6FNJDEUHMtYqZpNx/FA=");
    assertThat(deliverSigned("{}", "webhook-challenge", challenge).status()).isEqualTo(204);
    assertThat(events()).isEmpty();
  }

  @Test
  void slacksCertificateCheckIsAnsweredAndNotStored() throws Exception {
    create("slack", "").ok(201);

    for (String check : List.of("ssl_check=1&token=t", "token=t&ssl_check=1&payload=1")) {
      assertThat(deliver(check).status()).isEqualTo(200);
      assertThat(deliverAsSlack(check).status()).isEqualTo(200);
    }
    assertThat(events()).isEmpty();

    for (String other : List.of("ssl_check=10", "text=ssl_check=1", "{\"a\":\"&ssl_check=1&\"}")) {
      deliver(other).problem(401, "invalid_signature");
    }
  }

  @Test
  void handshakeOfAnotherProviderIsAnOrdinaryRequest() {
    create("password", "").ok(201);

    deliver("ssl_check=1", "webhook-challenge", "c").problem(401, "invalid_signature");
  }

  @Test
  void slackVerifiesItsUrlAndSendsEventsCommandsAndInteractions() throws Exception {
    create("slack", "").ok(201);
    String verification = "{\"type\":\"url_verification\",\"challenge\":\"3eZb\"}";

    assertThat(deliverAsSlack(verification).text()).isEqualTo("3eZb");
    deliver(verification).problem(401, "invalid_signature");
    for (String body :
        List.of("{\"a\":1}", "{\"a\":1}", "command=%2Fgo&text=", "payload=%5B2%5D")) {
      assertThat(deliverAsSlack(body))
          .returns(200, Api.Response::status)
          .returns("", Api.Response::text);
    }
    for (String body : List.of("a=%", "payload=%2", "payload=%FF", "a=1" + "&".repeat(100))) {
      deliverAsSlack(body).invalid("body");
    }

    assertThat(events().findValues("value"))
        .map(JsonNode::toString)
        .containsExactly("{\"a\":1}", "{\"command\":\"/go\",\"text\":\"\"}", "[2]");
  }

  @ParameterizedTest
  @ValueSource(strings = {"X-Shopify-", "Shopify-"})
  void shopifyEventsWithTheSameBodyAreStoredOnceEach(String prefix) throws Exception {
    create("shopify", "").ok(201);

    for (String topic : List.of("orders/create", "orders/paid", "orders/paid")) {
      String signature = base64Hmac("{}");
      deliver(
              "{}",
              prefix + "Hmac-Sha256",
              signature,
              prefix + "Topic",
              topic,
              prefix + "Webhook-Id",
              topic)
          .ok(200);
    }

    assertThat(events().findValuesAsString("x-shopify-topic"))
        .containsExactly("orders/create", "orders/paid");
  }

  @Test
  void gitlabsTokenIsCheckedAndNeverStored() {
    create("gitlab", "").ok(201);
    String[] headers = {
      "X-Gitlab-Token", SECRET, "Idempotency-Key", "1", "X-Gitlab-Event", "Push Hook"
    };

    assertThat(deliver("{}", headers).text()).isEqualTo(STORED);
    assertThat(deliver("{}", headers).text()).isEqualTo(REPEATED);
    deliver("{}", "X-Gitlab-Token", NEXT_SECRET).problem(401, "invalid_signature");

    assertThat(events().toString()).contains("Push Hook").doesNotContain(SECRET);
  }

  @Test
  void hmacHasAChosenHeaderAndEncoding() throws Exception {
    create("hmac", "").invalid("signature_header");
    create("hmac", ",'signature_header':'Linear-Signature'").ok(201);

    deliver("1", "Linear-Signature", hmac("1")).ok(200);
    send("PATCH", "/incoming-webhook/$", "{'signature_encoding':'base64'}").ok(200);

    deliver("2", "Linear-Signature", hmac("2")).problem(401, "invalid_signature");
    deliver("2", "Linear-Signature", base64Hmac("2")).ok(200);
    deliver("3", "Linear-Signature", "sha256=" + base64Hmac("3")).ok(200);
    String export = api.get("/manifest").text();
    assertThat(export).contains("linear-signature", "base64");
    assertThat(api.post("/manifest", export).ok(200).get("changes")).isEmpty();
  }

  @Test
  void cloudEventsSenderGetsConsentAndMayThenNameItselfAsOrigin() throws Exception {
    assertThat(handshake().statusCode()).isEqualTo(404);
    create("password", "").ok(201);

    HttpResponse<Void> consent = handshake();

    assertThat(consent.statusCode()).isEqualTo(200);
    assertThat(consent.headers().firstValue("WebHook-Allowed-Origin")).contains("*");
    assertThat(consent.headers().firstValue("WebHook-Allowed-Rate")).contains("*");
    String bearer = "Bearer " + SECRET;
    deliver("1", "Authorization", bearer, "Origin", "eventgrid.azure.net").ok(200);
    for (String page : List.of("https://example.org", "null")) {
      assertThat(deliver("1", "Authorization", bearer, "Origin", page).status()).isEqualTo(403);
    }
  }

  private HttpResponse<Void> handshake() throws Exception {
    return handshake("OPTIONS", "WebHook-Request-Origin", "eventgrid.azure.net");
  }

  private HttpResponse<Void> handshake(String method, String header, String value)
      throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(DEPLOYMENT.url().resolve("/ingest/" + name))
            .method(method, HttpRequest.BodyPublishers.noBody())
            .header(header, value)
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(request, HttpResponse.BodyHandlers.discarding());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"source=shop", "a=1&a=2&b=%FF&id=3&cluster=c1", "access_token=x&raw"})
  void queryOfAProviderIsIgnored(String query) {
    create("password", "").ok(201);

    api.post("/ingest/" + name + "?" + query, new byte[] {'1'}, "Authorization", "Bearer " + SECRET)
        .ok(200);
  }

  @Test
  void stripeRedeliveryIsRecognizedAlthoughItsBodyDiffers() throws Exception {
    create("stripe", ",'key_from':'/data/customer'").ok(201);
    String body = " {\"id\":\"evt_1\",\"data\":{\"customer\":42},\"pending_webhooks\":%s}";
    long now = Instant.now().getEpochSecond();

    assertThat(deliverAsStripe(body.formatted(2), now).text()).isEqualTo(STORED);
    assertThat(deliverAsStripe(body.formatted(1), now).text()).isEqualTo(REPEATED);
    deliverAsStripe(body.formatted(2), now - 3600).problem(401, "invalid_signature");

    assertThat(events().findValuesAsString("key")).containsExactly("42");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {"stripe | \"\"", "standard_webhooks | \"\"", "github | ,'id_from':'body:sha256'"})
  void unsignedHeadersDoNotMakeAReplayANewEvent(String verification, String settings)
      throws Exception {
    send("PATCH", "/topic/$", "{'partitions':8}").ok(200);
    create(verification, settings).ok(201);
    String body = "{\"id\":\"evt_1\"}";
    deliverSigned(body, "X-GitHub-Delivery", "first").ok(200);

    for (int i = 0; i < 8; i++) {
      String headers =
          "ce-specversion 1.0 ce-source s ce-type t ce-id $ ce-partitionkey $ X-GitHub-Delivery $";
      assertThat(deliverSigned(body, headers.replace("$", "u" + i).split(" ")).text())
          .isEqualTo(REPEATED);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"%s", "[%s]"})
  void signedBodyDecidesWhetherItHasCloudEvents(String format) throws Exception {
    create("standard_webhooks", "").ok(201);
    String event = "{'specversion':'1.0','id':'1','source':'/s','type':'t','partitionkey':'k'}";
    String body = format.formatted(event).replace('\'', '"');

    assertThat(deliverSigned(body, "Content-Type", "text/plain").text()).isEqualTo(STORED);
    for (String type : List.of("cloudevents+json", "cloudevents-batch+json")) {
      assertThat(deliverSigned(body, "Content-Type", "application/" + type).text())
          .isEqualTo(REPEATED);
    }

    assertThat(events().findValuesAsString("key")).containsExactly("k");
  }

  @Test
  void operatorCanChooseUnsignedHeadersForKeyAndId() throws Exception {
    create("github", ",'id_from':'X-GitHub-Delivery','key_from':'ce-partitionkey'").ok(201);

    deliverSigned("1", "X-GitHub-Delivery", "d1", "ce-partitionkey", "a").ok(200);
    deliverSigned("1", "X-GitHub-Delivery", "d2", "ce-partitionkey", "b").ok(200);

    assertThat(events().findValuesAsString("key")).containsExactly("a", "b");
  }

  @ParameterizedTest
  @ValueSource(strings = {"webhook-", "svix-"})
  void acceptsTheSignatureOfTheStandardWebhooksLibrary(String prefix) throws Exception {
    create("standard_webhooks", "").ok(201);
    long now = Instant.now().getEpochSecond();
    String signatures = "v1,AA== " + new Webhook(SECRET).sign("m1", now, "<é/>");

    deliver(
            "<é/>",
            prefix + "id",
            "m1",
            prefix + "timestamp",
            Long.toString(now),
            prefix + "signature",
            signatures,
            "Content-Type",
            "text/xml")
        .ok(200);

    assertThat(events().findValuesAsString("ottla-id")).containsExactly("m1");
  }

  @Test
  void binaryAndEmptyBodiesAreValuesAndKeepTheirTraceContext() {
    create("password", "").ok(201);
    String basic = "Basic " + Base64.getEncoder().encodeToString(("any:" + SECRET).getBytes(UTF_8));
    String parent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

    api.post("/ingest/" + name, new byte[] {-1}, "Authorization", basic, "traceparent", parent)
        .ok(200);
    deliverWith(SECRET, "").ok(200);
    deliver("x", "Content-Encoding", "zstd").problem(415, "unsupported_encoding");

    assertThat(events().toString())
        .contains("\"value_base64\":\"/w==\"", "\"value_base64\":\"\"", parent)
        .doesNotContain(basic, SECRET);
  }

  @Test
  void onlyJsonLosesItsSurroundingWhitespace() {
    create("password", "").ok(201);

    deliverWith(SECRET, " {\"a\":1}\r\n").ok(200);
    deliverWith(SECRET, "a\n").ok(200);

    assertThat(events().toString()).contains("\"value\":{\"a\":1}", "\"value_base64\":\"YQo=\"");
  }

  @Test
  void forgedRequestsDoNotHideOtherRejections() {
    create("password", ",'id_from':'/id'").ok(201);
    deliverWith(SECRET, "{'id':'private'}").ok(200);

    for (String body : List.of("", "{", "{}", "[]", "{'id':''}", "{'id':{}}", "id=1")) {
      deliverWith(SECRET, body).invalid("id_from");
    }
    deliverWith(SECRET, "{'id':'private','other':1}").problem(422, "id_reused");
    api.delete("/topic/" + name);
    deliverWith(SECRET, "{'id':1}").problem(404, "topic_not_found");
    for (int i = 0; i < 12; i++) {
      deliverWith("guess" + i, "{}").problem(401, "invalid_signature");
    }

    assertThat(describe().findValuesAsString("code"))
        .containsExactlyInAnyOrder(
            "invalid_signature", "topic_not_found", "id_reused", "invalid_request");
    assertThat(describe().toString()).contains("\"topic_exists\":false").doesNotContain("private");
    assertThat(api.get("/audit").text()).doesNotContain("/ingest/");
  }

  @Test
  @Tag("soak")
  void stalledAnonymousBodiesLeaveMemoryForProducersAndProviders() throws Exception {
    create("password", ",'id_from':'/id'").ok(201);
    byte[] start =
        "POST /ingest/none HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1048576\r\n\r\n"
            .getBytes(UTF_8);
    // Each connection holds 1 MiB, less the initial buffer. Together they fill the anonymous share.
    long heldBytes = (1 << 20) - 4096;
    long count = MemoryBudget.ofThisProcess().requestBytes() / 100 * 25 / heldBytes;
    List<Socket> sockets = new ArrayList<>();
    try {
      for (long i = 0; i < count; i++) {
        sockets.add(new Socket(InetAddress.getLoopbackAddress(), DEPLOYMENT.port()));
        sockets.getLast().getOutputStream().write(Arrays.copyOf(start, 300_000));
      }
      await().until(() -> DEPLOYMENT.inFlightRequests() >= count);

      send("POST", "/events", "{'topic':'$','value':'" + "x".repeat(900_000) + "'}").ok(201);
      // A stalled client is disconnected only once the server has read enough to fill the share.
      do {
        deliverWith(SECRET, "x".repeat(1 << 20)).invalid("id_from");
      } while (DEPLOYMENT.inFlightRequests() >= count);
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  @Test
  void secretIsRotatedRevokedAndNeverShown() {
    create("password", "").ok(201);
    create("password", "").problem(409, "incoming_webhook_exists");

    for (int attempt = 0; attempt < 2; attempt++) {
      send("PATCH", "/incoming-webhook/$", "{'secret':'" + NEXT_SECRET + "'}").ok(200);
    }
    deliverWith(SECRET, "1").ok(200);
    send("PATCH", "/incoming-webhook/$", "{'previous_secret_ttl_ms':0}").ok(200);

    deliverWith(SECRET, "1").problem(401, "invalid_signature");
    deliverWith(NEXT_SECRET, "1").ok(200);
    for (String path : List.of("/audit", "/incoming-webhook", "/manifest")) {
      assertThat(api.get(path).text()).as(path).contains(name).doesNotContain(SECRET, NEXT_SECRET);
    }
    assertThat(api.delete("/incoming-webhook/" + name).status()).isEqualTo(204);
    deliverWith(NEXT_SECRET, "1").problem(404, "incoming_webhook_not_found");
  }

  @Test
  void settingsThatWouldLeakOrHaveNoEffectAreRejected() {
    create("github", "").ok(201);

    for (String setting :
        List.of(
            "'secret':'short'",
            "'secret':'\\u0024{STRIPE_WEBHOOK_SECRET}'",
            "'secret':'\\u0024STRIPE_WEBHOOK_SECRET'",
            "'verification':'stripe'",
            "'verification':'none'",
            "'tolerance_ms':5000",
            "'signature_header':'X-Signature'",
            "'signature_encoding':'base32'",
            "'keep_headers':['X-Gitlab-Token']",
            "'previous_secret_ttl_ms':5000",
            "'id_from':'data/id'",
            "'id_from':'/~2'",
            "'key_from':'Authorization'",
            "'keep_headers':['Cookie']",
            "'keep_headers':['ottla-id']")) {
      send("PATCH", "/incoming-webhook/$", "{" + setting + "}").invalid(setting.split("'", -1)[1]);
    }
    send("PATCH", "/incoming-webhook/$", "{'topic':'none'}").problem(404, "topic_not_found");
    send("PATCH", "/incoming-webhook/$", "{'topic':'__consumer_offsets'}")
        .problem(403, "internal_topic");
  }

  @Test
  void manifestNeedsForceToMergeEqualBodies() {
    create("github", "").ok(201);
    String manifest =
        "{'yaml':'{incoming_webhooks: [{name: $, id_from: body:sha256}]}','force':%s}";

    send("POST", "/manifest", manifest.formatted(false)).problem(409, "data_loss_not_allowed");
    assertThat(send("POST", "/manifest", manifest.formatted(true)).ok(200).get("changes"))
        .hasSize(1);
  }

  @Test
  void manifestCreatesWebhookAndItsExportChangesNothing() {
    String manifest =
        "{'yaml':'{topics: [{name: $-new}], incoming_webhooks: [{name: $, topic: $-new,"
            + " verification: password, secret: "
            + SECRET
            + "}]}'}";

    assertThat(send("POST", "/manifest", manifest).ok(200).toString())
        .contains("incoming_webhook")
        .doesNotContain(SECRET);

    deliverWith(SECRET, "1").ok(200);
    for (boolean withSecrets : List.of(false, true)) {
      String export = api.get("/manifest?with_secrets=" + withSecrets).text();
      assertThat(export.contains(SECRET)).isEqualTo(withSecrets);
      assertThat(api.post("/manifest", export).ok(200).get("changes")).isEmpty();
    }
  }

  @Test
  @Tag("soak")
  void everyNodeVerifiesDeduplicatesAndReportsRequests(@TempDir Path directory) throws Exception {
    InstantSource clock = InstantSource.system();
    try (EmbeddedNodes nodes = EmbeddedNodes.bootstrap(directory, clock, clock, clock)) {
      nodes.createCluster("c1");
      api = nodes.api(1);
      createTopic();
      create("password", ",'id_from':'/id'").ok(201);
      send(
              "PATCH",
              "/incoming-webhook/$",
              "{'secret':'" + NEXT_SECRET + "','previous_secret_ttl_ms':0}")
          .ok(200);

      for (int node : nodes.ids()) {
        api = nodes.api(node);
        deliverWith(SECRET, "{'id':2}").problem(401, "invalid_signature");
        deliverWith(NEXT_SECRET, "{'id':1}").ok(200);
      }

      assertThat(events()).hasSize(1);
      assertThat(describe().toString())
          .contains("\"accepted\":1,\"repeated_count\":2,\"rejected\":3");

      nodes.stop(1);
      nodes.stop(2);
      assertThat(deliverWith(NEXT_SECRET, "{'id':3}").problem(503, "no_leader").toString())
          .contains("cannot confirm that the secret is still valid");
    }
  }

  private Api.Response create(String verification, String moreFields) {
    return send(
        "POST",
        "/incoming-webhook",
        "{'name':'$','topic':'$','verification':'%s','secret':'%s'%s}"
            .formatted(verification, SECRET, moreFields));
  }

  private Api.Response deliver(String body, String... headers) {
    return api.post("/ingest/" + name, body.getBytes(UTF_8), headers);
  }

  private Api.Response deliverWith(String password, String body) {
    return deliver(body.replace('\'', '"'), "Authorization", "Bearer " + password);
  }

  private Api.Response deliverAsStripe(String body, long seconds) throws Exception {
    return deliver(body, "Stripe-Signature", "t=" + seconds + ",v1=" + hmac(seconds + "." + body));
  }

  private Api.Response deliverAsSlack(String body) throws Exception {
    String now = Long.toString(Instant.now().getEpochSecond());
    String signature = "v0=" + hmac("v0:" + now + ":" + body);
    return deliver(body, "X-Slack-Request-Timestamp", now, "X-Slack-Signature", signature);
  }

  private static String base64Hmac(String content) throws Exception {
    return Base64.getEncoder().encodeToString(HexFormat.of().parseHex(hmac(content)));
  }

  /** Sends a request with the signatures of all methods. */
  private Api.Response deliverSigned(String body, String... unsignedHeaders) throws Exception {
    long now = Instant.now().getEpochSecond();
    List<String> headers = new ArrayList<>(List.of(unsignedHeaders));
    headers.addAll(List.of("X-Hub-Signature-256", "sha256=" + hmac(body)));
    headers.addAll(List.of("Stripe-Signature", "t=" + now + ",v1=" + hmac(now + "." + body)));
    headers.addAll(List.of("webhook-id", "m1", "webhook-timestamp", Long.toString(now)));
    headers.addAll(List.of("webhook-signature", new Webhook(SECRET).sign("m1", now, body)));
    return deliver(body, headers.toArray(String[]::new));
  }

  private static String hmac(String content) throws Exception {
    Mac mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(SECRET.getBytes(UTF_8), mac.getAlgorithm()));
    return HexFormat.of().formatHex(mac.doFinal(content.getBytes(UTF_8)));
  }

  private JsonNode describe() {
    return api.get("/incoming-webhook/" + name).ok(200);
  }

  private JsonNode events() {
    return api.get("/events?partition=0&offset=0&topic=" + name).ok(200).get("events");
  }

  private Api.Response send(String method, String path, String body) {
    return api.send(method, path.replace("$", name), body.replace("$", name).replace('\'', '"'));
  }
}
