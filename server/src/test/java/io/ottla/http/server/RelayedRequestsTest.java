package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.helidon.webserver.CloseConnectionException;
import io.ottla.cluster.membership.NodeConfig;
import io.ottla.cluster.membership.Nodes;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.proxy.RequestForwarder;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.Handling;
import io.ottla.http.security.AddressLimit;
import io.ottla.http.wire.body.BodyReader;
import io.ottla.http.wire.head.Media;
import io.ottla.http.wire.response.ForwardedResponse;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.rpc.PeerConnection;
import io.ottla.testkit.Api;
import io.ottla.testkit.FreePorts;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Three nodes in this JVM, without clusters: what becomes of requests that one passes on. */
class RelayedRequestsTest {
  private static final int NODES = 3;

  /** The connections that one address may have at each node. */
  private static final int OF_ADDRESS = 6;

  private static final Duration SOON = Duration.ofSeconds(30);

  @TempDir private Path directory;

  private final List<Nodes> nodes = new ArrayList<>();
  private final List<HttpServer> servers = new ArrayList<>();

  /** The nodes that have handled a request, in this order. */
  private final List<Integer> handledBy = new CopyOnWriteArrayList<>();

  @BeforeEach
  void start() throws Exception {
    List<String> join = new ArrayList<>();
    for (int port : FreePorts.find(NODES)) {
      join.add("127.0.0.1:" + port);
    }
    join.sort(null); // nodes are numbered in this order
    try (ExecutorService each = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Nodes>> starting =
          join.stream().map(own -> each.submit(() -> open(own, join))).toList();
      for (Future<Nodes> one : starting) {
        nodes.add(one.get());
      }
    }
    for (Nodes node : nodes) {
      HttpServer server = HttpServer.start(config(), routes(node));
      server.serveWith(node);
      servers.add(server);
    }
    Awaitility.await()
        .atMost(SOON)
        .until(() -> nodes.stream().allMatch(node -> node.quorum().controllerId().isPresent()));
  }

  private static HttpServer.Config config() {
    HttpServer.Config usual = new HttpServer.Config("127.0.0.1", 0);
    HttpServer.ClientLimits limits = usual.limits();
    return new HttpServer.Config(
        usual.host(),
        usual.port(),
        usual.maxConnections(),
        usual.memory(),
        usual.onDeaf(),
        new HttpServer.ClientLimits(
            limits.streams(),
            AddressLimit.of(OF_ADDRESS, List.of()),
            limits.addressStreams(),
            limits.bodyBytes(),
            limits.request(),
            limits.reader(),
            limits.idle()),
        usual.security());
  }

  private Nodes open(String own, List<String> join) throws IOException, InterruptedException {
    Path home = Files.createDirectory(directory.resolve(own.replace(':', '-')));
    return Nodes.open(
        new NodeConfig(
            own,
            join,
            Optional.empty(),
            "http://" + own,
            List.of(home),
            () -> "",
            new SystemDisk(),
            InstantSource.system(),
            ReplicationSettings.production(),
            NodeConfig.NodePolicy.DEFAULT),
        () -> false,
        _ -> {});
  }

  /** A publish that is handled, and whose answer is lost as the leading node hands over. */
  private RouteTable routes(Nodes node) {
    return new RouteTable(
        List.of(
            Route.of("GET", "/who", _ -> handled(node)),
            Route.of("GET", "/events", _ -> loseAnswer(node)).withEffects(),
            Route.of("GET", "/slow", _ -> handledTooLate(node)),
            Route.of(
                "POST",
                "/events",
                Map.of(
                    Media.JSON,
                    new Handling.OfWhole(
                        request -> loseAnswer(node), BodyReader.MAX_BODY_BYTES)))));
  }

  private Reply handled(Nodes node) {
    handledBy.add(node.members().id());
    return Reply.json(200, new JsonBuffer(8).number(node.members().id()));
  }

  /** Has an answer only when another node leads. The others may elect this one again. */
  private Reply handledTooLate(Nodes node) {
    Awaitility.await()
        .atMost(SOON)
        .until(
            () -> {
              node.quorum().stepDown();
              return node.quorum().controllerId().stream()
                  .anyMatch(leading -> leading != node.members().id());
            });
    return handled(node);
  }

  private Reply loseAnswer(Nodes node) {
    handledBy.add(node.members().id());
    node.quorum().stepDown();
    throw new CloseConnectionException("The answer is lost.");
  }

  @AfterEach
  void stop() throws IOException {
    for (HttpServer server : servers) {
      server.stop();
    }
    for (Nodes node : nodes) {
      node.close();
    }
  }

  private int leading() {
    return nodes.getFirst().quorum().controllerId().orElseThrow();
  }

  private int following() {
    return leading() % NODES + 1;
  }

  private Api api(int node) {
    return new Api(URI.create("http://127.0.0.1:" + servers.get(node - 1).port()));
  }

  @Test
  void whateverNodeIsAskedTheLeadingOneAnswers() throws Exception {
    for (int node = 1; node <= NODES; node++) {
      try (Api api = api(node)) {
        Awaitility.await()
            .atMost(SOON)
            .until(
                () -> {
                  int before = leading();
                  Api.Reply reply = api.get("/who");
                  return reply.status() == 200 && reply.body().asInt() == before;
                });
      }
    }
  }

  @Test
  void anAddressMayHaveItsConnectionsAtEachNode() throws Exception {
    List<RawHttp> connections = new ArrayList<>();
    try {
      for (HttpServer server : servers) {
        for (int i = 0; i < OF_ADDRESS; i++) {
          RawHttp http =
              new RawHttp(
                  new Socket(
                      InetAddress.getLoopbackAddress(),
                      server.port(),
                      InetAddress.ofLiteral("127.0.0.3"),
                      0));
          connections.add(http);

          RawHttp.Answer answer =
              http.send("GET /who HTTP/1.1\r\nHost: localhost\r\n\r\n").readToEnd().only();

          assertThat(answer.status()).isEqualTo(200);
        }
      }
    } finally {
      for (RawHttp http : connections) {
        http.close();
      }
    }
  }

  /** Otherwise, a request could go round for ever between nodes that each take another to lead. */
  @Test
  void aRequestIsPassedOnOnlyOnce() throws Exception {
    int other = 6 - leading() - following();
    try (PeerConnection connection =
            nodes.get(other - 1).transport().open(following(), RequestForwarder.SERVICE);
        RawHttp http = new RawHttp(connection.socket())) {
      DataOutputStream client = new DataOutputStream(connection.socket().getOutputStream());
      client.writeByte(4);
      client.write(InetAddress.getLoopbackAddress().getAddress());
      client.writeShort(80);
      client.writeShort(0); // no TLS, no certificates

      RawHttp.Answer answer =
          http.send("GET /who HTTP/1.1\r\nHost: localhost\r\n\r\n").readToEnd().only();

      assertThat(answer.status()).isEqualTo(503);
      assertThat(answer.header(ForwardedResponse.NOT_LEADING)).isEqualTo("true");
      assertThat(handledBy).isEmpty();
    }
  }

  /** The request arrives at once, so that the node still has all of it when the answer is lost. */
  @Test
  void aPublishWhoseAnswerIsLostIsUnknownAndNotSentAgain() throws Exception {
    int before = leading();

    RawHttp.Answer answer =
        RawHttp.exchange(
                servers.get(following() - 1).port(),
                "POST /events HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                    + "Content-Length: 2\r\n\r\n{}")
            .only();

    assertThat(answer.status()).isEqualTo(503);
    assertThat(answer.body()).contains("\"appended\":\"unknown\"");
    assertThat(handledBy).containsExactly(before);
  }

  /** The first copy may still end the consumer's next poll, so the client has to know of it. */
  @ParameterizedTest
  @CsvSource({"?topic=t&group=g,''", "?consumer_id=7&cursor=c,''", "'',{\"group\":\"g\"}"})
  void aPollWhoseAnswerIsLostIsUnknownAndNotSentAgain(String query, String body) throws Exception {
    int before = leading();

    RawHttp.Answer answer =
        RawHttp.exchange(
                servers.get(following() - 1).port(),
                "GET /events%s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s"
                    .formatted(query, body.length(), body))
            .only();

    assertThat(answer.status()).isEqualTo(503);
    assertThat(answer.body()).contains("\"code\":\"not_committed\"");
    assertThat(handledBy).containsExactly(before);
  }

  /** The other node may have accepted events that this answer lacks. */
  @Test
  void aNodeThatLeadsNoMoreKeepsItsAnswerToItself() throws Exception {
    int before = leading();
    try (Api api = api(before)) {
      Api.Reply reply = api.get("/slow");

      assertThat(reply.status()).isEqualTo(503);
      assertThat(reply.body().path("code").asString()).isEqualTo("no_leader");
      assertThat(handledBy).containsExactly(before);
    }
  }
}
