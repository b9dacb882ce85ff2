package io.ottla.benchmarks;

import io.ottla.benchmarks.BenchTarget.BenchSite;
import io.ottla.benchmarks.load.PacedSends;
import io.ottla.benchmarks.load.PageViews;
import io.ottla.benchmarks.load.UploadBody;
import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerConfig.Compression;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.testkit.CuttingProxy;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code ./ottla bench client}: measures what accumulating events before sending saves. */
@Command(
    name = "client",
    description =
        "Measures the Java client: one thread that waits for every answer against one that does"
            + " not, through a proxy that counts requests and bytes. Both are retry-safe. With"
            + " --rate it measures latencies instead.")
final class ClientBench implements Callable<Integer> {
  private static final Duration LINGER = Duration.ofMillis(5);

  @Mixin private BenchTarget target;

  @Option(
      names = "--seconds",
      defaultValue = "6",
      description = "How long each is measured. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--warm-up",
      defaultValue = "4",
      description = "Seconds before the measurement of each. Default: ${DEFAULT-VALUE}.")
  private int warmUpSeconds;

  @Option(
      names = "--rate",
      description =
          "Send so many events per second, each at once (linger 0) and at its time, however long"
              + " the answers take; show how long that was from the time at which each was due.")
  private @Nullable Integer perSecond;

  /** A way to send. */
  private record SendMode(String name, boolean waits, Duration linger, Compression compression) {}

  /** The totals of a period of sending. */
  private record Stretch(long events, long nanos, long requests, long bytesOut, long bytesIn) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    Integer rate = perSecond;
    return target.run(rate == null ? this::measure : site -> measureLatencies(site, rate));
  }

  private boolean measureLatencies(BenchSite site, int rate)
      throws IOException, InterruptedException {
    System.out.printf(
        Locale.ROOT,
        "%s: page views of %.0f bytes, keyed, %,d a second, linger 0; %d s after %d s of warm-up%n",
        site.api().url(),
        UploadBody.ofValues().meanLineBytes(),
        rate,
        seconds,
        warmUpSeconds);
    BenchedTopic topic = site.createTopic("paced");
    ProducerConfig config =
        config(
            new SendMode("paced", false, Duration.ZERO, Compression.NONE),
            site.api().url(),
            topic.cluster());
    return new PacedSends(config, topic.name(), rate)
        .run(Duration.ofSeconds(warmUpSeconds), Duration.ofSeconds(seconds), System.out);
  }

  private boolean measure(BenchSite site) throws IOException, InterruptedException {
    System.out.printf(
        Locale.ROOT,
        "%s: one thread sends page views of %.0f bytes, keyed; %d s each after %d s of warm-up%n",
        site.api().url(),
        UploadBody.ofValues().meanLineBytes(),
        seconds,
        warmUpSeconds);
    System.out.printf(
        "%-22s %10s %11s %9s %11s %11s  %s%n",
        "client", "events/s", "requests/s", "events", "bytes out", "bytes in", "");
    System.out.printf(
        "%-22s %10s %11s %9s %11s %11s%n", "", "", "", "/request", "/event", "/event");
    boolean right = true;
    double slowest = 0;
    for (SendMode mode :
        new SendMode[] {
          new SendMode("send().get()", true, Duration.ZERO, Compression.NONE),
          new SendMode("asynchronous", false, LINGER, Compression.NONE),
          new SendMode("asynchronous, gzip", false, LINGER, Compression.GZIP)
        }) {
      BenchedTopic topic = site.createTopic("client-" + mode.name().replaceAll("[^a-z]", ""));
      try (CuttingProxy proxy = CuttingProxy.open(site.api().url(), CuttingProxy.Cuts.none())) {
        Stretch stretch = send(mode, proxy, topic);
        double perSecond = stretch.events() * 1e9 / stretch.nanos();
        slowest = slowest == 0 ? perSecond : slowest;
        print(mode, stretch, perSecond / slowest);
      } catch (ExecutionException e) {
        System.out.println(mode.name() + ": " + e.getCause().getMessage());
        right = false;
      }
    }
    return right;
  }

  private Stretch send(SendMode mode, CuttingProxy proxy, BenchedTopic topic)
      throws ExecutionException, InterruptedException {
    AtomicLong failures = new AtomicLong();
    try (OttlaProducer producer = new OttlaProducer(config(mode, proxy.url(), topic.cluster()))) {
      PageViews views = new PageViews();
      send(mode, producer, topic, views, warmUpSeconds, failures);
      long requests = proxy.answers();
      long bytesOut = proxy.requestBytes();
      long bytesIn = proxy.answerBytes();
      long startNanos = System.nanoTime();
      long events = send(mode, producer, topic, views, seconds, failures);
      long nanos = System.nanoTime() - startNanos;
      if (failures.get() > 0) {
        throw new ExecutionException(new IOException(failures.get() + " events failed"));
      }
      return new Stretch(
          events,
          nanos,
          proxy.answers() - requests,
          proxy.requestBytes() - bytesOut,
          proxy.answerBytes() - bytesIn);
    }
  }

  /**
   * Sends events for the given time and waits until all are answered. Returns the number of events.
   */
  private static long send(
      SendMode mode,
      OttlaProducer producer,
      BenchedTopic topic,
      PageViews views,
      int seconds,
      AtomicLong failures)
      throws ExecutionException, InterruptedException {
    long deadlineNanos = System.nanoTime() + Duration.ofSeconds(seconds).toNanos();
    long events = 0;
    while (System.nanoTime() - deadlineNanos < 0) {
      PageViews.View view = views.next();
      var sent =
          producer.send(
              ProducerRecord.of(topic.name(), view.user(), view.json()),
              (metadata, failure) -> {
                if (failure != null) {
                  failures.incrementAndGet();
                }
              });
      if (mode.waits()) {
        sent.get();
      }
      events++;
    }
    producer.flush();
    return events;
  }

  private static ProducerConfig config(SendMode mode, URI url, String cluster) {
    return ProducerConfig.builder(url.toString())
        .cluster(cluster)
        .linger(mode.linger())
        .compression(mode.compression())
        .build();
  }

  private static void print(SendMode mode, Stretch stretch, double ratio) {
    System.out.printf(
        Locale.ROOT,
        "%-22s %,10.0f %,11.0f %,9.0f %11.1f %11.1f  %s%n",
        mode.name(),
        stretch.events() * 1e9 / stretch.nanos(),
        stretch.requests() * 1e9 / stretch.nanos(),
        (double) stretch.events() / stretch.requests(),
        (double) stretch.bytesOut() / stretch.events(),
        (double) stretch.bytesIn() / stretch.events(),
        mode.waits() ? "" : String.format(Locale.ROOT, "× %.0f", ratio));
  }
}
