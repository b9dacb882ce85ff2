package io.ottla.cluster.runtime.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.server.TestHeaps;
import io.ottla.state.limit.FairShare;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.producer.KafkaProducerStates;
import io.ottla.state.producer.SequenceWindow;
import io.ottla.state.queue.QueueCapacity;
import io.ottla.storage.record.DecodedSize;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Computes the table of capacities in {@code docs/reference/limits.md}. {@code -Dottla.renew}
 * rewrites it.
 */
@Tag("merge")
class CapacityTableTest {
  private static final Path GUIDE = Path.of("../docs/reference/limits.md");
  private static final String HEADER =
      "| `memory` | 400 MiB | 1,280 MiB (default) | 4 GiB |\n|---|--:|--:|--:|\n";
  private static final int DATA_GROUPS = 3;

  private final List<Server> servers = Stream.of(400, 1280, 4096).map(Server::withMemory).toList();

  /** A single server with one cluster of three brokers. */
  private record Server(long heapBytes, MemoryBudget budget, StateLimits limits) {
    static Server withMemory(int memoryMib) {
      long heapBytes = TestHeaps.heapBytes(memoryMib);
      MemoryBudget budget = MemoryBudget.ofHeap(heapBytes);
      return new Server(
          heapBytes,
          budget,
          StateBudget.atLevel(
              FeatureLevel.LATEST, new StateBudget(budget).limitsOfNewCluster(DATA_GROUPS)));
    }

    /** Returns what one holder can use. */
    long share(StateKind kind) {
      return FairShare.available(0, 0, limits.of(kind));
    }
  }

  @Test
  void guideHasTheCapacitiesThatTheCodeGives() throws IOException {
    String table = HEADER + generalRows() + eventRows() + clientRows();
    String guide = Files.readString(GUIDE);
    int start = guide.indexOf(HEADER);
    int end = guide.indexOf("\n\n", start) + 1;

    if (System.getProperty("ottla.renew") != null) {
      Files.writeString(GUIDE, guide.substring(0, start) + table + guide.substring(end));
    } else {
      assertThat(guide.substring(start, end))
          .as("renew with: qa/checks/maven-tests -Dtest=CapacityTableTest -Dottla.renew")
          .isEqualTo(table);
    }
  }

  private String generalRows() {
    return count("clusters", server -> server.budget().maxBrokers() / DATA_GROUPS)
        + count("partitions", server -> server.limits().of(StateKind.PARTITIONS))
        + count("connections", server -> server.budget().connections())
        + size("[request memory](#limits-per-client)", server -> server.budget().requestBytes())
        + size(
            "uncompressed size of a new batch",
            server -> DecodedSize.maxNewRecordsBytes(server.heapBytes()));
  }

  private String eventRows() {
    return inAllGroups("jobs in flight, taken one at a time", QueueCapacity::jobsInFlight)
        + inAllGroups(
            "jobs that [wait for a retry, and dead"
                + " letters](../jobs/queues.md#when-a-queue-is-full)",
            QueueCapacity::retryingJobs)
        + inAllGroups("delayed events", QueueCapacity::delayedEvents)
        + inAllGroups(
            "the same, with a queue that is ordered by key",
            limits -> QueueCapacity.delayedEvents(limits) * 10 / 19)
        + inAllGroups(
            "keys that take turns while each has a backlog", QueueCapacity::keysWithBacklogs)
        + inAllGroups(
            "[gaps in the backlogs of keys](../jobs/queues.md#a-key-with-a-large-backlog)",
            QueueCapacity::scatteredBacklog);
  }

  private String clientRows() {
    return count("queues and webhooks", server -> server.share(StateKind.QUEUES))
        + count(
            "partitions that they read, counted once for each",
            server -> server.share(StateKind.QUEUE_PARTITIONS))
        + count("incoming webhooks", server -> server.limits().of(StateKind.INCOMING_WEBHOOKS))
        + count(
            "schedules with small events", server -> server.limits().of(StateKind.SCHEDULES) / 1600)
        + count("HTTP consumers", server -> server.share(StateKind.CONSUMERS))
        + count("registered producers", server -> server.share(StateKind.PRODUCERS))
        + count(
            "idempotent Kafka producers, [times their partitions](#producers-that-have-ended)",
            server ->
                DATA_GROUPS
                    * server.share(StateKind.KAFKA_PRODUCER_STATE)
                    / KafkaProducerStates.BYTES_PER_PRODUCER)
        + count(
            "HTTP producers with sequence numbers, such as our libraries, times their partitions",
            server ->
                DATA_GROUPS
                    * server.share(StateKind.HTTP_PRODUCER_STATE)
                    / SequenceWindow.MIN_BYTES)
        + size("consumer groups of a data group", server -> server.share(StateKind.CONSUMER_GROUPS))
        + size("erasures", server -> server.limits().of(StateKind.ERASURES))
        + size("schemas", server -> server.share(StateKind.SCHEMAS));
  }

  private String inAllGroups(String name, ToLongFunction<StateLimits> perGroup) {
    return count(name, server -> DATA_GROUPS * perGroup.applyAsLong(server.limits()));
  }

  private String count(String name, ToLongFunction<Server> value) {
    return row(
        name,
        server ->
            String.format(
                Locale.ROOT, "%,d", roundDown((double) value.applyAsLong(server)).longValue()));
  }

  private String size(String name, ToLongFunction<Server> bytes) {
    return row(
        name, server -> roundDown(bytes.applyAsLong(server) / 1048576.0).toPlainString() + " MiB");
  }

  /** Keeps two significant digits. */
  private static BigDecimal roundDown(double value) {
    return BigDecimal.valueOf(value).round(new MathContext(2, RoundingMode.DOWN));
  }

  private String row(String name, Function<Server, String> cell) {
    return servers.stream()
        .map(cell)
        .collect(Collectors.joining(" | ", "| " + name + " | ", " |\n"));
  }
}
