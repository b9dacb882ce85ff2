package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
import io.ottla.driver.DisconnectingProxy;
import io.ottla.driver.DisconnectingProxy.DisconnectPolicy;
import io.ottla.driver.FreePorts;
import io.ottla.testkit.FakeServer;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests which endpoints the webhooks of a complete server may have. */
@Tag("merge")
class WebhookTargetsTest {
  private static final String OWN_LISTENER = "must not be a listener of this Ottla deployment";
  private static final String UNRESTRICTED = ",'restricted':false";

  private static final int PORTS_PER_LISTENER = 3;

  @TempDir Path directory;

  @Test
  void newWebhookIsRestrictedUntilAnOperatorSaysOtherwise() throws Exception {
    try (var endpoint = FakeServer.start().stub("POST /", 200, "");
        InProcessServer server = start("--create-cluster")) {
      assertThat(create(server, "own", endpoint.url(), "").expect(400).toString())
          .contains("an operator can set restricted to false");
      apply(server, "own", endpoint.url()).expect(400);

      create(server, "own", endpoint.url(), UNRESTRICTED).expect(201);

      assertThat(test(server, "own").required("status").asInt()).isEqualTo(200);
    }
  }

  @Test
  void storedWebhookStaysUnrestrictedAndItsExportReproducesIt() throws Exception {
    try (var endpoint = FakeServer.start().stub("POST /", 200, "")) {
      try (InProcessServer dev = start("--dev")) {
        create(dev, "posted", endpoint.url(), "").expect(201);
        apply(dev, "applied", endpoint.url()).expect(200);
      }

      try (InProcessServer server = InProcessServer.start(directory)) {
        assertThat(apply(server, "applied", endpoint.url()).expect(200).get("changes")).isEmpty();
        // The libraries' idempotent creation relies on this error.
        assertThat(create(server, "posted", endpoint.url(), "").expect(409).toString())
            .contains("queue_exists");
        assertThat(test(server, "posted").required("status").asInt()).isEqualTo(200);

        JsonNode export = server.api().get("/manifest?with_urls=true").expect(200);
        server.api().delete("/webhook/applied").expect(204);
        server.api().post("/manifest", export).expect(200);
        assertThat(test(server, "applied").required("status").asInt()).isEqualTo(200);
      }
    }
  }

  @Test
  void ownListenerIsRefusedDespiteEveryExemption() throws Exception {
    List<Integer> ports = FreePorts.find(3 * PORTS_PER_LISTENER);
    int ingest = ports.getFirst();
    int kafka = ports.get(PORTS_PER_LISTENER);
    int extra = ports.get(2 * PORTS_PER_LISTENER);
    try (InProcessServer server =
        start(
            "--dev",
            "--ingest-port=" + ingest,
            "--kafka-port=" + kafka,
            "--kafka-extra-listeners=" + extra + "=localhost",
            "--webhook-hosts=localhost",
            "--restricted-webhook-hosts=127.0.0.1")) {
      for (int port : List.of(server.wiring().port(), ingest, kafka, extra)) {
        assertRefused(server, "localhost:" + port);
        assertRefused(server, "127.0.0.1:" + port);
      }
    }
  }

  @Test
  void storedWebhookOfAnOwnListenerKeepsItsEventsAndSaysWhy() throws Exception {
    int port = FreePorts.find(1).getFirst();
    try (InProcessServer before = start("--dev")) {
      create(before, "loop", URI.create("http://127.0.0.1:" + port + "/events?topic=t"), "")
          .expect(201);
    }

    try (InProcessServer server = InProcessServer.start(directory, "--port=" + port)) {
      server.post("/events", "{'topic':'t','value':{'value':1}}").expect(201);

      await().until(() -> describe(server, "loop").toString().contains(OWN_LISTENER));
      assertThat(describe(server, "loop").required("accepted").asInt()).isZero();
      assertThat(describe(server, "loop").required("dead").asInt()).isZero();
      assertThat(test(server, "loop").toString()).contains(OWN_LISTENER);
    }
  }

  @Test
  void onlyTheSendingDeploymentRejectsARequestThatComesThroughAProxy(@TempDir Path otherDirectory)
      throws Exception {
    try (InProcessServer server = start("--dev");
        InProcessServer other = InProcessServer.start(otherDirectory, "--dev");
        var proxy = DisconnectingProxy.open(server.api().url(), DisconnectPolicy.none())) {
      other.post("/topic", "{'name':'t'}").expect(201);
      URI url = proxy.url().resolve("/events?topic=t&items=value");
      create(server, "loop", url, ",'max_deliveries':1").expect(201);

      assertThat(test(server, "loop").required("response").asString()).contains("its own webhooks");
      server.post("/events", "{'topic':'t','value':1}").expect(201);
      await().until(() -> describe(server, "loop").required("dead").asInt() == 1);

      create(server, "copy", other.api().url().resolve("/events?topic=t&items=value"), "")
          .expect(201);
      assertThat(test(server, "copy").required("succeeded").asBoolean()).isTrue();
    }
  }

  @Test
  void listenersOfOtherNodesAreRefused() throws Exception {
    List<String> peers = FreePorts.find(3).stream().map(port -> "127.0.0.1:" + port).toList();
    List<Callable<InProcessServer>> starts = new ArrayList<>();
    for (String peer : peers) {
      Path data = directory.resolve("node-" + starts.size());
      String join = "--join=" + String.join(",", peers);
      starts.add(() -> InProcessServer.start(data, "--peer=" + peer, join));
    }
    List<InProcessServer> nodes = new ArrayList<>();
    try (ExecutorService executor = Executors.newCachedThreadPool()) {
      for (Future<InProcessServer> started : executor.invokeAll(starts)) {
        nodes.add(started.get());
      }
      InProcessServer first = nodes.getFirst();
      first.post("/cluster", "{'name':'main'}").expect(201);
      first.post("/topic", "{'name':'t','partitions':1}").expect(201);

      for (int i = 0; i < nodes.size(); i++) {
        assertRefused(first, peers.get(i));
        assertRefused(first, "127.0.0.1:" + nodes.get(i).wiring().port());
        assertRefused(first, nodes.get(i).bootstrap());
      }
    } finally {
      for (InProcessServer node : nodes) {
        node.close();
      }
    }
  }

  /** Starts a server with the topic {@code t}. */
  private InProcessServer start(String... flags) throws Exception {
    InProcessServer server = InProcessServer.start(directory, flags);
    server.post("/topic", "{'name':'t','partitions':1}").expect(201);
    return server;
  }

  private static void assertRefused(InProcessServer server, String address) throws Exception {
    Api.Reply reply = create(server, "loop", URI.create("http://" + address), UNRESTRICTED);
    assertThat(reply.expect(400).toString()).as(address).contains(OWN_LISTENER);
  }

  private static Api.Reply create(InProcessServer server, String name, URI url, String moreFields)
      throws Exception {
    return server.post(
        "/webhook", "{'name':'%s','topics':['t'],'url':'%s'%s}".formatted(name, url, moreFields));
  }

  private static Api.Reply apply(InProcessServer server, String name, URI url) throws Exception {
    return server.post(
        "/manifest",
        "{'yaml':'webhooks:\\n- name: %s\\n  topics: [t]\\n  url: %s'}".formatted(name, url));
  }

  private static JsonNode describe(InProcessServer server, String name) throws Exception {
    return server.api().get("/webhook/" + name).expect(200);
  }

  private static JsonNode test(InProcessServer server, String name) throws Exception {
    return server.post("/webhook/" + name + "/test", "{}").expect(200);
  }
}
