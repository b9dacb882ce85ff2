package io.ottla.benchmarks;

import io.ottla.driver.Api;
import io.ottla.driver.ServerMemory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * {@code ./ottla bench producers}: measures the server memory used by per-partition producer state.
 */
@Command(
    name = "producers",
    description = {
      "Writes to every partition from many idempotent producers. Measures server memory before"
          + " the writes, after them, and after a SIGKILL and restart. Starts its own server.",
      "Stability: internal."
    })
final class ProducersBench implements Callable<Integer> {
  private static final String NAME = "bench";
  private static final int CONNECTIONS = 8;

  @Option(
      names = "--brokers",
      defaultValue = "3",
      description = "Number of brokers. Default: ${DEFAULT-VALUE}.")
  private int brokers;

  @Option(
      names = "--producers",
      defaultValue = "100",
      description = "Number of producers. Default: ${DEFAULT-VALUE}.")
  private int producers;

  @Option(
      names = "--partitions",
      defaultValue = "100",
      description = "Number of partitions. Default: ${DEFAULT-VALUE}.")
  private int partitions;

  @Option(
      names = "--requests",
      defaultValue = "5",
      description =
          "Requests per producer, each with one event for every partition. Default:"
              + " ${DEFAULT-VALUE}.")
  private int requests;

  @Override
  public Integer call() throws IOException, InterruptedException, ExecutionException {
    BenchServer server = BenchServer.start();
    try {
      try (Api api = api(server)) {
        api.post("/cluster", Api.object().put("name", NAME).put("num_brokers", brokers))
            .expect(201);
        BenchTopic.create(api, NAME, NAME, partitions);
        printMemory("before", server);
        publish(api);
      }
      printMemory("after", server);
      server.kill();
      server.restart();
      printMemory("restarted", server);
      return 0;
    } finally {
      server.stop();
    }
  }

  private static Api api(BenchServer server) {
    return new Api(server.url());
  }

  private void printMemory(String label, BenchServer server)
      throws IOException, InterruptedException {
    ServerMemory memory = ServerMemory.measure(server.pid());
    System.out.printf(
        Locale.ROOT,
        "%-9s %8.1f MB of heap, %8.1f MB resident%n",
        label,
        memory.heapBytes() / 1e6,
        memory.residentBytes() / 1e6);
  }

  /** Runs all producers to completion. Fails on any response other than 201. */
  private void publish(Api api) throws InterruptedException, ExecutionException {
    long startNanos = System.nanoTime();
    try (ExecutorService executor = Executors.newFixedThreadPool(CONNECTIONS)) {
      List<Future<Void>> futures = new ArrayList<>();
      for (int producer = 0; producer < producers; producer++) {
        futures.add(executor.submit(() -> runProducer(api)));
      }
      for (Future<Void> future : futures) {
        future.get();
      }
    }
    System.out.printf(
        Locale.ROOT,
        "%,d producers × %,d partitions × %,d requests acknowledged in %.0f s%n",
        producers,
        partitions,
        requests,
        (System.nanoTime() - startNanos) / 1e9);
  }

  private Void runProducer(Api api) throws IOException, InterruptedException {
    long producerId =
        api.post("/producer", Api.object().put("name", NAME))
            .expect(201)
            .path("producer_id")
            .asLong();
    for (int sequence = 1; sequence <= requests; sequence++) {
      ObjectNode body =
          Api.object().put("topic", NAME).put("producer_id", producerId).put("sequence", sequence);
      ArrayNode events = body.putArray("events");
      for (int partition = 0; partition < partitions; partition++) {
        events.addObject().put("partition", partition).put("value", sequence);
      }
      api.post("/events?results=partitions", body).expect(201);
    }
    return null;
  }
}
