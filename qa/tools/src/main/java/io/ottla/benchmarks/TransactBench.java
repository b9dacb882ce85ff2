package io.ottla.benchmarks;

import io.ottla.benchmarks.BenchTarget.BenchCluster;
import io.ottla.benchmarks.load.LoadLoop;
import io.ottla.benchmarks.load.LoadResult;
import io.ottla.benchmarks.load.PositiveCount;
import io.ottla.benchmarks.load.RequestRing;
import io.ottla.benchmarks.load.Scenario;
import io.ottla.testkit.Api;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code ./ottla bench transact}: compares {@code POST /transaction} with single-event publishes,
 * alternating between the two on one server.
 */
@Command(
    name = "transact",
    description = {
      "Runs 64 consumers whose transactions each write one event to each of two topics and"
          + " commit an offset. Compares the throughput with the single-64 scenario.",
      "Stability: internal."
    })
final class TransactBench implements Callable<Integer> {
  private static final Scenario LOAD = Scenario.parse("single-64");

  @Mixin private BenchTarget target;

  @Option(
      names = "--seconds",
      defaultValue = "4",
      description = "Duration of each run, in seconds. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--rounds",
      converter = PositiveCount.class,
      defaultValue = "8",
      description =
          "Number of rounds. The first few warm up the server. Default: ${DEFAULT-VALUE}.")
  private int rounds;

  @Override
  public Integer call() throws IOException, InterruptedException {
    return target.run(this::measure);
  }

  private boolean measure(BenchCluster site) throws IOException, InterruptedException {
    BenchTopic input = site.createTopic("input");
    List<Long> consumerIds = new ArrayList<>();
    while (consumerIds.size() < LOAD.connections()) {
      String pollPath =
          "/events?auto_commit=false&group=g" + consumerIds.size() + "&topic=" + input.name();
      consumerIds.add(site.api().get(pollPath).expect(200).required("consumer_id").asLong());
    }
    String errors = "";
    for (int round = 1; round <= rounds; round++) {
      BenchTopic debits = site.createTopic("debits-" + round);
      BenchTopic credits = site.createTopic("credits-" + round);
      List<String> bodies =
          consumerIds.stream()
              .map(id ->
                  "{\"consumer_id\":%d,\"offsets\":[{\"partition\":0,\"offset\":0}],\"events\":[%s,%s]}"
                      .formatted(id, event(debits), event(credits)))
              .toList();
      LoadResult publishes = run(site, "/events", List.of(event(input)));
      LoadResult transactions = run(site, "/transaction", bodies);
      errors += debits.verifyCounts(transactions, 1) + credits.verifyCounts(transactions, 1);
      System.out.printf(
          "publishes %,7.0f/s, p50 %5.1f ms; transactions %,7.0f/s, p50 %5.1f ms; ratio %.2f %s%n",
          publishes.eventsPerSecond(),
          publishes.latencyMillis(50),
          transactions.eventsPerSecond(),
          transactions.latencyMillis(50),
          transactions.eventsPerSecond() / publishes.eventsPerSecond(),
          errors);
    }
    return errors.isEmpty();
  }

  private static String event(BenchTopic topic) {
    return Api.object().put("topic", topic.name()).put("value", "x".repeat(200)).toString();
  }

  private LoadResult run(BenchCluster site, String path, List<String> bodies) throws IOException {
    return new LoadLoop(site.address(), RequestRing.of(site.api().url(), path, bodies), LOAD)
        .run(Duration.ofSeconds(1), Duration.ofSeconds(seconds));
  }
}
