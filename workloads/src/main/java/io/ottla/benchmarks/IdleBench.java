package io.ottla.benchmarks;

import io.ottla.benchmarks.BenchTarget.BenchCluster;
import io.ottla.benchmarks.load.EventScanner;
import io.ottla.benchmarks.load.LoadResult;
import io.ottla.benchmarks.load.Subscriber;
import io.ottla.driver.ServerMemory;
import java.io.IOException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code ./ottla bench idle}: measures the server memory used by idle subscribers. */
@Command(
    name = "idle",
    description = {
      "Measures the server memory used by idle subscribers. Starts its own server.",
      "Stability: internal."
    })
final class IdleBench implements Callable<Integer> {
  /**
   * Subscribers opened and closed before measuring, to exclude the one-time cost of class loading.
   */
  private static final int WARM_UP_SUBSCRIBERS = 50;

  @Spec private CommandSpec command;

  @Mixin private BenchTarget target;

  @Option(
      names = "--subscribers",
      defaultValue = "1000",
      description = "Number of streams, each with its own consumer. Default: ${DEFAULT-VALUE}.")
  private int subscriberCount;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (!target.startsServer()) {
      throw new ParameterException(
          command.commandLine(), "cannot measure the memory of an external server");
    }
    return target.run(this::measure);
  }

  private boolean measure(BenchCluster site) throws IOException, InterruptedException {
    BenchTopic topic = site.createTopic("idle");
    try (Selector selector = Selector.open()) {
      close(subscribe(site, topic, selector, WARM_UP_SUBSCRIBERS));
      ServerMemory before = ServerMemory.measure(site.pid());
      long startNanos = System.nanoTime();
      List<Subscriber> subscribers = subscribe(site, topic, selector, subscriberCount);
      double seconds = (System.nanoTime() - startNanos) / 1e9;
      ServerMemory after = ServerMemory.measure(site.pid());
      close(subscribers);
      System.out.printf(
          Locale.ROOT, "%,d subscribers connected in %.1f s%n", subscriberCount, seconds);
      print("heap", before.heapBytes(), after.heapBytes());
      print("resident", before.residentBytes(), after.residentBytes());
    }
    return true;
  }

  private void print(String label, long beforeBytes, long afterBytes) {
    System.out.printf(
        Locale.ROOT,
        "%-9s %8.1f MB before, %8.1f MB after, %8.1f kB per subscriber%n",
        label,
        beforeBytes / 1e6,
        afterBytes / 1e6,
        (afterBytes - beforeBytes) / 1e3 / subscriberCount);
  }

  /** Opens {@code count} subscribers and blocks until all of their streams have started. */
  private static List<Subscriber> subscribe(
      BenchCluster site, BenchTopic topic, Selector selector, int count) throws IOException {
    List<Subscriber> subscribers = new ArrayList<>();
    byte[] buffer = new byte[65_536];
    String host = site.api().url().getAuthority();
    String path = "/events?topic=" + topic.name() + "&cluster=" + topic.cluster();
    for (int i = 0; i < count; i++) {
      EventScanner scanner = EventScanner.of(topic.name(), site.partitions());
      subscribers.add(Subscriber.open(site.address(), selector, host, path, scanner));
    }
    while (!subscribers.stream().allMatch(Subscriber::hasStarted)) {
      if (selector.select(LoadResult.RESPONSE_TIMEOUT.toMillis()) == 0) {
        throw new IOException("not all streams started within " + LoadResult.RESPONSE_TIMEOUT);
      }
      for (SelectionKey key : selector.selectedKeys()) {
        ((Subscriber) key.attachment()).read(buffer);
      }
      selector.selectedKeys().clear();
    }
    return subscribers;
  }

  private static void close(List<Subscriber> subscribers) throws IOException {
    for (Subscriber subscriber : subscribers) {
      subscriber.close();
    }
  }
}
