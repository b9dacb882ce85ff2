package io.ottla.cluster.runtime;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.serving.append.Event;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult.Committed;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.record.TestRecords;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Publishes to topic {@code t} of a cluster and tracks the acknowledged events. Not thread-safe.
 */
final class AckedEvents {

  private final String clusterName;
  private final Map<String, String> acked = new HashMap<>();
  private int counter;

  AckedEvents(String clusterName) {
    this.clusterName = clusterName;
  }

  /** Returns an independent tracker, for a copy of the data directory. */
  AckedEvents copy() {
    AckedEvents copy = new AckedEvents(clusterName);
    copy.acked.putAll(acked);
    copy.counter = counter;
    return copy;
  }

  /** Publishes {@code count} events, one per request. Fails unless each is acknowledged. */
  void publish(TestDeployment deployment, int count) {
    for (int i = 0; i < count; i++) {
      String text = clusterName + "-event-" + counter++;
      ByteBuffer bytes = ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
      var event = new Event(null, null, bytes, List.of(), Event.NO_TIMESTAMP);
      var request =
          new ProduceRequest(
              Optional.of(clusterName),
              "t",
              List.of(event),
              HangTimeout.DURATION,
              Optional.empty());
      ProduceResult result =
          value(
              new ProduceEvents(deployment.deployment(), InstantSource.system()).produce(request));
      var committed = (Committed) result.events().getFirst();
      acked.put(committed.partition() + "@" + committed.offset(), text);
    }
  }

  /** Waits until the topic contains exactly the acknowledged events. */
  void awaitAll(TestDeployment deployment) {
    await()
        .untilAsserted(
            () -> assertThat(readAll(deployment)).containsExactlyInAnyOrderEntriesOf(acked));
  }

  /**
   * Waits until the topic contains the acknowledged events, except for at most {@code maxLost} that
   * were truncated from its partitions. Stops tracking the lost events.
   */
  void acceptLoss(TestDeployment deployment, int maxLost) {
    await()
        .untilAsserted(() -> {
          Map<String, String> readable = readAll(deployment);
          assertThat(acked).containsAllEntriesOf(readable);
          assertThat(acked.size() - readable.size()).isLessThanOrEqualTo(maxLost);
        });
    acked.keySet().retainAll(readAll(deployment).keySet());
  }

  private Map<String, String> readAll(TestDeployment deployment) {
    Cluster cluster = deployment.deployment().find(clusterName).orElseThrow();
    Topic topic =
        cluster.view().topic("t").orElseThrow(() -> new AssertionError("topic does not exist yet"));
    Map<String, String> events = new HashMap<>();
    for (int partition = 0; partition < topic.partitions(); partition++) {
      DataGroup group = cluster.dataGroup(topic.groupOfPartition().get(partition));
      PartitionReader reader = TestDeployment.awaitLeaderReader(group);
      List<String> values = readValues(reader, topic, partition);
      for (int offset = 0; offset < values.size(); offset++) {
        events.put(partition + "@" + offset, values.get(offset));
      }
    }
    return events;
  }

  private static List<String> readValues(PartitionReader reader, Topic topic, int partition) {
    List<String> values = new ArrayList<>();
    try {
      while (true) {
        if (!(reader.read(topic.id(), partition, values.size(), 1 << 20)
            instanceof PartitionRead.Batches read)) {
          throw new AssertionError("partition is not readable yet");
        }
        if (!read.bytes().hasRemaining()) {
          return values;
        }
        for (RecordBatch batch : RecordBatches.iterate(read.bytes())) {
          for (StoredRecord record : TestRecords.of(batch)) {
            values.add(StandardCharsets.UTF_8.decode(record.value().duplicate()).toString());
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Waits until every replica on the broker has caught up with its leader. */
  static void awaitInSync(TestDeployment deployment, String clusterName, int broker) {
    Cluster cluster = deployment.deployment().find(clusterName).orElseThrow();
    int groups = cluster.dataGroups().size();
    await()
        .until(() -> {
          for (int group = 0; group <= groups; group++) {
            int number = group;
            if (!cluster
                .brokers()
                .get(broker - 1)
                .raft()
                .map(raft -> raft.status(number).upToDate())
                .orElse(false)) {
              return false;
            }
          }
          return true;
        });
  }

  static void copyTree(Path from, Path to) throws IOException {
    Files.walkFileTree(
        from,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes)
              throws IOException {
            Files.createDirectories(to.resolve(from.relativize(directory)));
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Files.copy(file, to.resolve(from.relativize(file)));
            return FileVisitResult.CONTINUE;
          }
        });
  }
}
