package io.ottla.benchmarks;

import io.ottla.benchmarks.load.EventSource;
import io.ottla.benchmarks.load.LoadLoop;
import io.ottla.benchmarks.load.LoadResult;
import io.ottla.benchmarks.load.RequestRing;
import io.ottla.benchmarks.load.Scenario;
import io.ottla.driver.Api;
import io.ottla.platform.quantity.Units;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;
import tools.jackson.databind.node.ObjectNode;

/**
 * {@code ./ottla bench restart}: measures the crash recovery time of a server with a large data
 * set.
 */
@Command(
    name = "restart",
    description = {
      "Fills a topic, kills the server with SIGKILL and measures the time until it is ready"
          + " again. Starts its own server. Requires free disk space for --gigabytes.",
      "Stability: internal."
    })
final class RestartBench implements Callable<Integer> {
  private static final String CLUSTER = "bench";
  private static final int CONNECTIONS = 8;
  private static final int EVENTS_PER_REQUEST = 20;
  private static final int VALUE_BYTES = 40_000;
  private static final Duration FILL_CHECK_INTERVAL = Duration.ofSeconds(5);

  @Option(
      names = "--brokers",
      defaultValue = "3",
      description = "Number of brokers. Default: ${DEFAULT-VALUE}.")
  private int brokers;

  @Option(
      names = "--partitions",
      defaultValue = "1000",
      description = "Number of partitions. Default: ${DEFAULT-VALUE}.")
  private int partitions;

  @Option(
      names = "--gigabytes",
      defaultValue = "20",
      description = "Total size of closed segments across all brokers. Default: ${DEFAULT-VALUE}.")
  private double gigabytes;

  @Option(
      names = "--segment-size",
      paramLabel = "SIZE",
      defaultValue = "1MiB",
      converter = SizeConverter.class,
      description = "Size at which a segment is rolled. Default: ${DEFAULT-VALUE}.")
  private long segmentBytes;

  /** Converts a size with a unit to bytes. */
  static final class SizeConverter implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      try {
        return Units.SIZES.parse(text);
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException("'" + text + "' is not a size such as 1MiB");
      }
    }
  }

  @Option(
      names = "--restarts",
      defaultValue = "3",
      description = "Number of times to kill and restart the server. Default: ${DEFAULT-VALUE}.")
  private int restarts;

  @Option(
      names = "--rest",
      defaultValue = "60",
      description =
          "Idle time before each kill, in seconds, which allows a checkpoint to be taken. With"
              + " 0, the latest writes are replayed from the journals. Default: ${DEFAULT-VALUE}.")
  private int idleSeconds;

  @Override
  public Integer call() throws IOException, InterruptedException {
    BenchServer server = BenchServer.start();
    try {
      return measure(server) ? 0 : 1;
    } finally {
      server.stop();
    }
  }

  private boolean measure(BenchServer server) throws IOException, InterruptedException {
    BenchTopic topic = createTopic(server);
    long startNanos = System.nanoTime();
    long acked = fill(server, topic);
    System.out.printf(
        Locale.ROOT,
        "%,d events acknowledged in %.0f s: %s%n",
        acked,
        (System.nanoTime() - startNanos) / 1e9,
        SegmentStats.scan(server.dataDirectory()));
    topic.api().close();
    boolean passed = true;
    for (int restart = 1; restart <= restarts; restart++) {
      TimeUnit.SECONDS.sleep(idleSeconds);
      server.kill();
      Duration startupTime = server.restart();
      try (Api api = api(server)) {
        long stored = Arrays.stream(new BenchTopic(api, CLUSTER, CLUSTER).endOffsets()).sum();
        passed &= stored >= acked;
        System.out.printf(
            Locale.ROOT,
            "restart %d: ready after %.2f s, %,d events stored%s%n",
            restart,
            startupTime.toMillis() / 1e3,
            stored,
            stored < acked ? ", FEWER THAN ACKNOWLEDGED" : "");
      }
    }
    return passed;
  }

  private static Api api(BenchServer server) {
    return new Api(server.url());
  }

  private BenchTopic createTopic(BenchServer server) throws IOException, InterruptedException {
    Api api = api(server);
    api.post("/cluster", Api.object().put("name", CLUSTER).put("num_brokers", brokers)).expect(201);
    ObjectNode topic =
        Api.object()
            .put("name", CLUSTER)
            .put("cluster", CLUSTER)
            .put("partitions", partitions)
            .put("segment_bytes", segmentBytes)
            .put("compression", "none");
    api.post("/topic", topic).expect(201);
    return new BenchTopic(api, CLUSTER, CLUSTER);
  }

  /**
   * Publishes until the closed segments reach the target size, and returns the number of
   * acknowledged events.
   */
  private long fill(BenchServer server, BenchTopic topic) throws IOException, InterruptedException {
    InetSocketAddress address =
        new InetSocketAddress(server.url().getHost(), server.url().getPort());
    var load = new Scenario("fill", CONNECTIONS, EVENTS_PER_REQUEST);
    EventSource events = EventSource.random(VALUE_BYTES, 1, false);
    RequestRing requests = RequestRing.of(server.url(), topic.name(), EVENTS_PER_REQUEST, events);
    long acked = 0;
    while (SegmentStats.scan(server.dataDirectory()).closedBytes() < gigabytes * 1e9) {
      LoadResult result =
          new LoadLoop(address, requests, load).run(Duration.ZERO, FILL_CHECK_INTERVAL);
      acked += result.ackedEvents();
      if (!result.errorCounts().isEmpty()) {
        throw new IOException("responses other than 201: " + result.errorCounts());
      }
    }
    return acked;
  }

  /**
   * Count and total size of the closed segments under a directory. Excludes the active segment of
   * each partition.
   */
  private record SegmentStats(long closedSegments, long closedBytes) {
    private static final Pattern SEGMENT = Pattern.compile("[0-9]{20}\\.log");

    /**
     * Scans a directory tree. Files that are deleted concurrently, such as journal files, are
     * skipped.
     */
    static SegmentStats scan(Path directory) throws IOException {
      Map<Path, List<Long>> segmentBytes = new HashMap<>();
      Files.walkFileTree(
          directory,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
              if (SEGMENT.matcher(file.getFileName().toString()).matches()) {
                segmentBytes
                    .computeIfAbsent(file.getParent(), _ -> new ArrayList<>())
                    .add(attributes.size());
              }
              return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) {
              return FileVisitResult.CONTINUE;
            }
          });
      return segmentBytes.values().stream()
          .map(SegmentStats::ofPartition)
          .reduce(new SegmentStats(0, 0), SegmentStats::plus);
    }

    /**
     * Sums all segments of a partition but the smallest, which is either the active segment or
     * about the same size.
     */
    private static SegmentStats ofPartition(List<Long> segmentBytes) {
      long totalBytes = segmentBytes.stream().mapToLong(Long::longValue).sum();
      return new SegmentStats(segmentBytes.size() - 1, totalBytes - Collections.min(segmentBytes));
    }

    private SegmentStats plus(SegmentStats other) {
      return new SegmentStats(
          closedSegments + other.closedSegments, closedBytes + other.closedBytes);
    }

    @Override
    public String toString() {
      return String.format(
          Locale.ROOT, "%,d closed segments with %.1f GB", closedSegments, closedBytes / 1e9);
    }
  }
}
