package io.ottla.torture.combined;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ottla.driver.Api;
import io.ottla.torture.combined.Coverage.Feature;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import tools.jackson.databind.node.ObjectNode;

/**
 * Creates the topics, queues and webhooks, and runs the clients and the webhook endpoints. Its
 * methods are called by the fault injection thread.
 */
final class CombinedWorkload implements AutoCloseable {
  private static final String HOST = "127.0.0.1";
  private static final String WEBHOOK_ID_PREFIX = "msg_";
  private static final int SEGMENT_BYTES = 16_384;
  private static final int WORKERS_PER_QUEUE = 3;
  private static final int WORKERS_OF_QUIET_QUEUE = 24;
  private static final int HTTP_CLIENTS_PER_KIND = 2;
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  private final Run run;
  private final Deployment deployment;
  private final Ledger ledger;
  private final Coverage coverage;
  private final List<Thread> publishers = new ArrayList<>();
  private final List<Thread> threads = new ArrayList<>();

  /** The clients that have topics of their own. Their checks do not allow for a restore. */
  private final List<Thread> standaloneClients = new ArrayList<>();

  private final AtomicInteger restoreCount = new AtomicInteger();
  private final List<HttpServer> endpointServers = new ArrayList<>();
  private volatile boolean isPublishing = true;
  private volatile boolean isRunning = true;

  CombinedWorkload(Run run, Deployment deployment, Ledger ledger, Coverage coverage) {
    this.run = run;
    this.deployment = deployment;
    this.ledger = ledger;
    this.coverage = coverage;
  }

  void start() throws IOException, InterruptedException {
    for (String topic : Event.TOPICS) {
      deployment.create(
          "/topic",
          Api.object()
              .put("name", topic)
              .put("partitions", Event.PARTITIONS)
              .put("segment_bytes", SEGMENT_BYTES));
    }
    HttpServer server = startEndpointServer();
    for (Subscriber subscriber : Subscriber.values()) {
      if (subscriber == Subscriber.DEAD_WEBHOOK) {
        // A request that is dropped on a reused connection is sent again with the same delivery
        // number. A server that never responds has no connection to reuse.
        startWebhook(subscriber, startEndpointServer());
      } else if (subscriber.isWebhook()) {
        startWebhook(subscriber, server);
      } else if (subscriber.isQueue()) {
        startQueue(subscriber);
      }
    }
    for (int i = 0; i < HTTP_CLIENTS_PER_KIND; i++) {
      publishers.add(startClient("http-publisher-" + i, HttpPublisher::new, () -> isPublishing));
      startClient("http-processor-" + i, HttpProcessor::new, () -> isRunning);
    }
    startReminders();
    startResends(server);
    deployment.create(
        "/topic", Api.object().put("name", WebhookProvider.NAME).put("partitions", 1));
    startStandalone(WebhookProvider.NAME, WebhookProvider::new);
    deployment.create("/topic", Api.object().put("name", BulkIdClient.NAME).put("partitions", 1));
    startStandalone(BulkIdClient.NAME, BulkIdClient::new);
    startClient("filtered-reader", FilteredReader::new, () -> isRunning);
    String servers = deployment.bootstrapServers();
    publishers.add(
        startClient(
            "kafka-publisher",
            context -> new KafkaPublisher(context, servers),
            () -> isPublishing));
    startClient(
        "kafka-processor", context -> new KafkaProcessor(context, servers), () -> isRunning);
  }

  private HttpServer startEndpointServer() throws IOException {
    HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral(HOST), 0), 0);
    endpointServers.add(server);
    // A paused node must not block the requests of the others.
    server.setExecutor(Thread::startVirtualThread);
    server.start();
    return server;
  }

  /** Adds a {@link ChainPublisher} to the running workload. */
  void startChainPublisher() {
    publishers.add(startClient("chain-publisher", ChainPublisher::new, () -> isPublishing));
  }

  private static ObjectNode settings(Subscriber queue) {
    ObjectNode settings =
        Api.object()
            .put("name", queue.id())
            .put("from", "earliest")
            .put("order", queue == Subscriber.ORDERED_QUEUE ? "partition" : "none")
            .put("max_deliveries", Subscriber.MAX_DELIVERIES)
            .put("retry_backoff_ms", 50)
            .put("retry_backoff_max_ms", queue == Subscriber.ORDERED_QUEUE ? 100 : 1000);
    settings.putArray("topics").add(Event.JOBS);
    return settings;
  }

  private void startQueue(Subscriber queue) throws IOException, InterruptedException {
    ObjectNode settings = settings(queue).put("lease_ms", QueueWorker.LEASE.toMillis());
    if (queue == Subscriber.KEYED_QUEUE) {
      settings
          .put("order", "key")
          .put("filter", "key.startsWith('key-')")
          .put("retry_backoff_max_ms", 100);
    }
    deployment.create("/queue", settings);
    int workers = queue == Subscriber.QUIET_QUEUE ? WORKERS_OF_QUIET_QUEUE : WORKERS_PER_QUEUE;
    for (int i = 0; i < workers; i++) {
      startClient(
          queue.id() + "-" + i, context -> new QueueWorker(context, queue), () -> isRunning);
    }
  }

  private void startReminders() throws IOException, InterruptedException {
    deployment.create(
        "/topic",
        Api.object().put("name", ReminderClient.NAME).put("partitions", Event.PARTITIONS));
    ObjectNode queue =
        Api.object()
            .put("name", ReminderClient.NAME)
            .put("lease_ms", QueueWorker.LEASE.toMillis())
            .put("retry_backoff_ms", 0)
            .put("max_deliveries", 1000);
    queue.putArray("topics").add(ReminderClient.NAME);
    deployment.create("/queue", queue);
    startStandalone(ReminderClient.NAME, ReminderClient::new);
  }

  private void startWebhook(Subscriber webhook, HttpServer server)
      throws IOException, InterruptedException {
    String path = "/" + webhook.id();
    server.createContext(path, exchange -> receive(webhook, exchange));
    deployment.create(
        "/webhook", settings(webhook).put("restricted", false).put("url", urlOf(server, path)));
  }

  private void startResends(HttpServer server) throws IOException, InterruptedException {
    String name = ResendClient.NAME;
    deployment.create("/topic", Api.object().put("name", name).put("partitions", 1));
    ObjectNode webhook =
        Api.object()
            .put("name", name)
            .put("restricted", false)
            .put("url", urlOf(server, "/" + name));
    webhook.putArray("topics").add(name);
    deployment.create("/webhook", webhook);
    startStandalone(name, context -> new ResendClient(context, server));
  }

  private static String urlOf(HttpServer server, String path) {
    return "http://" + HOST + ":" + server.getAddress().getPort() + path;
  }

  private void receive(Subscriber webhook, HttpExchange exchange) throws IOException {
    try (exchange) {
      String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
      String name = Api.parse(body).asString();
      Headers headers = exchange.getRequestHeaders();
      String uid =
          Objects.requireNonNull(headers.getFirst("webhook-id"))
              .substring(WEBHOOK_ID_PREFIX.length());
      int delivery = Integer.parseInt(headers.getFirst("ottla-delivery"));
      ledger.recordDelivery(
          webhook,
          List.of(new Observation(name, null, uid, delivery)),
          ledger.tick(),
          System.currentTimeMillis());
      if (webhook == Subscriber.DEAD_WEBHOOK) {
        coverage.add(Feature.DEAD_ENDPOINT_CALLED); // closing the exchange drops the connection
      } else if (ledger.isPoison(name)) {
        exchange.sendResponseHeaders(delivery % 2 == 0 ? 400 : 500, -1);
      } else {
        exchange.sendResponseHeaders(204, -1);
      }
    } catch (RuntimeException e) {
      run.findings().add(Anomaly.CORRUPT, webhook.id() + " sent a malformed request: " + e);
    }
  }

  private void startStandalone(String name, Function<ClientContext, Client> factory) {
    Thread thread = startClient(name, factory, () -> isPublishing && restoreCount.get() == 0);
    publishers.add(thread);
    standaloneClients.add(thread);
  }

  private Thread startClient(
      String name, Function<ClientContext, Client> factory, BooleanSupplier shouldContinue) {
    Client client =
        factory.apply(
            new ClientContext(
                name, deployment.newClient(), ledger, coverage, run.random().split()));
    // Kafka's consumer blocks in a selector, so clients get platform threads.
    Thread thread =
        Thread.ofPlatform()
            .name(name)
            .daemon()
            .start(() -> runClient(name, client, shouldContinue));
    threads.add(thread);
    return thread;
  }

  private void runClient(String name, Client client, BooleanSupplier shouldContinue) {
    try (client) {
      int failures = 0;
      while (shouldContinue.getAsBoolean()) {
        try {
          client.step();
        } catch (IOException e) {
          if (++failures > restoreCount.get()) {
            throw e;
          }
          Run.print("  %s continues after %s", name, e.getMessage());
        }
      }
    } catch (IOException | InterruptedException | RuntimeException e) {
      if (isRunning) {
        run.findings().add(Anomaly.UNEXPECTED_RESPONSE, name + ": " + e);
      }
    }
  }

  /**
   * Stops the standalone clients, and allows each other client one more failed step, because the
   * restore may discard its consumer or its last write.
   */
  void expectRestore() throws InterruptedException {
    restoreCount.incrementAndGet();
    for (Thread client : standaloneClients) {
      client.join();
    }
    ledger.expectRestores();
  }

  /** Lets the publishers finish their current writes. The subscribers keep running. */
  void stopPublishers() throws InterruptedException {
    isPublishing = false;
    for (Thread publisher : publishers) {
      publisher.join();
    }
  }

  @Override
  public void close() {
    isPublishing = false;
    isRunning = false;
    threads.forEach(Thread::interrupt);
    endpointServers.forEach(server -> server.stop(0));
    try {
      for (Thread thread : threads) {
        thread.join(STOP_TIMEOUT);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
