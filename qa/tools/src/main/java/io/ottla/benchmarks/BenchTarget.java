package io.ottla.benchmarks;

import io.ottla.testkit.Api;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The server that is measured, and a cluster made for the measurement. The server runs already, or
 * is started for the measurement.
 */
final class BenchTarget {
  @Option(
      names = "--url",
      description = "Measure the server that runs there instead of starting one.")
  private @Nullable URI url;

  @Option(names = "--brokers", defaultValue = "3", description = "Default: ${DEFAULT-VALUE}.")
  private int brokers;

  @Option(names = "--partitions", defaultValue = "3", description = "Default: ${DEFAULT-VALUE}.")
  private int partitions;

  /** A measurement in a cluster of its own. */
  @FunctionalInterface
  interface Measurement {
    /** Measures and returns whether everything added up. */
    boolean measure(BenchSite site) throws IOException, InterruptedException;
  }

  /**
   * The server and the cluster of a measurement.
   *
   * @param pid the process id of the server, if it was started for the measurement; −1 if not
   */
  record BenchSite(Api api, String cluster, int brokers, int partitions, long pid)
      implements AutoCloseable {
    InetSocketAddress address() {
      return new InetSocketAddress(api.url().getHost(), api.url().getPort());
    }

    BenchedTopic createTopic(String suffix) throws IOException, InterruptedException {
      return BenchedTopic.create(api, cluster, cluster + "-" + suffix, partitions);
    }

    /** Deletes the cluster. */
    @Override
    public void close() throws IOException {
      try {
        api.delete("/cluster/" + cluster).expect(204);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("the cluster " + cluster + " may not be deleted");
      }
    }
  }

  /** Runs a measurement and returns the exit code. Deletes the cluster, even after a failure. */
  int run(Measurement measurement) throws IOException, InterruptedException {
    if (url != null) {
      return run(url, -1, measurement);
    }
    BenchedServer server = BenchedServer.start();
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
      try (BenchSite site = new BenchSite(api, cluster, brokers, partitions, pid)) {
        return measurement.measure(site) ? 0 : 1;
      }
    }
  }

  boolean startsServer() {
    return url == null;
  }
}
