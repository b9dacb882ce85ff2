package io.ottla.http.api;

import static io.ottla.driver.Api.urlEncode;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.ottla.cluster.api.KeyIndex;
import io.ottla.content.filter.Filter;
import io.ottla.content.filter.Filter.Verdict;
import io.ottla.content.filter.ReadFilter;
import io.ottla.driver.EventSource;
import io.ottla.http.server.HttpServer;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.QuotaTracker;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Owner;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.oidc.JwtAuthenticator;
import io.ottla.security.oidc.ProviderConfig;
import io.ottla.security.token.TestTokenRegistries;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.TokenRegistry;
import io.ottla.security.token.Tokens;
import io.ottla.service.fetch.reader.FilteredScan;
import io.ottla.service.fetch.reader.FilteredScans;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.index.IndexLookup;
import io.ottla.storage.index.IndexQuery;
import io.ottla.testkit.HangTimeout;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests what the browser of an end user can see with a JWT that has read grants. */
class ReadGrantTest {
  private static final String ISSUER = "https://app.example.org";
  private static final Map<String, String> PERMISSIONS =
      Map.of(
          "admin",
          "admin",
          "mine",
          "read:orders?mine read:live?mine",
          "team",
          "read:orders?team",
          "unpinned",
          "read:orders?unpinned",
          "all",
          "read:orders",
          "typo",
          "read:orders?unknown",
          "writer",
          "produce:orders");

  private static volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private static ECKey key;
  @AutoClose private static EmbeddedDeployment server;
  @AutoClose private static TokenRegistry registry;
  private static Api api;
  private static String storedToken;
  private static String limitedToken;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    key = new ECKeyGenerator(Curve.P_256).generate();
    Path keys = Files.writeString(directory.resolve("keys.json"), new JWKSet(key).toString());
    Map<String, Permissions> permissions = new HashMap<>();
    PERMISSIONS.forEach((name, text) -> permissions.put(name, Permissions.parse(text)));
    var provider =
        new JwtAuthenticator(
            List.of(
                new ProviderConfig(
                    ISSUER,
                    List.of("ottla"),
                    Optional.of(keys.toString()),
                    List.of(),
                    "groups",
                    permissions,
                    RateLimits.NONE,
                    Optional.empty())),
            () -> now);
    var tokens =
        new Tokens(
            new TokenFile(new SystemDisk(), directory.resolve("tokens.json")),
            InstantSource.system());
    storedToken =
        tokens
            .create("ada", Permissions.parse("read:orders?mine"), Optional.empty())
            .secret()
            .reveal();
    var limits = new RateLimits(OptionalLong.empty(), OptionalLong.empty(), OptionalLong.of(1024));
    limitedToken =
        tokens
            .create("limited", Permissions.parse("read:large?mine"), limits, Optional.empty())
            .secret()
            .reveal();
    registry = TestTokenRegistries.start(tokens.file(), InstantSource.system(), new AuditLog());
    server =
        EmbeddedDeployment.open(
            directory.resolve("data"),
            new HttpServer.Security(
                AuthenticatorChain.of(List.of(registry, provider), Optional.empty()),
                Optional.of(tokens),
                Optional.empty(),
                AllowedOrigins.of("127.0.0.1"),
                new AuditLog()));
    api = server.api();

    post("/cluster", "{'name':'c1','num_brokers':1}").ok(201);
    for (String topic : List.of("orders", "live", "large")) {
      post("/topic", "{'name':'" + topic + "','partitions':1}").ok(201);
    }
    post(
            "/events?topic=orders",
            """
            {'events':[{'key':'ada','value':{'name':'own'}},
                       {'key':'bob','value':{'name':'foreign','pin':1234}},
                       {'key':'bob','value':{'name':'shared','team':'red'}},
                       {'value':{'name':'keyless'}}]}\
            """)
        .ok(201);
  }

  @ParameterizedTest
  @CsvSource({
    "mine, own",
    "team, shared",
    "mine team typo, own shared",
    "mine all, own foreign shared keyless"
  })
  void grantsAreAlternatives(String groups, String expected) throws Exception {
    String query = "topic=orders&filter=true&access_token=" + jwt("ada", groups, 60);

    for (String route : List.of("/events?", "/search?")) {
      List<String> names = new ArrayList<>();
      JsonNode page = api.get(route + query).ok(200);
      names.addAll(page.findValuesAsString("name"));
      while (page.has("scan_limit_reached") || page.path("remaining_events").asInt(0) > 0) {
        String cursor =
            page.required(route.equals("/search?") ? "next_cursor" : "cursor").asString();
        page = api.get(route + query + "&cursor=" + cursor).ok(200);
        names.addAll(page.findValuesAsString("name"));
      }
      assertThat(names).as(route).containsExactlyInAnyOrder(expected.split(" "));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"/events?", "/events?partition=0&", "/search?"})
  void errorCountsRevealNothingAboutForeignEvents(String route) throws Exception {
    String probe = urlEncode("has(value.pin) && value.pin > 1000 && size(value.pin) > 0");

    JsonNode page =
        api.get(
                route
                    + "topic=orders&filter="
                    + probe
                    + "&access_token="
                    + jwt("ada", "mine team", 60))
            .ok(200);

    assertThat(page.has("filter_errors")).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"mine, ada, own", "mine, bob, ''", "team, bob, shared", "all, bob, foreign shared"})
  void readByKeyReturnsOnlyGrantedEvents(String groups, String wanted, String expected)
      throws Exception {
    String query = "/events?topic=orders&key=" + wanted + "&access_token=" + jwt("ada", groups, 60);

    List<String> oldest = api.get(query).ok(200).findValuesAsString("name");
    List<String> newest = api.get(query + "&order=newest").ok(200).findValuesAsString("name");

    assertThat(String.join(" ", oldest)).isEqualTo(expected);
    assertThat(newest).isEqualTo(oldest.reversed());
  }

  @Test
  void onlyTheKeysOfItsGrantNarrowARead() {
    var granted = Filter.compileForGrant("key == auth.sub").withClaims(Map.of("sub", "ada"));
    var team = Filter.compileForGrant("value.team == 'red'");
    List<IndexQuery> queries = new ArrayList<>();
    KeyIndex index =
        (_, _, query, from, to, _) -> {
          queries.add(query);
          return IndexLookup.unindexed(from, to);
        };

    for (Filter grant : List.of(granted, team)) {
      var filter =
          new ReadFilter(
              Optional.of(List.of(grant)), Optional.empty(), Optional.of(UTF_8.encode("bob")));
      new FilteredScans(FilteredScans.DEFAULT_TIME_LIMIT)
          .start(filter, index, _ -> "orders", Permissions.ALL, QuotaTracker.UNLIMITED)
          .candidates(new PartitionId(new UUID(0, 0), 0))
          .ifPresent(candidates -> candidates.first(null, 0, 1));
    }

    assertThat(queries).map(IndexQuery::values).containsExactly(Set.of(UTF_8.encode("ada")));
  }

  @Test
  void unknownFilterAllowsNothing() throws Exception {
    api.get("/events?topic=orders&access_token=" + jwt("ada", "typo", 60))
        .problem(403, "forbidden");
    post("/token", "{'name':'x','grants':['read:orders?unknown']}").invalid("grants");
    post("/token", "{'name':'x','grants':['consume:orders@g?mine']}").invalid("grants");
    assertThat(post("/token", "{'name':'x','grants':['read:orders?mine']}").ok(201).toString())
        .contains("read:orders?mine");
  }

  @Test
  void grantThatNamesAQueueInsteadOfItsTopicIsRejected() throws Exception {
    post("/queue", "{'name':'alerts','topics':['large']}").ok(201);
    post("/queue", "{'name':'large','topics':['large']}").ok(201);

    JsonNode problem = post("/token", "{'name':'y','grants':['consume:alerts']}").invalid("grants");

    assertThat(problem.get("detail").asString()).contains("consume:large@alerts");
    post("/token", "{'name':'y','grants':['consume:large','consume:other/alerts','consume:later']}")
        .ok(201);
  }

  @Test
  void rejectionNamesTheRequiredRole() throws Exception {
    String[] header = {"Authorization", "Bearer " + storedToken};

    assertThat(api.post("/topic", new byte[0], header).problem(403, "forbidden").toString())
        .contains("the role operator");
    assertThat(api.post("/token", new byte[0], header).problem(403, "forbidden").toString())
        .contains("the role admin");
  }

  @Test
  void cursorDoesNotOpenAnotherTopic() throws Exception {
    String token = "&access_token=" + jwt("ada", "mine all", 60);
    String cursor = api.get("/events?topic=live" + token).ok(200).required("cursor").asString();

    api.get("/events?topic=orders&cursor=" + cursor + token).problem(404, "topic_not_found");
  }

  @Test
  void onlyShortLivedReadOnlyJwtsAreAcceptedInUrls() throws Exception {
    for (String token :
        List.of(
            storedToken,
            jwt("ada", "mine", 90),
            jwt("ada", "mine writer", 5),
            jwt("ada", "mine admin", 5))) {
      assertThat(
              api.get("/events?topic=orders&access_token=" + token)
                  .problem(401, "unauthenticated")
                  .toString())
          .doesNotContain(token);
      assertThat(api.getWithToken(jwt("root", "admin", 5), "/audit").ok(200).toString())
          .contains("/events")
          .doesNotContain(token);
    }
    assertThat(
            api.getWithToken(storedToken, "/events?topic=orders")
                .ok(200)
                .findValuesAsString("name"))
        .containsExactly("own");
  }

  @Test
  void skippedBytesCountAgainstTheRateLimit() throws Exception {
    post("/events?topic=large", "{'value':'" + "x".repeat(900_000) + "'}").ok(201);

    assertThat(api.getWithToken(limitedToken, "/events?topic=large").ok(200).required("events"))
        .isEmpty();
    api.getWithToken(limitedToken, "/events?topic=large").problem(429, "rate_limited");
  }

  @Test
  void streamEndsWithItsTokenAndResumesWithTheNext() throws Exception {
    String lastId;
    try (EventSource stream = open("ada", "")) {
      post("/events?topic=live", "{'events':[{'key':'bob','value':1},{'key':'ada','value':2}]}")
          .ok(201);
      assertThat(
              stream.readEvent(HangTimeout.DURATION).orElseThrow().json().required("value").asInt())
          .isEqualTo(2);
      lastId = stream.lastId();

      now = now.plus(Duration.ofHours(2));
      await().until(() -> server.inFlightRequests() == 0);
    }
    post("/events?topic=live", "{'events':[{'key':'bob','value':3},{'key':'ada','value':4}]}")
        .ok(201);

    try (EventSource stream = open("ada", lastId)) {
      assertThat(
              stream.readEvent(HangTimeout.DURATION).orElseThrow().json().required("value").asInt())
          .isEqualTo(4);
      assertThat(
              api.getWithToken(jwt("root", "admin", 5), "/consumer").ok(200).required("consumers"))
          .isEmpty();
    }
  }

  @Test
  void oneUserCannotTakeTheStreamsOrMemoryOfOthers() throws Exception {
    String path = "/events?topic=live&access_token=";
    String token = jwt("eve", "mine", 60);
    List<EventSource> streams = new ArrayList<>();
    try {
      for (int i = 0; i < 32; i++) {
        streams.add(EventSource.open(url(), path + token, ""));
      }

      api.get(path + jwt("eve", "mine", 30)).problem(429, "rate_limited");
      api.get(path + jwt("bob", "mine", 60)).ok(200);
      assertThat(api.send("GET", path + jwt("bob", "mine", 60), "{}" + " ".repeat(20_000)).status())
          .isEqualTo(413);
    } finally {
      for (EventSource stream : streams) {
        stream.close();
      }
    }
  }

  /** The test holds the permit of a long scan by Mallory, behind which her other requests wait. */
  @ParameterizedTest
  @ValueSource(strings = {"/events", "/search"})
  void scansOfOneUserWaitForEachOtherWhileOtherUsersAreServed(String route) throws Exception {
    String path = route + "?topic=orders&access_token=";
    String token = jwt("mallory", "mine", 60);
    Permissions mallory =
        Permissions.parse("read:orders").assignedTo(Owner.of("provider", "mallory"));
    FilteredScan longScan =
        server
            .services()
            .filteredScans()
            .start(ReadFilter.NONE, KeyIndex.NONE, _ -> "orders", mallory, QuotaTracker.UNLIMITED);
    await().until(() -> server.inFlightRequests() == 0);

    try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      longScan.resume(UUID.randomUUID());
      try {
        for (int i = 0; i < 20; i++) {
          executor.execute(() -> api.get(path + token));
        }
        await().until(() -> server.inFlightRequests() == 20);

        api.get(path + jwt("ada", "mine", 60)).ok(200);
      } finally {
        longScan.pause();
      }
    }
  }

  @Test
  void metricCountsTheErrorsOfAGrantsFilter() throws Exception {
    FilteredScans scans = server.services().filteredScans();
    long before = scans.evaluations(Verdict.ERROR);

    api.get("/events?topic=orders&access_token=" + jwt("ada", "unpinned", 60)).ok(200);

    assertThat(scans.evaluations(Verdict.ERROR)).isGreaterThan(before);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/events?", "/events?partition=0&", "/search?"})
  void missingFieldOrClaimGrantsNothing(String route) throws Exception {
    JsonNode page =
        api.get(route + "topic=orders&access_token=" + jwt("ada", "unpinned", 60)).ok(200);

    assertThat(page.required("events")).isEmpty();
  }

  /** Runs the guide's script in Node.js. The page's first request for a token fails. */
  @Tag("soak")
  @Test
  void documentedScriptResumesWithANewToken() throws Exception {
    String guide = Files.readString(Path.of("../docs/events/filters.md"));
    int start = guide.indexOf("async function subscribe");
    String subscribe =
        guide
            .substring(start, guide.indexOf("```", start))
            .replace("https://events.example.org", url().toString())
            .replace("payments", "live");
    String backend =
        """
        const responses = [new Response('%s'), new Response('%s')];
        let requests = 0;
        globalThis.fetch = async () => requests++ === 0 ? Promise.reject(new Error('offline')) : responses.shift();
        setTimeout(() => process.exit(1), 100_000);
        """
            .formatted(jwt("zoe", "mine", 5), jwt("zoe", "mine", 60));
    Process page =
        new ProcessBuilder(
                "node", "--experimental-eventsource", "-e", backend + subscribe + "subscribe();")
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (var output = page.inputReader(UTF_8)) {
      post("/events?topic=live", "{'key':'zoe','value':'before'}").ok(201);
      assertThat(output.readLine()).isEqualTo("before");

      now = now.plus(Duration.ofMinutes(10));
      await().until(() -> server.inFlightRequests() == 0);
      post("/events?topic=live", "{'key':'zoe','value':'after'}").ok(201);

      assertThat(output.readLine()).isEqualTo("after");
    } finally {
      page.destroyForcibly().waitFor();
    }
  }

  private static URI url() {
    return URI.create("http://127.0.0.1:" + server.port());
  }

  private static EventSource open(String user, String lastId) throws Exception {
    return EventSource.open(
        url(), "/events?topic=live&access_token=" + jwt(user, "mine", 60), lastId);
  }

  private static Api.Response post(String path, String body) throws Exception {
    return api.post(
        path,
        body.replace('\'', '"').getBytes(UTF_8),
        "Authorization",
        "Bearer " + jwt("root", "admin", 5));
  }

  private static String jwt(String user, String groups, int lifetimeMinutes) throws Exception {
    JWTClaimsSet claims =
        new JWTClaimsSet.Builder()
            .issuer(ISSUER)
            .audience("ottla")
            .subject(user)
            .expirationTime(Date.from(now.plus(Duration.ofMinutes(lifetimeMinutes))))
            .claim("groups", List.of(groups.split(" ")))
            .claim("teams", List.of("red"))
            .build();
    var token = new SignedJWT(new JWSHeader(JWSAlgorithm.ES256), claims);
    token.sign(new ECDSASigner(key));
    return token.serialize();
  }
}
