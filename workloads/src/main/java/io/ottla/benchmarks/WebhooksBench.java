package io.ottla.benchmarks;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.ottla.driver.Api;
import io.ottla.driver.ServerMemory;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.ReloadListener;
import io.ottla.security.tls.TlsFiles;
import io.ottla.security.tls.TlsIdentity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.databind.node.ObjectNode;

/**
 * {@code ./ottla bench webhooks}: measures the cost of many webhooks on one topic. Exits with 0
 * only if every event reached its own webhook and no other.
 */
@Command(
    name = "webhooks",
    description = {
      "Publishes at a fixed rate to a topic with many webhooks, each filtered to one key."
          + " Measures the server's CPU and memory. Starts its own server.",
      "Stability: internal."
    })
final class WebhooksBench implements Callable<Integer> {
  private static final String NAME = "bench";
  private static final int BROKERS = 3;
  private static final int PARTITIONS = 3;
  private static final int CONNECTIONS = 32;
  private static final int ENDPOINT_BACKLOG = 1024;
  private static final Duration IDLE_TIME = Duration.ofSeconds(5);
  private static final Duration DELIVERY_TIMEOUT = Duration.ofMinutes(1);

  @Option(
      names = "--webhooks",
      defaultValue = "10000",
      description = "Number of webhooks. Default: ${DEFAULT-VALUE}.")
  private int webhooks;

  @Option(
      names = "--rate",
      defaultValue = "200",
      description = "Events per second, each in its own request. Default: ${DEFAULT-VALUE}.")
  private int rate;

  @Option(
      names = "--seconds",
      defaultValue = "30",
      description = "Measurement time, in seconds. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--warm-up",
      defaultValue = "60",
      description = "Warm-up time, in seconds. Default: ${DEFAULT-VALUE}.")
  private int warmUpSeconds;

  @Option(
      names = "--heap",
      defaultValue = "1g",
      description = "The server's heap. Default: ${DEFAULT-VALUE}.")
  private String heap = "1g";

  @Option(names = "--https", description = "Serve the endpoint with TLS and a private CA.")
  private boolean usesTls;

  /** When each undelivered event was due to be published, by its number. */
  private final Map<Integer, Long> dueNanosByEvent = new ConcurrentHashMap<>();

  private final BlockingQueue<Long> latenciesNanos = new LinkedBlockingQueue<>();
  private final AtomicInteger misdelivered = new AtomicInteger();
  private int nextEvent;

  @Override
  public Integer call() throws IOException, InterruptedException, ExecutionException {
    BenchServer server = BenchServer.startWithHeap(heap);
    Path certificates = server.dataDirectory().resolveSibling("certs");
    HttpServer endpoint = usesTls ? tlsServer(certificates) : HttpServer.create();
    endpoint.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), ENDPOINT_BACKLOG);
    endpoint.createContext("/", this::receive);
    endpoint.start();
    try (Api api = new Api(server.url());
        ExecutorService executor = Executors.newFixedThreadPool(CONNECTIONS)) {
      api.post("/cluster", Api.object().put("name", NAME).put("num_brokers", BROKERS)).expect(201);
      BenchTopic.create(api, NAME, NAME, PARTITIONS);
      String authority = usesTls ? Files.readString(certificates.resolve("ca.pem")) : "";
      createWebhooks(api, executor, endpoint.getAddress().getPort(), authority);
      publish(api, executor, warmUpSeconds);
      measure(server, api, executor);
      System.out.printf("misdelivered: %d%n", misdelivered.get());
      return misdelivered.get() == 0 ? 0 : 1;
    } finally {
      server.stop();
      endpoint.stop(0);
    }
  }

  /** Returns an unbound server, with a certificate of a new CA in the directory. */
  private static HttpServer tlsServer(Path directory) throws IOException {
    Path certificate =
        CertificateAuthority.open(new SystemDisk(), directory)
            .issue("endpoint", List.of("127.0.0.1"));
    var files =
        new TlsFiles(
            certificate, directory.resolve("endpoint-key.pem"), Optional.empty(), Optional.empty());
    try (TlsIdentity identity = TlsIdentity.start(files, ReloadListener.NONE)) {
      HttpsServer server = HttpsServer.create();
      server.setHttpsConfigurator(new HttpsConfigurator(identity.context()));
      return server;
    }
  }

  private void createWebhooks(Api api, ExecutorService executor, int port, String authority)
      throws InterruptedException, ExecutionException {
    long startNanos = System.nanoTime();
    List<Future<?>> requests = new ArrayList<>();
    for (int i = 0; i < webhooks; i++) {
      String key = keyOf(i);
      ObjectNode webhook =
          Api.object()
              .put("name", key)
              .put("restricted", false)
              .put("url", (usesTls ? "https" : "http") + "://127.0.0.1:" + port + "/" + key)
              .put("ca_certificate", authority)
              .put("filter", "key == '" + key + "'");
      webhook.putArray("topics").add(NAME);
      requests.add(executor.submit(() -> api.post("/webhook", webhook).expect(201)));
    }
    for (Future<?> request : requests) {
      request.get();
    }
    System.out.printf("%,d webhooks created in %.0f s%n", webhooks, secondsSince(startNanos));
  }

  private void measure(BenchServer server, Api api, ExecutorService executor)
      throws IOException, InterruptedException, ExecutionException {
    double cpuAtStart = cpuSeconds(server);
    long startNanos = System.nanoTime();
    List<Long> latencies = publish(api, executor, seconds);
    double elapsedSeconds = secondsSince(startNanos);
    double cpuAtEnd = cpuSeconds(server);
    System.out.printf(
        "%,.0f events/s delivered with %.2f cores, %.2f ms of CPU each; p50 %.1f ms, p99 %.1f ms%n",
        latencies.size() / elapsedSeconds,
        (cpuAtEnd - cpuAtStart) / elapsedSeconds,
        (cpuAtEnd - cpuAtStart) * 1e3 / latencies.size(),
        latencies.get(latencies.size() / 2) / 1e6,
        latencies.get(latencies.size() * 99 / 100) / 1e6);

    Thread.sleep(IDLE_TIME);
    System.out.printf(
        "idle: %.3f cores%n", (cpuSeconds(server) - cpuAtEnd) / IDLE_TIME.toSeconds());
    ServerMemory memory = ServerMemory.measure(server.pid());
    System.out.printf(
        "%.0f MB of heap, %.0f MB resident%n",
        memory.heapBytes() / 1e6, memory.residentBytes() / 1e6);
  }

  /** Publishes, waits for all deliveries, and returns their sorted latencies in nanoseconds. */
  private List<Long> publish(Api api, ExecutorService executor, int durationSeconds)
      throws IOException, InterruptedException, ExecutionException {
    long startNanos = System.nanoTime();
    List<Future<?>> requests = new ArrayList<>();
    for (int i = 0; i < rate * durationSeconds; i++) {
      long dueNanos = startNanos + TimeUnit.SECONDS.toNanos(i) / rate;
      TimeUnit.NANOSECONDS.sleep(dueNanos - System.nanoTime());
      int number = nextEvent++;
      dueNanosByEvent.put(number, dueNanos);
      ObjectNode event =
          Api.object().put("topic", NAME).put("key", keyOf(number)).put("value", number);
      requests.add(executor.submit(() -> api.post("/events", event).expect(201)));
    }
    List<Long> latencies = new ArrayList<>();
    for (Future<?> request : requests) {
      request.get();
      Long latency = latenciesNanos.poll(DELIVERY_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      if (latency == null) {
        throw new IOException(dueNanosByEvent.size() + " events were not delivered");
      }
      latencies.add(latency);
    }
    Collections.sort(latencies);
    return latencies;
  }

  private void receive(HttpExchange exchange) throws IOException {
    try (exchange) {
      int number = Integer.parseInt(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
      if (!exchange.getRequestURI().getPath().equals("/" + keyOf(number))) {
        misdelivered.incrementAndGet();
      }
      Long dueNanos = dueNanosByEvent.remove(number);
      if (dueNanos != null) {
        latenciesNanos.add(System.nanoTime() - dueNanos);
      }
      exchange.sendResponseHeaders(204, -1);
    }
  }

  private String keyOf(int number) {
    return "customer-" + number % webhooks;
  }

  private static double secondsSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  private static double cpuSeconds(BenchServer server) {
    ProcessHandle process = ProcessHandle.of(server.pid()).orElseThrow();
    return process.info().totalCpuDuration().orElseThrow().toMillis() / 1e3;
  }
}
