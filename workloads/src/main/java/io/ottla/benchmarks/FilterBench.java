package io.ottla.benchmarks;

import io.ottla.benchmarks.BenchTarget.BenchCluster;
import io.ottla.driver.Api;
import io.ottla.driver.EventSource;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** {@code ./ottla bench filter}: measures the server's CPU time for filtered scans and streams. */
@Command(
    name = "filter",
    description = {
      "Measures the CPU cost of filtered reads and streams. Starts its own server.",
      "Stability: internal."
    })
final class FilterBench implements Callable<Integer> {
  private static final int BATCH_EVENTS = 1_000;
  private static final int SCANNED_EVENTS = 200_000;
  private static final Duration WARM_UP = Duration.ofSeconds(45);
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final List<String> SCAN_FILTERS =
      List.of("value.type == 'paid' && value.cents < 0", "value.missing == 1");

  /** Templates for a filter that the server can index, and for an equivalent one that it cannot. */
  private static final List<String> STREAM_FILTERS = List.of("key == '%s'", "key.endsWith('%s')");

  @Spec private CommandSpec command;
  @Mixin private BenchTarget target;

  @Option(
      names = "--streams",
      defaultValue = "1000",
      description = "Number of streams, each for one key. Default: ${DEFAULT-VALUE}.")
  private int streamCount;

  @Option(
      names = "--rate",
      defaultValue = "100",
      description = "Events per second for the streams. Default: ${DEFAULT-VALUE}.")
  private int rate;

  @Option(
      names = "--seconds",
      defaultValue = "15",
      description = "Time for each warm-up and each measurement. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (!target.startsServer()) {
      throw new ParameterException(
          command.commandLine(), "cannot measure the CPU time of an external server");
    }
    return target.run(this::measure);
  }

  private boolean measure(BenchCluster site) throws IOException, InterruptedException {
    String path = "/events?topic=" + site.createTopic("filter").name();
    for (int first = 0; first < SCANNED_EVENTS; first += BATCH_EVENTS) {
      ObjectNode batch = Api.object();
      ArrayNode events = batch.putArray("events");
      IntStream.range(first, first + BATCH_EVENTS).forEach(number -> events.add(event(number)));
      site.api().post(path, batch).expect(201);
    }
    // Warm up with all filters first, because each new one causes recompilation.
    for (String filter : SCAN_FILTERS) {
      scan(site, filtered(path, filter));
    }
    for (String filter : SCAN_FILTERS) {
      System.out.printf(
          Locale.ROOT,
          "%-42s %,10.0f events per CPU second%n",
          filter,
          scan(site, filtered(path, filter)));
    }
    for (String template : STREAM_FILTERS) {
      measureStreams(site, path, template);
    }
    // Measured last, when the JIT compiler has finished with the publish path.
    measureDelivery(site, path, "publishing only", List.of());
    return true;
  }

  /** Scans the topic repeatedly, and returns the number of events per CPU second. */
  private double scan(BenchCluster site, String path) throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    double cpuBefore = cpuSeconds(site);
    long events = 0;
    do {
      JsonNode page = site.api().get(path).expect(200);
      while (page.has("scan_limit_reached")) {
        page = site.api().get(path + "&cursor=" + page.required("cursor").asString()).expect(200);
      }
      events += SCANNED_EVENTS;
    } while (System.nanoTime() - deadlineNanos < 0);
    return events / (cpuSeconds(site) - cpuBefore);
  }

  private void measureStreams(BenchCluster site, String path, String template)
      throws IOException, InterruptedException {
    List<EventSource> streams = new ArrayList<>();
    try {
      for (int i = 0; i < streamCount; i++) {
        streams.add(
            EventSource.open(
                site.api().url(), filtered(path, template.formatted(key(i))) + "&from=latest", ""));
      }
      warmUp(site, path, streams);
      measureDelivery(site, path, template.formatted("KEY"), streams);
    } finally {
      for (EventSource stream : streams) {
        stream.close();
      }
    }
  }

  /** Publishes at full speed, because JIT compilation would take minutes at the measured rate. */
  private void warmUp(BenchCluster site, String path, List<EventSource> streams)
      throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + WARM_UP.toNanos();
    while (System.nanoTime() - deadlineNanos < 0) {
      deliver(site, path, streams, Integer.MAX_VALUE);
    }
  }

  private void measureDelivery(
      BenchCluster site, String path, String label, List<EventSource> streams)
      throws IOException, InterruptedException {
    deliver(site, path, streams, rate);
    double cpuBefore = cpuSeconds(site);
    long startNanos = System.nanoTime();
    deliver(site, path, streams, rate);
    double elapsedSeconds = (System.nanoTime() - startNanos) / 1e9;
    System.out.printf(
        Locale.ROOT,
        "%-42s %10.2f cores for %,d streams at %.0f events/s, including publishing%n",
        label,
        (cpuSeconds(site) - cpuBefore) / elapsedSeconds,
        streams.size(),
        rate * seconds / elapsedSeconds);
  }

  /** Publishes single events at a fixed rate, and checks that each stream has received its own. */
  private void deliver(
      BenchCluster site, String path, List<EventSource> streams, int eventsPerSecond)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    for (int number = 0; number < rate * seconds; number++) {
      TimeUnit.NANOSECONDS.sleep(
          startNanos + TimeUnit.SECONDS.toNanos(number) / eventsPerSecond - System.nanoTime());
      site.api().post(path, event(number)).expect(201);
    }
    if (streams.isEmpty()) {
      return;
    }
    for (int number = 0; number < rate * seconds; number++) {
      JsonNode received = streams.get(number % streamCount).readEvent(TIMEOUT).orElseThrow().json();
      if (received.requiredAt("/value/cents").asInt() != number) {
        throw new IOException("expected event " + number + ", but received " + received);
      }
    }
  }

  private static String filtered(String path, String filter) {
    return path + "&partition=all&filter=" + Api.urlEncode(filter);
  }

  private String key(int number) {
    return "user-" + number % streamCount;
  }

  /** Returns an event whose value has about 180 bytes. */
  private ObjectNode event(int number) {
    ObjectNode event = Api.object().put("key", key(number));
    event
        .putObject("value")
        .put("id", UUID.randomUUID().toString())
        .put("type", "paid")
        .put("cents", number)
        .put("currency", "EUR")
        .put("user", key(number))
        .putObject("address")
        .put("street", "17 Station Road")
        .put("city", "Cambridge")
        .put("country", "GB");
    return event;
  }

  private static double cpuSeconds(BenchCluster site) {
    return ProcessHandle.of(site.pid())
            .flatMap(process -> process.info().totalCpuDuration())
            .orElseThrow()
            .toNanos()
        / 1e9;
  }
}
