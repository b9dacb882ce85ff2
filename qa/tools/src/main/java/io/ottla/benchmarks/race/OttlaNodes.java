package io.ottla.benchmarks.race;

import io.ottla.client.consumer.OttlaWorker;
import io.ottla.testkit.Api;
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

/** One or three Ottla servers, started by the launcher with default settings. Not thread-safe. */
final class OttlaNodes extends SystemUnderTest implements JobQueues {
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
    ensureTopic(name, BROKERS);
    ObjectNode queue = Api.object().put("name", name).put("lease_ms", LEASE.toMillis());
    queue.putArray("topics").add(name);
    try (Api api = new Api(url(1))) {
      Await.until(
          name + " exists", () -> Set.of(201, 409).contains(api.post("/queue", queue).status()));
    }
  }

  /** Each worker has a connection of its own, and sends one request per job. */
  @Override
  public void startWorkers(String queue, int count, Workers workers) throws IOException {
    for (int i = 0; i < count; i++) {
      URI url = url(i % nodes().size() + 1);
      var address = new InetSocketAddress(url.getHost(), url.getPort());
      workers.repeat(workers.own(new HttpWorker(address, queue, workers))::next);
    }
  }

  /** Like {@link #startWorkers}, with one {@link OttlaWorker} per node that runs many handlers. */
  void startLibraryWorkers(String queue, int count, Workers workers) {
    for (int node : nodes()) {
      int handlers = (count + node - 1) / nodes().size();
      OttlaWorker worker =
          workers.stopWith(OttlaWorker.of(url(node).toString(), queue).concurrency(handlers));
      workers.repeat(
          () -> worker.run(job -> workers.handle(String.valueOf(job.event().valueText()))));
    }
  }
}
