package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.node.membership.NodeConfig;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.proxy.RequestForwarder;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.BodyHandler;
import io.ottla.http.security.AddressLimit;
import io.ottla.http.wire.body.BodyReader;
import io.ottla.http.wire.connection.CloseConnectionException;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.http.wire.head.MediaType;
import io.ottla.http.wire.response.ForwardedResponse;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.rpc.PeerConnection;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.tls.ReloadListener;
import io.ottla.security.tls.TestCertificates;
import io.ottla.security.tls.TlsFiles;
import io.ottla.security.tls.TlsIdentity;
import io.ottla.testkit.Loopback;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.net.ssl.SSLContext;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests request forwarding to the controller, with three in-process nodes and no clusters. */
@Tag("merge")
class RequestForwardingTest {
  private static final int NODE_COUNT = 3;

  /** Connection limit per client address on each node. */
  private static final int CONNECTIONS_PER_ADDRESS = 6;

  private static final String CLIENT_ADDRESS = "127.0.0.3";

  @TempDir private Path directory;

  private final List<Nodes> nodes = new ArrayList<>();
  private final List<HttpServer> servers = new ArrayList<>();

  /** Ids of the nodes that handled a request, in order. */
  private final List<Integer> handledBy = new CopyOnWriteArrayList<>();

  private final CountDownLatch concurrentRequests = new CountDownLatch(2);
  private final CountDownLatch hangEnded = new CountDownLatch(1);
  private Optional<TlsIdentity> tls = Optional.empty();
  private SSLContext clientContext;

  @BeforeEach
  void start(TestInfo test) throws Exception {
    if (test.getDisplayName().contains("Http2")) {
      clientContext = RawHttp2.trusting(TestCertificates.copyTo(directory));
      var files =
          new TlsFiles(
              directory.resolve("server.pem"),
              directory.resolve("server-key.pem"),
              Optional.empty(),
              Optional.empty());
      tls = Optional.of(TlsIdentity.start(files, ReloadListener.NONE));
    }
    List<String> joinAddresses = new ArrayList<>();
    for (int port : FreePorts.find(NODE_COUNT)) {
      joinAddresses.add("127.0.0.1:" + port);
    }
    joinAddresses.sort(null); // node ids are assigned in this order
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Nodes>> futures =
          joinAddresses.stream()
              .map(address -> executor.submit(() -> open(address, joinAddresses)))
              .toList();
      for (Future<Nodes> future : futures) {
        nodes.add(future.get());
      }
    }
    for (Nodes node : nodes) {
      HttpServer server =
          TestHttpServers.start(config(test.getDisplayName().contains("Limit")), routes(node));
      server.enableForwarding(node);
      servers.add(server);
    }
    Awaitility.await()
        .until(() -> nodes.stream().allMatch(node -> node.quorum().controllerId().isPresent()));
  }

  private HttpServer.Config config(boolean limitsAddresses) {
    HttpServer.Config defaults = TestHttpConfigs.loopback();
    HttpServer.ClientLimits limits = defaults.limits();
    return new HttpServer.Config(
        defaults.host(),
        defaults.port(),
        defaults.maxConnections(),
        defaults.memory(),
        defaults.onListenerFailure(),
        new HttpServer.ClientLimits(
            limits.maxStreams(),
            limitsAddresses
                ? AddressLimit.of(CONNECTIONS_PER_ADDRESS, List.of())
                : AddressLimit.NONE,
            limits.streamsPerAddress(),
            limits.maxBodyBytes(),
            limits.requestTimeout(),
            limits.writeTimeout(),
            limits.idleTimeout()),
        new HttpServer.Security(
            AuthenticatorChain.OPEN,
            Optional.empty(),
            tls,
            new AllowedOrigins("127.0.0.1", tls.isPresent(), Set.of(), Set.of()),
            new AuditLog()));
  }

  private Nodes open(String address, List<String> joinAddresses)
      throws IOException, InterruptedException {
    Path nodeDirectory = Files.createDirectory(directory.resolve(address.replace(':', '-')));
    return Nodes.open(
        new NodeConfig(
            address,
            address,
            joinAddresses,
            Optional.empty(),
            "http://" + address,
            List.of(nodeDirectory),
            () -> "",
            new SystemDisk(),
            DiskReserve.automatic(),
            InstantSource.system(),
            StableLeaders.settings(),
            NodeConfig.NodePolicy.DEFAULT),
        () -> false,
        _ -> {});
  }

  /**
   * Returns the test routes. Requests to {@code /events} are handled, but the controller steps down
   * and the response is lost.
   */
  private RouteTable routes(Nodes node) {
    return new RouteTable(
        List.of(
            Route.of("GET", "/who", _ -> handle(node)),
            Route.of(
                "POST",
                "/together",
                request -> {
                  concurrentRequests.countDown();
                  concurrentRequests.await();
                  return Reply.text("bytes=" + request.bodyLengthBytes());
                }),
            Route.of("POST", "/size", request -> Reply.text("bytes=" + request.bodyLengthBytes())),
            Route.of("GET", "/events", _ -> dropResponse(node)).withSideEffects(),
            Route.of(
                "POST",
                "/hang",
                _ -> {
                  Reply reply = handleAfterLosingLeadership(node);
                  hangEnded.await();
                  return reply;
                }),
            Route.of("GET", "/slow", _ -> handleAfterLosingLeadership(node)),
            Route.of(
                "POST",
                "/events",
                Map.of(
                    MediaType.JSON,
                    new BodyHandler.Buffered(
                        request -> dropResponse(node), BodyReader.MAX_BODY_BYTES)))));
  }

  private Reply handle(Nodes node) {
    handledBy.add(node.members().id());
    return Reply.json(200, new JsonBuffer(8).number(node.members().id()));
  }

  /**
   * Responds only after another node has become the controller. Steps down repeatedly because this
   * node may be re-elected.
   */
  private Reply handleAfterLosingLeadership(Nodes node) {
    Awaitility.await()
        .until(() -> {
          node.quorum().stepDown();
          return node.quorum().controllerId().stream()
              .anyMatch(controller -> controller != node.members().id());
        });
    return handle(node);
  }

  private Reply dropResponse(Nodes node) {
    handledBy.add(node.members().id());
    node.quorum().stepDown();
    throw new CloseConnectionException("Injected response loss.");
  }

  @AfterEach
  void stop() throws IOException {
    hangEnded.countDown();
    for (HttpServer server : servers) {
      server.stop();
    }
    for (Nodes node : nodes) {
      node.close();
    }
    tls.ifPresent(TlsIdentity::close);
  }

  private int controllerId() {
    return nodes.getFirst().quorum().controllerId().orElseThrow();
  }

  private int followerId() {
    return controllerId() % NODE_COUNT + 1;
  }

  private Api api(int node) {
    return new Api(URI.create("http://127.0.0.1:" + servers.get(node - 1).port()));
  }

  @Test
  void controllerHandlesRequestsSentToAnyNode() throws Exception {
    for (int node = 1; node <= NODE_COUNT; node++) {
      try (Api api = api(node)) {
        Awaitility.await()
            .until(() -> {
              int controller = controllerId();
              Api.Reply reply = api.get("/who");
              return reply.status() == 200 && reply.body().asInt() == controller;
            });
      }
    }
  }

  @Test
  void idleClientsKeepFewConnectionsToTheController() throws IOException {
    List<RawHttp> clients = new ArrayList<>();
    HttpServer follower = servers.get(followerId() - 1);
    try {
      for (int i = 0; i < RequestForwarder.MAX_IDLE_UPSTREAMS + 10; i++) {
        clients.add(
            new RawHttp(follower.port()).send("GET /who HTTP/1.1\r\nHost: localhost\r\n\r\n"));
      }
      Awaitility.await().until(() -> handledBy.size() == clients.size());

      Awaitility.await()
          .until(() ->
              TestHttpServers.requestsInFlight(follower) == 0
                  && TestHttpServers.connections(servers.get(controllerId() - 1))
                      == RequestForwarder.MAX_IDLE_UPSTREAMS);
      Awaitility.await().until(() -> follower.requestPool().reservedBytes() == 0);
    } finally {
      for (RawHttp client : clients) {
        client.close();
      }
    }
  }

  @Test
  void requestsOfOneHttp2ConnectionAreForwardedConcurrently() throws IOException {
    try (RawHttp2 http = new RawHttp2(clientContext, servers.get(followerId() - 1).port())) {
      for (int stream : new int[] {1, 3}) {
        http.send(RawHttp2.request(stream, "POST", "/together", RawHttp2.END_HEADERS));
        http.send(RawHttp2.frame(RawHttp2.DATA, RawHttp2.END_STREAM, stream, new byte[stream]));
      }

      for (int i = 0; i < 2; i++) {
        RawHttp2.Frame body =
            http.read(frame -> frame.type() == RawHttp2.DATA && frame.payload().hasRemaining());
        assertThat(body.text()).isEqualTo("bytes=" + body.stream());
      }
    }
  }

  @Test
  void streamedAndBufferedBodiesFollowEachOtherOnOneConnection() throws IOException {
    String head = "POST /size HTTP/1.1\r\nHost: localhost\r\n";
    Map<String, Integer> sizes =
        Map.of(
            "Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1\r\nc\r\n0\r\n\r\n",
            3,
            "Content-Length: 50000\r\n\r\n" + "x".repeat(50_000),
            50_000,
            "Content-Length: 2\r\n\r\nab",
            2);
    try (RawHttp http = new RawHttp(servers.get(followerId() - 1).port())) {
      for (int round = 0; round < 10; round++) {
        for (Map.Entry<String, Integer> request : sizes.entrySet()) {
          RawHttp.Response response = http.send(head + request.getKey()).readUntilIdle().only();

          assertThat(response.body()).isEqualTo("bytes=" + request.getValue());
          assertThat(response.head()).doesNotContainIgnoringCase("Connection: close");
        }
      }
    }
  }

  @Test
  void bodyThatBreaksOffDoesNotReachTheOtherNodeAsComplete() throws IOException {
    String request =
        """
        POST /size HTTP/1.1\r
        Host: localhost\r
        Transfer-Encoding: chunked\r
        \r
        2\r
        ab\r
        junk\r
        """;

    RawHttp.Response response =
        RawHttp.exchange(servers.get(followerId() - 1).port(), request).only();

    assertThat(response.status()).isEqualTo(503);
  }

  @Test
  void addressConnectionLimitAppliesPerNode() throws Exception {
    assumeTrue(Loopback.canBind(CLIENT_ADDRESS), "this machine cannot bind " + CLIENT_ADDRESS);
    List<RawHttp> connections = new ArrayList<>();
    try {
      for (HttpServer server : servers) {
        for (int i = 0; i < CONNECTIONS_PER_ADDRESS; i++) {
          RawHttp http =
              new RawHttp(
                  new Socket(
                      InetAddress.getLoopbackAddress(),
                      server.port(),
                      InetAddress.ofLiteral(CLIENT_ADDRESS),
                      0));
          connections.add(http);

          RawHttp.Response response =
              http.send("GET /who HTTP/1.1\r\nHost: localhost\r\n\r\n").readUntilIdle().only();

          assertThat(response.status()).isEqualTo(200);
        }
      }
    } finally {
      for (RawHttp http : connections) {
        http.close();
      }
    }
  }

  /**
   * Otherwise, a request could loop forever between nodes that each consider another to be the
   * controller.
   */
  @Test
  void requestIsForwardedOnlyOnce() throws Exception {
    int thirdNode = 6 - controllerId() - followerId();
    try (PeerConnection connection =
            nodes.get(thirdNode - 1).transport().open(followerId(), RequestForwarder.SERVICE);
        RawHttp http = new RawHttp(connection.socket())) {
      DataOutputStream clientInfo = new DataOutputStream(connection.socket().getOutputStream());
      clientInfo.writeByte(4);
      clientInfo.write(InetAddress.getLoopbackAddress().getAddress());
      clientInfo.writeShort(80);
      clientInfo.writeByte(0); // no certificates

      RawHttp.Response response =
          http.send("GET /who HTTP/1.1\r\nHost: localhost\r\n\r\n").readUntilIdle().only();

      assertThat(response.status()).isEqualTo(503);
      assertThat(response.header(ForwardedResponse.NOT_LEADER_HEADER)).isEqualTo("true");
      assertThat(handledBy).isEmpty();
    }
  }

  /**
   * The request is sent in one write, so the forwarding node still has all of it buffered when the
   * response is lost.
   */
  @Test
  void publishWithLostResponseReportsUnknownOutcomeAndIsNotRetried() throws Exception {
    int controller = controllerId();

    RawHttp.Response response =
        RawHttp.exchange(
                servers.get(followerId() - 1).port(),
                "POST /events HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                    + "Content-Length: 2\r\n\r\n{}")
            .only();

    assertThat(response.status()).isEqualTo(503);
    assertThat(response.body()).contains("\"may_be_appended\":true");
    assertThat(handledBy).containsExactly(controller);
  }

  /**
   * The first attempt may still supersede the consumer's next poll, so the failure must be reported
   * to the client.
   */
  @ParameterizedTest
  @CsvSource({"?topic=t&group=g,''", "?consumer_id=7&cursor=c,''", "'',{\"group\":\"g\"}"})
  void pollWithLostResponseReportsUnknownOutcomeAndIsNotRetried(String query, String body)
      throws Exception {
    int controller = controllerId();

    RawHttp.Response response =
        RawHttp.exchange(
                servers.get(followerId() - 1).port(),
                "GET /events%s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s"
                    .formatted(query, body.length(), body))
            .only();

    assertThat(response.status()).isEqualTo(503);
    assertThat(response.body()).contains("\"code\":\"not_committed\"");
    assertThat(handledBy).containsExactly(controller);
  }

  /** A node whose disk hangs still sends heartbeats. Takes as long as the grace period. */
  @Test
  @Tag("soak")
  void writeThatFormerControllerNeverAnswersReportsUnknownOutcome() throws Exception {
    int controller = controllerId();

    RawHttp.Response response =
        RawHttp.exchangeUntilClosed(
                servers.get(followerId() - 1).port(),
                "POST /hang HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
            .only();

    assertThat(response.body()).contains("\"code\":\"not_committed\"");
    assertThat(handledBy).containsExactly(controller);
  }

  /** The new controller may have accepted events that are missing from this response. */
  @Test
  void formerControllerDiscardsItsResponse() throws Exception {
    int controller = controllerId();
    try (Api api = api(controller)) {
      Api.Reply reply = api.get("/slow");

      assertThat(reply.status()).isEqualTo(503);
      assertThat(reply.body().path("code").asString()).isEqualTo("no_leader");
      assertThat(handledBy).containsExactly(controller);
    }
  }
}
