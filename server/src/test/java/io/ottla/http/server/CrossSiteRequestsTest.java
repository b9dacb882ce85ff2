package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.routing.Route;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.http.wire.response.Reply;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Authenticator;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests requests without Fetch Metadata, as browsers send them to most hosts without TLS. */
class CrossSiteRequestsTest {
  private static final String BROWSER =
      "User-Agent: Mozilla/5.0 (X11; Linux x86_64) Gecko/20100101";

  private static HttpServer local;
  private static HttpServer reachable;
  private static HttpServer authenticated;

  private static final class AnyToken implements Authenticator {
    @Override
    public Optional<Principal> authenticate(String token) {
      return Optional.of(
          new Principal(token, Permissions.ALL, RateLimits.NONE, token, Authentication.TOKEN));
    }

    @Override
    public boolean isValid(Principal principal) {
      return true;
    }
  }

  @BeforeAll
  static void start() {
    local = start("127.0.0.1", AuthenticatorChain.OPEN);
    reachable = start("0.0.0.0", AuthenticatorChain.OPEN);
    authenticated =
        start("0.0.0.0", AuthenticatorChain.of(List.of(new AnyToken()), Optional.empty()));
  }

  /** Starts a server on loopback that checks hosts as if it listened on the given address. */
  private static HttpServer start(String host, AuthenticatorChain authenticators) {
    var origins = new AllowedOrigins(host, false, Set.of("ottla"), Set.of("http://app.test"));
    var security =
        new HttpServer.Security(
            authenticators, Optional.empty(), Optional.empty(), origins, new AuditLog());
    return TestHttpServers.start(
        TestHttpConfigs.of(security),
        new RouteTable(
            List.of(
                Route.of("GET", "/private", _ -> Reply.noContent()),
                Route.of("GET", "/public", _ -> Reply.noContent()).allowAnonymous())));
  }

  @AfterAll
  static void stop() {
    List.of(local, reachable, authenticated).forEach(HttpServer::stop);
  }

  @ParameterizedTest
  @CsvSource({
    "localhost:80, 204",
    "127.0.0.1, 204",
    "127.9.8.7:80, 204",
    "[::1]:80, 204",
    "[::ffff:7f00:1]:80, 403",
    "[::ffff:127.0.0.1], 403",
    "0.0.0.0, 403",
    "[::], 403"
  })
  void localServerAcceptsOnlySpellingsThatGetFetchMetadata(String host, int status)
      throws IOException {
    assertThat(status(local, "/public", "Host: " + host)).isEqualTo(status);
  }

  @ParameterizedTest
  @CsvSource({"10.0.0.1:80", "[::ffff:7f00:1]:80", "0.0.0.0:80", "ottla:80"})
  void browserMustShowItsSiteAtOtherHosts(String name) throws IOException {
    String host = "Host: " + name;

    assertThat(status(reachable, "/private", host, BROWSER)).isEqualTo(403);
    assertThat(status(reachable, "/private", host, BROWSER, "Referer: http://" + name + "80/"))
        .isEqualTo(403);
    assertThat(status(reachable, "/private", host, BROWSER, "Referer: http://" + name + "/console"))
        .isEqualTo(204);
    assertThat(status(reachable, "/private", host, BROWSER, "Origin: http://app.test"))
        .isEqualTo(204);
    assertThat(status(reachable, "/private", host, BROWSER, "Sec-Fetch-Site: same-origin"))
        .isEqualTo(204);
    assertThat(status(reachable, "/public", host, BROWSER)).isEqualTo(204);
  }

  @ParameterizedTest
  @CsvSource({"curl/8.5.0", "kube-probe/1.31", "Mozilla/5.0 (Windows NT) WindowsPowerShell/5.1"})
  void otherClientsNeedNoFetchMetadata(String agent) throws IOException {
    assertThat(status(reachable, "/private", "Host: 10.0.0.1", "User-Agent: " + agent))
        .isEqualTo(204);
  }

  @ParameterizedTest
  @CsvSource({"Sec-Purpose: prefetch", "Sec-Purpose: prefetch;prerender", "Purpose: prefetch"})
  void speculativeRequestIsRejectedBecauseItHidesItsSite(String purpose) throws IOException {
    String[] typed = {"Host: localhost", BROWSER, "Sec-Fetch-Site: none"};

    assertThat(status(local, "/private", typed)).isEqualTo(204);
    assertThat(status(local, "/private", typed[0], typed[1], typed[2], purpose)).isEqualTo(403);
  }

  @Test
  void passwordThatBrowserRemembersDoesNotServeOtherSites() throws IOException {
    String host = "Host: 10.0.0.1";
    String basic = "Authorization: Basic OmFkYQ==";

    assertThat(status(authenticated, "/private", host, BROWSER, basic)).isEqualTo(403);
    assertThat(status(authenticated, "/private", host, basic)).isEqualTo(204);
    assertThat(status(authenticated, "/private", host, BROWSER, "Authorization: Bearer ada"))
        .isEqualTo(204);
  }

  private static int status(HttpServer server, String path, String... headers) throws IOException {
    String request = "GET " + path + " HTTP/1.1\r\n" + String.join("\r\n", headers) + "\r\n\r\n";
    return RawHttp.exchange(server.port(), request).only().status();
  }
}
