package io.ottla.benchmarks;

import io.ottla.benchmarks.BenchTarget.BenchSite;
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

/** Measures {@code POST /transaction} beside single publishes, in turns on one server. */
@Command(
    name = "transact",
    description =
        "64 consumers post two events to two topics with a commit of offsets. Compares them with"
            + " single-64.")
final class TransactBench implements Callable<Integer> {
  private static final Scenario LOAD = Scenario.parse("single-64");

  @Mixin private BenchTarget target;

  @Option(
      names = "--seconds",
      defaultValue = "4",
      description = "Of each run. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--rounds",
      converter = PositiveCount.class,
      defaultValue = "8",
      description = "The first ones warm the server up. Default: ${DEFAULT-VALUE}.")
  private int rounds;

  @Override
  public Integer call() throws IOException, InterruptedException {
    return target.run(this::measure);
  }

  private boolean measure(BenchSite site) throws IOException, InterruptedException {
    BenchedTopic input = site.createTopic("input");
    List<Long> consumers = new ArrayList<>();
    while (consumers.size() < LOAD.connections()) {
      String poll =
          "/events?auto_commit=false&group=g" + consumers.size() + "&topic=" + input.name();
      consumers.add(site.api().get(poll).expect(200).required("consumer_id").asLong());
    }
    String complaints = "";
    for (int round = 1; round <= rounds; round++) {
      BenchedTopic debits = site.createTopic("debits-" + round);
      BenchedTopic credits = site.createTopic("credits-" + round);
      List<String> bodies =
          consumers.stream()
              .map(
                  id ->
                      "{\"consumer_id\":%d,\"offsets\":[{\"partition\":0,\"offset\":0}],\"events\":[%s,%s]}"
                          .formatted(id, event(debits), event(credits)))
              .toList();
      LoadResult single = run(site, "/events", List.of(event(input)));
      LoadResult both = run(site, "/transaction", bodies);
      complaints += debits.complaint(both, 1) + credits.complaint(both, 1);
      System.out.printf(
          "publishes %,7.0f/s, p50 %5.1f ms; transactions %,7.0f/s, p50 %5.1f ms; ratio %.2f %s%n",
          single.eventsPerSecond(),
          single.latencyMillis(50),
          both.eventsPerSecond(),
          both.latencyMillis(50),
          both.eventsPerSecond() / single.eventsPerSecond(),
          complaints);
    }
    return complaints.isEmpty();
  }

  private static String event(BenchedTopic topic) {
    return Api.object().put("topic", topic.name()).put("value", "x".repeat(200)).toString();
  }

  private LoadResult run(BenchSite site, String path, List<String> bodies) throws IOException {
    return new LoadLoop(site.address(), RequestRing.of(site.api().url(), path, bodies), LOAD)
        .run(Duration.ofSeconds(1), Duration.ofSeconds(seconds));
  }
}
