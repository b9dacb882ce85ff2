package io.ottla.http.server;

import static io.ottla.server.Attack.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.http.server.AttackSocket.Response;
import io.ottla.http.server.RouteSamples.Sample;
import io.ottla.http.wire.head.MediaType;
import io.ottla.server.Attack;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The attacks on the HTTP server: one for each of the {@link RouteSamples}, and on connections. */
public final class RouteAttacks {
  /** With the default heap, this many bodies of 1 MiB exceed the request pool. */
  private static final int STALLED_SENDERS = 60;

  /** With the default heap, this many responses of 1 MiB exceed the response pool five times. */
  private static final int STALLED_READERS = 200;

  /** More than a server with the default heap accepts. */
  private static final int CONNECTIONS = 3_000;

  /** The permissions of the attacker that owns the queue. */
  public static final String WORKER = "consume:mine@mine-*";

  private static final int LARGE_RESPONSE_BYTES = 32 * 1024;
  private static final int PIPELINED_REQUESTS = 30;

  private RouteAttacks() {}

  /** Returns all attacks. They need the resources that {@link #prepare} creates. */
  public static List<Attack> all() {
    List<Attack> attacks = new ArrayList<>();
    attacks.add(new Flood(Optional.empty(), ""));
    attacks.add(new Flood(Optional.empty(), "/openapi.yaml"));
    attacks.add(new Flood(Optional.of("read:" + TOPIC), "/caller"));
    attacks.add(
        new Flood(Optional.of(WORKER), "/events?topic=%s&partition=0&offset=0".formatted(TOPIC)));
    RouteSamples.all().forEach(sample -> attacks.add(new RouteAttack(sample)));
    return attacks;
  }

  /** Creates what the samples name, with events and a schema that make responses large. */
  public static void prepare(Api admin, Api worker) throws IOException, InterruptedException {
    String event = "{\"partition\":0,\"value\":\"" + "v".repeat(1_000_000) + "\"}";
    int eventsPerBatch = Attack.IS_SMALL ? 2 : 5; // the small profile rejects a batch of 5 MB
    String events = (event + ",").repeat(eventsPerBatch - 1) + event;
    for (int batch = 0; batch < 3; batch++) {
      create(admin, "/events", "{\"topic\":\"mine\",\"events\":[" + events + "]}");
    }
    create(worker, "/queue", "{\"name\":\"mine-queue\",\"topics\":[\"mine\"],\"lease_ms\":1000}");
    create(
        admin,
        "/webhook",
        "{\"name\":\"mine-hook\",\"topics\":[\"mine\"],\"url\":\"http://127.0.0.1:9/\"}");
    create(
        admin,
        "/incoming-webhook",
        "{\"name\":\"mine-in\",\"topic\":\"mine\",\"verification\":\"password\",\"secret\":\"%s\"}"
            .formatted(RouteSamples.PASSWORD));
    create(
        admin,
        "/schedule",
        "{\"name\":\"mine\",\"topic\":\"mine\",\"cron\":\"0 0 29 2 *\",\"value\":1}");
    String symbols =
        IntStream.range(0, 5_000)
            .mapToObj(index -> "\"SYMBOL_" + index + "\"")
            .collect(Collectors.joining(","));
    String schema = "{\"type\":\"enum\",\"name\":\"E\",\"symbols\":[" + symbols + "]}";
    admin
        .post("/registry/main/subjects/mine-value/versions", Api.object().put("schema", schema))
        .expect(200);
  }

  private static void create(Api admin, String path, String body)
      throws IOException, InterruptedException {
    admin.post(path, Api.parse(body)).expect(201);
  }

  /** The connections of one attack. Confined to one thread. */
  private static final class Sockets implements AutoCloseable {
    private final List<AttackSocket> open = new ArrayList<>();
    private final int port;

    Sockets(int port) {
      this.port = port;
    }

    AttackSocket connect() throws IOException {
      open.add(new AttackSocket(port));
      return open.getLast();
    }

    @Override
    public void close() throws IOException {
      for (AttackSocket socket : open) {
        socket.close();
      }
    }
  }

  /**
   * Opens more connections than the server accepts, and reads from none.
   *
   * @param path what each connection requests, or empty if they stay silent
   */
  private record Flood(Optional<String> permissions, String path) implements Attack {
    @Override
    public String name() {
      return "HTTP connections " + path;
    }

    @Override
    public void run(Target target, Callable<?> victim) throws Exception {
      var sample = new Sample(permissions, "GET", path, MediaType.JSON, "");
      byte[] request = new HostileRequests(sample, target.token()).plain();
      try (var sockets = new Sockets(target.httpPort())) {
        for (int i = 0; i < CONNECTIONS; i++) {
          sockets.connect().sendInBackground(request, request.length, path.isEmpty() ? 0 : 1);
        }
        victim.call();
        victim.call();
      }
    }
  }

  private record RouteAttack(Sample template) implements Attack {
    @Override
    public String name() {
      return "HTTP %s %s %s".formatted(template.method(), template.target(), template.body());
    }

    @Override
    public Optional<String> permissions() {
      return template.permissions();
    }

    @Override
    public void run(Target target, Callable<?> victim) throws Exception {
      var requests = new HostileRequests(resolve(target), target.token());
      List<byte[]> variants = requests.all();
      try (var sockets = new Sockets(target.httpPort());
          var executor = Executors.newVirtualThreadPerTaskExecutor()) {
        Response plain = sockets.connect().exchange(requests.plain());
        assertThat(plain.status()).as(plain.bodyStart()).isNotIn(0, 401, 403, 415, 500);
        assertThat(plain.bodyStart()).doesNotContain("route_not_found", "unknown_field");
        // In a crowd, every request may be refused before it reaches its handler.
        for (byte[] variant : variants) {
          assertIsNoFailure(sockets.connect().exchange(variant));
        }

        List<Future<Response>> responses = new ArrayList<>();
        for (int i = 0; i < target.clients(); i++) {
          for (byte[] variant : variants) {
            AttackSocket socket = sockets.connect();
            responses.add(executor.submit(() -> socket.exchange(variant)));
          }
        }
        stall(requests, plain.lengthBytes() >= LARGE_RESPONSE_BYTES, target, sockets);
        victim.call();
        for (Future<Response> response : responses) {
          assertIsNoFailure(response.get());
        }
        victim.call();
      }
    }

    private static void stall(
        HostileRequests requests, boolean hasLargeResponse, Target target, Sockets sockets)
        throws IOException {
      byte[] largest = requests.largest();
      for (int i = 0; i < STALLED_SENDERS; i++) {
        sockets.connect().sendInBackground(largest, largest.length - 1, 1);
      }
      byte[] plain = requests.plain();
      for (int i = 0; i < (hasLargeResponse ? STALLED_READERS : target.clients()); i++) {
        sockets.connect().sendInBackground(plain, plain.length, PIPELINED_REQUESTS);
      }
    }

    private static void assertIsNoFailure(Response response) {
      assertThat(response.status()).as(response.bodyStart()).isNotEqualTo(500);
    }

    /** Replaces the placeholders of the sample. */
    private Sample resolve(Target target) throws IOException, InterruptedException {
      String text = template.target() + " " + template.body();
      boolean mayConsume = permissions().orElse("").startsWith("consume:");
      String token = mayConsume ? target.token().orElseThrow() : target.adminToken();
      try (Api api =
          new Api(URI.create("http://token:" + token + "@127.0.0.1:" + target.httpPort()))) {
        if (text.contains(RouteSamples.CONSUMER)) {
          var settings = Api.object().put("group", mayConsume ? null : "mine-members");
          settings.putArray("topics").add(TOPIC);
          String id = api.post("/consumer", settings).expect(201).get("consumer_id").asString();
          text = text.replace(RouteSamples.CONSUMER, id);
        }
        if (text.contains(RouteSamples.SCHEMA)) {
          var version = api.get("/registry/main/subjects/mine-value/versions/1").expect(200);
          text = text.replace(RouteSamples.SCHEMA, version.get("id").asString());
        }
      }
      String[] parts = text.split(" ", 2);
      return new Sample(permissions(), template.method(), parts[0], template.type(), parts[1]);
    }
  }
}
