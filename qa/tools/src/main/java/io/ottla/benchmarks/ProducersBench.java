package io.ottla.benchmarks;

import io.ottla.testkit.Api;
import io.ottla.testkit.ServerMemory;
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
 * {@code ./ottla bench producers}: measures the memory in which partitions remember their
 * producers.
 */
@Command(
    name = "producers",
    description =
        "Has many registered producers write to every partition, and measures the server's memory"
            + " before, after, and after SIGKILL and a start. Starts a server of its own.")
final class ProducersBench implements Callable<Integer> {
  private static final String NAME = "bench";
  private static final int CONNECTIONS = 8;

  @Option(names = "--brokers", defaultValue = "3", description = "Default: ${DEFAULT-VALUE}.")
  private int brokers;

  @Option(names = "--producers", defaultValue = "1000", description = "Default: ${DEFAULT-VALUE}.")
  private int producers;

  @Option(names = "--partitions", defaultValue = "100", description = "Default: ${DEFAULT-VALUE}.")
  private int partitions;

  @Option(
      names = "--requests",
      defaultValue = "5",
      description =
          "How many each producer sends, with an event for every partition."
              + " Default: ${DEFAULT-VALUE}.")
  private int requests;

  @Override
  public Integer call() throws IOException, InterruptedException, ExecutionException {
    BenchedServer server = BenchedServer.start();
    try {
      try (Api api = api(server)) {
        api.post("/cluster", Api.object().put("name", NAME).put("num_brokers", brokers))
            .expect(201);
        BenchedTopic.create(api, NAME, NAME, partitions);
        print("before", server);
        publish(api);
      }
      print("after", server);
      server.kill();
      server.startAgain();
      print("restarted", server);
      return 0;
    } finally {
      server.stop();
    }
  }

  private static Api api(BenchedServer server) {
    return new Api(server.url());
  }

  private void print(String when, BenchedServer server) throws IOException, InterruptedException {
    ServerMemory memory = ServerMemory.measure(server.pid());
    System.out.printf(
        Locale.ROOT,
        "%-9s %8.1f MB of heap, %8.1f MB resident%n",
        when,
        memory.heapBytes() / 1e6,
        memory.residentBytes() / 1e6);
  }

  /** Has all producers publish. Fails if an answer is not 201. */
  private void publish(Api api) throws InterruptedException, ExecutionException {
    long startNanos = System.nanoTime();
    try (ExecutorService connections = Executors.newFixedThreadPool(CONNECTIONS)) {
      List<Future<Void>> all = new ArrayList<>();
      for (int producer = 0; producer < producers; producer++) {
        all.add(connections.submit(() -> publishAsOne(api)));
      }
      for (Future<Void> each : all) {
        each.get();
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

  private Void publishAsOne(Api api) throws IOException, InterruptedException {
    long id =
        api.post("/producer", Api.object().put("name", NAME))
            .expect(201)
            .path("producer_id")
            .asLong();
    for (int sequence = 1; sequence <= requests; sequence++) {
      ObjectNode body =
          Api.object().put("topic", NAME).put("producer_id", id).put("sequence", sequence);
      ArrayNode events = body.putArray("events");
      for (int partition = 0; partition < partitions; partition++) {
        events.addObject().put("partition", partition).put("value", sequence);
      }
      api.post("/events?results=partitions", body).expect(201);
    }
    return null;
  }
}
