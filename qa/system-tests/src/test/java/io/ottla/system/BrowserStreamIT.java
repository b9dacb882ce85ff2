package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import io.ottla.driver.ServerProcess;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.testkit.Chromium;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests that a real browser's {@code EventSource} receives every event in order across server
 * crashes, and that a page can hold many streams.
 */
@Tag("soak")
class BrowserStreamIT {
  private static final String TOPIC = "orders";
  private static final String OPEN_STREAM_SCRIPT =
      """
      window.got = [];
      window.opened = 0;
      window.source = new EventSource('/events?topic=orders');
      window.problems = [];
      source.onopen = () => opened++;
      source.addEventListener('problem', message => problems.push(message.data));
      source.onmessage = message => {
        const event = JSON.parse(message.data);
        got.push([event.partition, event.offset, event.value]);
      };
      """;

  private static final String OPEN_FIFTY_STREAMS_SCRIPT =
      """
      window.got = Array(50).fill(0);
      window.errors = 0;
      got.forEach((_, i) => {
        const source = new EventSource('/events?topic=orders&partition=all');
        source.onmessage = () => got[i]++;
        source.onerror = () => errors++;
      });
      """;

  /**
   * Describes the stream for failure messages. Ready state 2 (CLOSED) means that the browser has
   * stopped reconnecting.
   */
  private static final String STREAM_STATE_SCRIPT =
      "JSON.stringify({readyState: source.readyState, opened: opened, problems: problems})";

  private final History produced = new History();
  private final AtomicLong counter = new AtomicLong();
  @AutoClose private ServerProcess server;
  @AutoClose private Api api;

  @TempDir private Path directory;

  @Test
  void browserReceivesAllEventsAcrossServerKills() throws IOException, InterruptedException {
    Optional<Path> browser = Chromium.find();
    assumeThat(browser).as("no Chromium or Chrome on the PATH").isPresent();
    TestServer fixture = new TestServer(directory);
    int port = FreePorts.find(1).getFirst();
    startServer(fixture, port);
    api.post("/cluster", Api.object().put("name", "c1")).expect(201);
    api.post("/topic", Api.object().put("name", TOPIC)).expect(201);
    produce(500);

    try (Chromium chromium =
        Chromium.start(
            browser.get(), directory.resolve("profile"), server.url().resolve("/health/live"))) {
      chromium.evaluate(OPEN_STREAM_SCRIPT);
      awaitCount(chromium, 500);
      for (int kill = 1; kill <= 2; kill++) {
        Writers writers = Writers.start(api, TOPIC, produced, counter, writeRate());
        awaitCount(chromium, produced.ackedCount() + 100);
        server.kill();
        writers.stop();
        api.close();
        startServer(fixture, port);
        produce(300);
        awaitAllEvents(chromium);
      }

      assertThat(produced.findViolations(receivedEvents(chromium))).isEmpty();
      assertThat(chromium.evaluate("opened").asInt()).isGreaterThanOrEqualTo(3);
    }
  }

  /** With HTTP/1.1, the seventh request of a page would wait for one of the first six. */
  @Test
  void onePageHoldsFiftyStreamsOverHttp2() throws IOException, InterruptedException {
    Optional<Path> browser = Chromium.find();
    assumeThat(browser).as("no Chromium or Chrome on the PATH").isPresent();
    CertificateAuthority.open(new SystemDisk(), directory.resolve("certs"))
        .issue("server", List.of("127.0.0.1"));
    ServerProcess.Command command =
        new TestServer(directory)
            .command(
                "--port=0",
                "--kafka-port=0",
                "--data-dir=data",
                "--tls-cert=certs/server.pem",
                "--tls-key=certs/server-key.pem");
    server = ServerProcess.start(command, HangTimeout.DURATION);

    try (Chromium chromium =
        Chromium.start(
            browser.get(),
            directory.resolve("profile"),
            server.url().resolve("/health/live"),
            "--ignore-certificate-errors")) {
      post(chromium, "/cluster", "{name: 'c1', num_brokers: 1}");
      post(chromium, "/topic", "{name: 'orders'}");
      post(chromium, "/events", "{topic: 'orders', value: 1}");
      chromium.evaluate(OPEN_FIFTY_STREAMS_SCRIPT);
      Awaitility.await().until(() -> chromium.evaluate("got.every(n => n === 1)").asBoolean());
      post(chromium, "/events", "{topic: 'orders', value: 2}");

      Awaitility.await().until(() -> chromium.evaluate("got.every(n => n === 2)").asBoolean());
      assertThat(chromium.evaluate("errors").asInt()).isZero();
      assertThat(chromium.text("performance.getEntriesByType('navigation')[0].nextHopProtocol"))
          .isEqualTo("h2");
    }
  }

  private static void post(Chromium chromium, String path, String object)
      throws IOException, InterruptedException {
    String script =
        "fetch('%s', {method: 'POST', body: JSON.stringify(%s)}).then(response => response.status)"
            .formatted(path, object);
    assertThat(chromium.evaluate(script).asInt()).as(path).isEqualTo(201);
  }

  private void startServer(TestServer fixture, int port) throws IOException, InterruptedException {
    server = fixture.start(port);
    api = new Api(server.url());
    TestServer.awaitReady(server, api);
  }

  private void produce(int events) throws IOException, InterruptedException {
    Writers.produce(api, TOPIC, produced, counter, events);
  }

  private static Writers.Rate writeRate() {
    return new Writers.Rate(2, Duration.ofMillis(10));
  }

  private static void awaitCount(Chromium chromium, int count) {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(50))
        .untilAsserted(() ->
            assertThat(chromium.evaluate("got.length").asInt())
                .as("%s", chromium.evaluate(STREAM_STATE_SCRIPT))
                .isGreaterThanOrEqualTo(count));
  }

  /**
   * Waits until the browser has received all stored events. It reconnects automatically a few
   * seconds after a failure.
   */
  private void awaitAllEvents(Chromium chromium) throws IOException, InterruptedException {
    long storedCount = 0;
    JsonNode topic = api.get("/topic/" + TOPIC).expect(200);
    for (JsonNode partition : topic.required("partition_details")) {
      storedCount += partition.required("end_offset").asLong();
    }
    awaitCount(chromium, (int) storedCount);
  }

  /**
   * Returns the received values by partition and offset, and asserts that each partition's offsets
   * arrived consecutively.
   */
  private static Map<Integer, SortedMap<Long, String>> receivedEvents(Chromium chromium)
      throws IOException, InterruptedException {
    Map<Integer, SortedMap<Long, String>> received = new TreeMap<>();
    for (JsonNode event : chromium.evaluate("got")) {
      SortedMap<Long, String> values =
          received.computeIfAbsent(event.required(0).asInt(), _ -> new TreeMap<>());
      long offset = event.required(1).asLong();
      assertThat(offset).isEqualTo(values.isEmpty() ? 0 : values.lastKey() + 1);
      values.put(offset, event.required(2).asString());
    }
    return received;
  }
}
