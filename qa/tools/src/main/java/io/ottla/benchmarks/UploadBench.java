package io.ottla.benchmarks;

import io.ottla.benchmarks.BenchTarget.BenchCluster;
import io.ottla.benchmarks.load.PositiveCount;
import io.ottla.benchmarks.load.Upload;
import io.ottla.benchmarks.load.UploadBody;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code ./ottla bench upload}: measures the throughput of NDJSON uploads in committed events. */
@Command(
    name = "upload",
    description = {
      "Measures NDJSON upload throughput with page views of about 100 bytes, in three formats:"
          + " plain values, values from which a key is extracted, and event objects with a key.",
      "Stability: internal."
    })
final class UploadBench implements Callable<Integer> {
  @Mixin private BenchTarget target;

  @Option(
      names = "--events",
      defaultValue = "4000000",
      description = "Events per measurement, across all connections. Default: ${DEFAULT-VALUE}.")
  private long events;

  @Option(
      names = "--connections",
      defaultValue = "1,4",
      split = ",",
      description = "Numbers of concurrent uploads to measure. Default: ${DEFAULT-VALUE}.")
  private List<Integer> connectionCounts;

  @Option(
      names = "--form",
      split = ",",
      description =
          "Line format: values, keyed (the key is extracted from the value) or events."
              + " Default: all three.")
  private List<String> formatNames = List.of();

  @Option(
      names = "--rounds",
      converter = PositiveCount.class,
      defaultValue = "2",
      description = "Number of rounds. The first warms up the server. Default: ${DEFAULT-VALUE}.")
  private int rounds;

  /** A line format, with the query parameters that select it and a matching body. */
  private record LineFormat(String name, String query, UploadBody body) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    return target.run(this::measure);
  }

  private boolean measure(BenchCluster site) throws IOException, InterruptedException {
    List<LineFormat> formats =
        Stream.of(
                new LineFormat("values", "&lines=value", UploadBody.ofValues()),
                new LineFormat("keyed", "&lines=value&key=/user", UploadBody.ofValues()),
                new LineFormat("events", "", UploadBody.ofEvents()))
            .filter(format -> formatNames.isEmpty() || formatNames.contains(format.name()))
            .toList();
    System.out.printf(
        Locale.ROOT,
        "%s: %,d events in %d partitions, values of %.0f bytes%n",
        site.api().url(),
        events,
        site.partitions(),
        UploadBody.ofValues().meanLineBytes());
    System.out.printf("%-14s %12s %12s %9s  %s%n", "lines", "connections", "events/s", "MB/s", "");
    boolean passed = true;
    for (int round = 1; round <= rounds; round++) {
      System.out.println("round " + round);
      for (LineFormat format : formats) {
        for (int count : connectionCounts) {
          passed &= measure(site, format, count, round);
        }
      }
    }
    return passed;
  }

  private boolean measure(BenchCluster site, LineFormat format, int count, int round)
      throws IOException, InterruptedException {
    String suffix = "upload-" + format.name() + "-" + count + "-" + round;
    BenchTopic topic = site.createTopic(suffix);
    String path = "/events?topic=" + topic.name() + "&cluster=" + topic.cluster() + format.query();
    long eventsPerUpload = events / count;
    long startNanos = System.nanoTime();
    long bytes = 0;
    long committed = 0;
    String error = "";
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Upload.UploadResult>> uploads = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        uploads.add(
            executor.submit(
                () -> Upload.send(site.api().url(), path, format.body(), eventsPerUpload)));
      }
      for (Future<Upload.UploadResult> upload : uploads) {
        bytes += upload.get().bodyBytes();
        committed += upload.get().committed();
      }
    } catch (ExecutionException e) {
      error = String.valueOf(e.getCause().getMessage());
    }
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    long stored = 0;
    for (long endOffset : topic.endOffsets()) {
      stored += endOffset;
    }
    if (error.isEmpty() && (committed != eventsPerUpload * count || stored != committed)) {
      error = eventsPerUpload * count + " sent, " + committed + " committed, " + stored + " stored";
    }
    System.out.printf(
        Locale.ROOT,
        "%-14s %12d %,12.0f %9.1f  %s%n",
        format.name(),
        count,
        committed / seconds,
        bytes / seconds / 1e6,
        error);
    return error.isEmpty();
  }
}
