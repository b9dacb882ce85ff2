package io.ottla.benchmarks;

import io.ottla.driver.Api;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Sets up the target of a benchmark: an existing or newly started server, and a temporary cluster
 * on it.
 */
final class BenchTarget {
  @Option(
      names = "--url",
      description = "Benchmark the server at this URL instead of starting one.")
  private @Nullable URI url;

  @Option(
      names = "--brokers",
      defaultValue = "3",
      description = "Number of brokers. Default: ${DEFAULT-VALUE}.")
  private int brokers;

  @Option(
      names = "--partitions",
      defaultValue = "3",
      description = "Number of partitions per topic. Default: ${DEFAULT-VALUE}.")
  private int partitions;

  /** A benchmark that runs in a dedicated cluster. */
  @FunctionalInterface
  interface Measurement {
    /** Runs the benchmark and returns whether its correctness checks passed. */
    boolean measure(BenchCluster benchCluster) throws IOException, InterruptedException;
  }

  /**
   * The temporary cluster of a benchmark, and its server.
   *
   * @param pid the server's process id; -1 if the benchmark did not start the server
   */
  record BenchCluster(Api api, String cluster, int brokers, int partitions, long pid)
      implements AutoCloseable {
    InetSocketAddress address() {
      return new InetSocketAddress(api.url().getHost(), api.url().getPort());
    }

    BenchTopic createTopic(String suffix) throws IOException, InterruptedException {
      return BenchTopic.create(api, cluster, cluster + "-" + suffix, partitions);
    }

    /** Deletes the cluster. */
    @Override
    public void close() throws IOException {
      try {
        api.delete("/cluster/" + cluster + "?force=true").expect(204);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException(
            "interrupted while deleting cluster " + cluster + "; it may still exist");
      }
    }
  }

  /** Runs a measurement and returns the exit code. Deletes the cluster, even after a failure. */
  int run(Measurement measurement) throws IOException, InterruptedException {
    if (url != null) {
      return run(url, -1, measurement);
    }
    BenchServer server = BenchServer.start();
    try {
      return run(server.url(), server.pid(), measurement);
    } finally {
      server.stop();
    }
  }

  private int run(URI server, long pid, Measurement measurement)
      throws IOException, InterruptedException {
    String cluster = "bench-" + Long.toString(System.currentTimeMillis(), Character.MAX_RADIX);
    try (Api api = new Api(server)) {
      api.post("/cluster", Api.object().put("name", cluster).put("num_brokers", brokers))
          .expect(201);
      try (BenchCluster benchCluster = new BenchCluster(api, cluster, brokers, partitions, pid)) {
        return measurement.measure(benchCluster) ? 0 : 1;
      }
    }
  }

  boolean startsServer() {
    return url == null;
  }
}
