package io.ottla.benchmarks;

import io.ottla.benchmarks.BenchTarget.BenchCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code ./ottla bench tail}: measures end-to-end latency from publisher to subscribers. */
@Command(
    name = "tail",
    description = {
      "Publishes at a fixed rate and measures the end-to-end latency to each subscriber.",
      "Stability: internal."
    })
final class TailBench implements Callable<Integer> {
  @Mixin private BenchTarget target;

  @Option(
      names = "--rate",
      defaultValue = "5000",
      description =
          "Events per second, sent in requests of "
              + TailLoop.EVENTS_PER_REQUEST
              + ". Default: ${DEFAULT-VALUE}.")
  private int rate;

  @Option(
      names = "--subscribers",
      split = ",",
      defaultValue = "1,100",
      description =
          "Subscriber counts to measure. Each subscriber has its own stream and consumer."
              + " Default: ${DEFAULT-VALUE}.")
  private List<Integer> subscriberCounts;

  @Option(
      names = "--seconds",
      defaultValue = "10",
      description = "Measurement time per subscriber count, in seconds. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--warm-up",
      defaultValue = "5",
      description = "Warm-up time before each measurement, in seconds. Default: ${DEFAULT-VALUE}.")
  private int warmUpSeconds;

  @Override
  public Integer call() throws IOException, InterruptedException {
    return target.run(this::measure);
  }

  private boolean measure(BenchCluster site) throws IOException, InterruptedException {
    System.out.printf(
        Locale.ROOT,
        "%s: %,d events/s, %d s each after %d s of warm-up%n",
        site.api().url(),
        rate,
        seconds,
        warmUpSeconds);
    System.out.printf(
        "%11s %12s %9s %9s %9s  %s%n", "subscribers", "sent/s", "p50 ms", "p99 ms", "max ms", "");
    boolean passed = true;
    for (int count : subscriberCounts) {
      BenchTopic topic = site.createTopic("tail-" + count);
      TailLoop loop = new TailLoop(site, topic, rate, count);
      TailLoop.TailResult result =
          loop.run(Duration.ofSeconds(warmUpSeconds), Duration.ofSeconds(seconds));
      System.out.printf(
          Locale.ROOT,
          "%11d %,12.0f %9.2f %9.2f %9.2f  %s%n",
          count,
          result.sentPerSecond(),
          result.latencyMillis(50),
          result.latencyMillis(99),
          result.latencyMillis(100),
          result.error());
      passed &= result.error().isEmpty();
    }
    return passed;
  }
}
