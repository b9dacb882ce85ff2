package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.BodyHandler;
import io.ottla.http.security.AddressLimit;
import io.ottla.http.server.AttackSocket.Response;
import io.ottla.http.wire.body.BodyReader;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.http.wire.head.MediaType;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.SlowClientMonitor;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Authenticator;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that no owner, and no client without one, can take all memory or all connections. */
class OwnerSharingTest {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final MemoryBudget MEMORY = MemoryBudget.ofHeap(128 << 20);
  private static final int MAX_CONNECTIONS = 32;
  private static final int MAX_STREAMS = 6;
  private static final int LARGE_BYTES = 900_000;
  private static final int RESPONSE_POOL_BYTES = 9 * LARGE_BYTES;

  private final AtomicLong nanoTime = new AtomicLong();
  private final AtomicInteger largeResponses = new AtomicInteger();
  private final AtomicInteger waitingRequests = new AtomicInteger();
  private final CountDownLatch testEnded = new CountDownLatch(1);
  private final List<AttackSocket> sockets = new ArrayList<>();
  private final SlowClientMonitor slowClients =
      SlowClientMonitor.start(
          new SlowClientMonitor.HttpTimeouts(HOUR, HOUR, HOUR, RESPONSE_POOL_BYTES),
          nanoTime::get,
          HOUR);
  private final HttpServer server = start();

  /**
   * Each token names an end user, a principal without permissions, or an owner that may publish.
   */
  static final class AnyToken implements Authenticator {
    @Override
    public Optional<Principal> authenticate(String token) {
      Permissions permissions =
          token.startsWith("nobody")
              ? Permissions.NONE
              : Permissions.parse(token.startsWith("user") ? "read:*" : "produce:*");
      return Optional.of(
          new Principal(token, permissions, RateLimits.NONE, token, Authentication.TOKEN));
    }

    @Override
    public boolean isValid(Principal principal) {
      return true;
    }
  }

  private HttpServer start() {
    RequestHandler reservesNothing =
        _ -> {
          largeResponses.incrementAndGet();
          var body = new JsonBuffer(LARGE_BYTES + 1).raw(new byte[LARGE_BYTES], 0, LARGE_BYTES);
          return Reply.json(200, body);
        };
    RequestHandler parses =
        request -> {
          request.fields(Set.of("items"));
          return Reply.noContent();
        };
    RequestHandler waits =
        _ -> {
          waitingRequests.incrementAndGet();
          testEnded.await();
          return Reply.noContent();
        };
    RequestHandler streams =
        request -> {
          request.streamLimit().beginStream();
          return waits.handle(request);
        };
    BodyHandler buffersMuch =
        new BodyHandler.Buffered(_ -> Reply.noContent(), BodyReader.MAX_BODY_BYTES);
    var security =
        new HttpServer.Security(
            AuthenticatorChain.of(List.of(new AnyToken()), Optional.empty()),
            Optional.empty(),
            Optional.empty(),
            AllowedOrigins.of("127.0.0.1"),
            new AuditLog());
    return TestHttpServers.start(
        new HttpServer.Config(
            "127.0.0.1",
            0,
            MAX_CONNECTIONS,
            MEMORY,
            () -> {},
            new HttpServer.ClientLimits(
                MAX_STREAMS, AddressLimit.NONE, AddressLimit.NONE, 16 << 20, HOUR, HOUR, HOUR),
            security),
        new RouteTable(
            List.of(
                Route.of("POST", "/small", _ -> Reply.noContent()).requires(Action.PRODUCE),
                Route.of("POST", "/batch", Map.of(MediaType.JSON, buffersMuch))
                    .requires(Action.PRODUCE),
                Route.of("POST", "/read", _ -> Reply.noContent()).requires(Action.READ),
                Route.of("POST", "/wait", waits).requires(Action.READ),
                Route.of("POST", "/poll", waits).requires(Action.PRODUCE),
                Route.of("POST", "/stream", streams).requires(Action.PRODUCE),
                Route.of("POST", "/fields", parses).requires(Action.PRODUCE),
                Route.of("POST", "/large", reservesNothing).requires(Action.PRODUCE),
                Route.of("POST", "/public", reservesNothing).allowAnonymous())),
        slowClients);
  }

  @AfterEach
  void stop() throws IOException {
    testEnded.countDown();
    for (AttackSocket socket : sockets) {
      socket.close();
    }
    await()
        .until(() ->
            TestHttpServers.requestsInFlight(server) == 0
                && server.requestPool().reservedBytes() == 0);
    server.stop();
  }

  private AttackSocket connect() throws IOException {
    sockets.add(new AttackSocket(server.port()));
    return sockets.getLast();
  }

  private static byte[] post(String token, String path, String body) {
    return """
    POST %s HTTP/1.1\r
    Host: localhost\r
    Authorization: Bearer %s\r
    Content-Length: %d\r
    \r
    %s\
    """
        .formatted(path, token, body.length(), body)
        .getBytes(US_ASCII);
  }

  @Test
  void unfinishedBodiesOfOneOwnerLeaveMemoryForAnother() throws IOException {
    byte[] unfinished = post("hostile", "/small", "x".repeat(LARGE_BYTES));
    for (int i = 0; i < MEMORY.requestBytes() / LARGE_BYTES + 2; i++) {
      connect().sendInBackground(unfinished, unfinished.length - 1, 1);
      int expected = Math.min(i + 1, 7);
      await().until(() -> server.requestPool().reservedBytes() > expected * (LARGE_BYTES - 5_000L));
    }

    for (int i = 0; i < 3; i++) {
      Response response = connect().exchange(post("other", "/small", "x".repeat(LARGE_BYTES)));
      assertThat(response.status()).isEqualTo(204);
    }
  }

  /** Its length is unknown, and its decoder has a part of the same memory. */
  @ParameterizedTest
  @CsvSource({"5, 204", "15, 413"})
  void compressedBodyIsAcceptedOrTooLargeForAnIdleServer(int mebibytes, int status)
      throws IOException {
    var body = new ByteArrayOutputStream();
    try (var gzip = new GZIPOutputStream(body)) {
      gzip.write(new byte[mebibytes << 20]);
    }
    var request = new ByteArrayOutputStream();
    request.write(
        """
        POST /batch HTTP/1.1\r
        Host: localhost\r
        Authorization: Bearer owner\r
        Content-Encoding: gzip\r
        Content-Length: %d\r
        \r
        """
            .formatted(body.size())
            .getBytes(US_ASCII));
    body.writeTo(request);

    assertThat(connect().exchange(request.toByteArray()).status()).isEqualTo(status);
  }

  @Test
  void unreadResponsesAreBoundedEvenIfTheirHandlerReservesNothing() throws IOException {
    byte[] request = post("", "/public", "");
    for (int i = 0; i < 12; i++) {
      connect().sendInBackground(request, request.length, 1);
    }

    // A quarter of the pool holds two of them.
    await()
        .until(() -> largeResponses.get() == 12 && TestHttpServers.requestsInFlight(server) <= 2);
    Response response = connect().exchange(post("other", "/large", ""));

    assertThat(response.lengthBytes()).isGreaterThan(LARGE_BYTES);
  }

  @Test
  void responseWithoutMemoryIsReplacedByAnErrorThatStatesItsStatus() throws IOException {
    // Unlike that of stalled clients, this memory cannot be freed by an eviction.
    assertThat(slowClients.responsePool().tryReserve(RESPONSE_POOL_BYTES - LARGE_BYTES)).isTrue();

    Response response = connect().exchange(post("owner", "/large", ""));

    assertThat(response.status()).isEqualTo(503);
    assertThat(response.bodyStart()).contains("The request was processed, with status 200");
  }

  @Test
  void parsedBodyIsChargedToItsOwner() throws IOException {
    String body = "{\"items\":[" + "{},".repeat(49_000) + "{}]}";

    Response response = connect().exchange(post("hostile", "/fields", body));

    assertThat(response.status()).isEqualTo(400);
    assertThat(response.bodyStart()).contains("more values than this client has memory for");
  }

  @Test
  void connectionsOfOneOwnerLeaveRoomForAnother() throws IOException {
    List<Integer> statuses = new ArrayList<>();
    for (int i = 0; i < 24; i++) {
      statuses.add(connect().exchange(post("hostile", "/small", "")).status());
    }

    assertThat(statuses.subList(0, 21)).containsOnly(204);
    assertThat(statuses.subList(21, 24)).containsOnly(429);
    assertThat(connect().exchange(post("other", "/small", "")).status()).isEqualTo(204);
  }

  @Test
  void idleConnectionsOfManyOwnersGiveWayToAnother() throws IOException {
    for (int owner = 0; owner < 8; owner++) {
      while (connect().exchange(post("hostile" + owner, "/small", "")).status() == 204) {
        assertThat(sockets).hasSizeLessThan(10 * MAX_CONNECTIONS);
      }
      sockets.removeLast().close();
    }

    assertThat(connect().exchange(post("other", "/small", "")).status()).isEqualTo(204);
  }

  @Test
  void waitingRequestsOfManyOwnersGiveWayToAnother() throws IOException {
    startWaiting("hostile1", "/poll", 21);
    startWaiting("hostile2", "/poll", 7);
    startWaiting("hostile3", "/poll", 2);
    startWaiting("hostile4", "/poll", 1);

    assertThat(connect().exchange(post("other", "/small", "")).status()).isEqualTo(204);
  }

  @Test
  void waitingRequestsOfAnEndUserGiveWayToAnother() throws IOException {
    startWaiting("user", "/wait", 21);

    assertThat(connect().exchange(post("user-late", "/read", "")).status()).isEqualTo(204);
  }

  @Test
  void streamsOfOneOwnerLeaveRoomForAnother() throws IOException {
    startWaiting("hostile", "/stream", 4);

    assertThat(connect().exchange(post("hostile", "/stream", "")).bodyStart())
        .contains("too_many_streams");
    startWaiting("other", "/stream", 1);
  }

  private void startWaiting(String token, String path, int count) throws IOException {
    byte[] request = post(token, path, "");
    for (int i = 0; i < count; i++) {
      int expected = waitingRequests.get() + 1;
      connect().sendInBackground(request, request.length, 1);
      await().until(() -> waitingRequests.get() == expected);
    }
  }

  @Test
  void principalsWithoutPermissionsShareThePartOfTheUnauthenticated() throws IOException {
    for (int i = 0; i < MAX_CONNECTIONS; i++) {
      assertThat(connect().exchange(post("nobody" + i / 2, "/small", "")).status()).isEqualTo(403);
    }

    nanoTime.addAndGet(Duration.ofSeconds(2).toNanos());

    await().until(() -> TestHttpServers.connections(server) <= MAX_CONNECTIONS / 4);
    assertThat(connect().exchange(post("other", "/small", "")).status()).isEqualTo(204);
  }

  @Test
  void endUsersTogetherHaveThePartOfOneOwner() throws IOException {
    for (int user = 0; user < 21; user++) {
      byte[] request = post("user" + user, "/wait", "");
      connect().sendInBackground(request, request.length, 1);
    }
    await().until(() -> waitingRequests.get() == 21);

    assertThat(connect().exchange(post("user-late", "/read", "")).status()).isEqualTo(429);
    assertThat(connect().exchange(post("other", "/small", "")).status()).isEqualTo(204);
  }

  @Test
  void idleConnectionsOfAnEndUserGiveWayToOtherEndUsers() throws IOException {
    for (int i = 0; i < MAX_CONNECTIONS; i++) {
      assertThat(connect().exchange(post("user", "/read", "")).status()).isEqualTo(204);
    }
    await().until(() -> TestHttpServers.requestsInFlight(server) == 0);

    nanoTime.addAndGet(Duration.ofSeconds(2).toNanos());

    assertThat(connect().exchange(post("user-late", "/read", "")).status()).isEqualTo(204);
  }

  @Test
  void silentConnectionsGiveWayButAnOwnersDoNot() throws IOException {
    AttackSocket owned = connect();
    assertThat(owned.exchange(post("first", "/small", "")).status()).isEqualTo(204);
    for (int i = 1; i < MAX_CONNECTIONS; i++) {
      connect();
    }
    await().until(() -> TestHttpServers.connections(server) == MAX_CONNECTIONS);

    nanoTime.addAndGet(Duration.ofSeconds(2).toNanos());

    assertThat(connect().exchange(post("second", "/small", "")).status()).isEqualTo(204);
    assertThat(owned.exchange(post("first", "/small", "")).status()).isEqualTo(204);
  }
}
