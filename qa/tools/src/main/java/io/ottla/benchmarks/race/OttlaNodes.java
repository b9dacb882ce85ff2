package io.ottla.benchmarks.race;

import io.ottla.client.consumer.OttlaWorker;
import io.ottla.driver.Api;
import io.ottla.testkit.MachineNetwork;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import tools.jackson.databind.node.ObjectNode;

/** One or three Ottla servers, started by the launcher. Not thread-safe. */
final class OttlaNodes extends SystemUnderTest implements JobQueues {
  private static final String SMALLEST_MEMORY = "400MiB";
  private static final int MAX_HANDLERS_PER_WORKER = 1_000;

  private final Path launcher;

  OttlaNodes(Entrant entrant, MachineNetwork network, Path directory, Path launcher) {
    super(entrant, network, directory);
    this.launcher = launcher.toAbsolutePath();
  }

  @Override
  void start() throws IOException, InterruptedException {
    launch();
    awaitReady();
  }

  @Override
  List<String> command(int node) {
    List<String> command = new ArrayList<>(List.of(launcher.toString(), "serve", "--insecure"));
    command.add("--create-cluster");
    command.addAll(List.of("--host", network().address(node)));
    command.addAll(List.of("--port", Integer.toString(url(node).getPort())));
    command.addAll(List.of("--data-dir", dataDirectory(node).toString()));
    // All clients and webhook endpoints have the load generator's address.
    command.addAll(List.of("--limits-proxies", network().hostAddress()));
    command.addAll(List.of("--webhook-hosts", network().hostAddress()));
    if (entrant() == Entrant.OTTLA_SMALL) {
      command.addAll(List.of("--memory", SMALLEST_MEMORY));
    }
    if (nodes().size() > 1) {
      String peers = nodes().stream().map(this::peerAddress).collect(Collectors.joining(","));
      command.addAll(List.of("--peer", peerAddress(node), "--join", peers));
    }
    return command;
  }

  private String peerAddress(int node) {
    return network().address(node) + ":" + PEER_PORT;
  }

  @Override
  void awaitReady() throws IOException, InterruptedException {
    for (int node : nodes()) {
      try (Api api = new Api(url(node))) {
        Await.until("node " + node + " is ready", () -> api.get("/health/ready").status() == 200);
      }
    }
    topics().awaitBrokers();
  }

  @Override
  public void createQueue(String name) throws IOException, InterruptedException {
    create("/queue", name, Api.object().put("lease_ms", LEASE.toMillis()));
  }

  /** Creates a queue or webhook, and a topic of the same name. */
  void create(String path, String name, ObjectNode settings)
      throws IOException, InterruptedException {
    ensureTopic(name, BROKERS);
    ObjectNode queue = settings.deepCopy().put("name", name);
    queue.putArray("topics").add(name);
    try (Api api = new Api(url(1))) {
      Await.until(
          name + " exists", () -> Set.of(201, 409).contains(api.post(path, queue).status()));
    }
  }

  /**
   * Without a prefetch, each worker has a connection of its own, and sends one request per job.
   * With one, they are the handlers of the Java library, which chooses how many jobs to hold.
   */
  @Override
  public void startWorkers(String queue, int count, int prefetch, Workers workers)
      throws IOException {
    if (prefetch > 1) {
      startLibraryWorkers(queue, count, nodes(), workers);
      return;
    }
    for (int i = 0; i < count; i++) {
      PlainClient client = workers.own(new PlainClient(httpAddress(i % nodes().size() + 1)));
      workers.repeat(new HttpWorker(client, queue, workers)::next);
    }
  }

  InetSocketAddress httpAddress(int node) {
    URI url = url(node);
    return new InetSocketAddress(url.getHost(), url.getPort());
  }

  /** Starts few {@link OttlaWorker}s that run many handlers each. */
  void startLibraryWorkers(String queue, int count, List<Integer> nodes, Workers workers) {
    int instances = Math.max(nodes.size(), Math.ceilDiv(count, MAX_HANDLERS_PER_WORKER));
    for (int i = 0; i < instances; i++) {
      String url = url(nodes.get(i % nodes.size())).toString();
      OttlaWorker worker =
          workers.stopWith(OttlaWorker.of(url, queue).concurrency((count + i) / instances));
      workers.repeat(
          () -> worker.run(job -> workers.handle(String.valueOf(job.event().valueText()))));
    }
  }
}
