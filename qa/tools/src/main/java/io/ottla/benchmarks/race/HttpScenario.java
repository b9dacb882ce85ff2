package io.ottla.benchmarks.race;

import io.ottla.benchmarks.load.EventSource;
import io.ottla.benchmarks.load.LoadLoop;
import io.ottla.benchmarks.load.LoadResult;
import io.ottla.benchmarks.load.RequestRing;
import io.ottla.benchmarks.load.Scenario;
import io.ottla.benchmarks.race.ComparisonHarness.Protocol;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.Map;

/**
 * Publishes single 200-byte events to the first node over 64 connections. With three nodes, it
 * forwards the events of the partitions that the others lead.
 */
record HttpScenario() implements ComparisonScenario {
  private static final Scenario LOAD = Scenario.parse("single-64");

  @Override
  public boolean appliesTo(Entrant entrant) {
    return entrant.isOttla();
  }

  @Override
  public void run(ComparisonHarness harness) throws IOException, InterruptedException {
    SystemUnderTest system = harness.system();
    String topic = ProducerScenario.ensureTopic(system, SystemUnderTest.BROKERS);
    URI url = system.url(1);
    RequestRing requests = RequestRing.of(url, topic, 1, EventSource.random(200, 0, false));
    LoadLoop loop =
        new LoadLoop(new InetSocketAddress(url.getHost(), url.getPort()), requests, LOAD);
    double bytesBefore = system.device().bytesWritten();
    long recordsBefore = system.topics().recordCount(topic);

    harness.warmUpAndMeasure(Protocol.HTTP, duration -> measure(system, loop, duration));

    double bytes = system.device().bytesWritten() - bytesBefore;
    harness.save(
        Map.of(
            Metric.DEVICE_PER_RECORD,
            bytes / (system.topics().recordCount(topic) - recordsBefore)));
  }

  private static Map<Metric, Double> measure(
      SystemUnderTest system, LoadLoop loop, Duration duration) throws IOException {
    ResourceUsage before = system.usage();
    LoadResult result = loop.run(Duration.ZERO, duration);
    ResourceUsage after = system.usage();
    if (!result.errorCounts().isEmpty()) {
      throw new IOException("failed requests by HTTP status: " + result.errorCounts());
    }
    Map<Metric, Double> metrics = after.since(before, result.ackedEvents());
    metrics.put(Metric.RATE, result.eventsPerSecond());
    metrics.put(Metric.P50, result.latencyMillis(50));
    metrics.put(Metric.P99, result.latencyMillis(99));
    metrics.put(Metric.CLIENT_CPU, after.clientCpuPercentSince(before));
    return metrics;
  }
}
