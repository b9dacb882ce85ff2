package io.ottla.cluster.runtime;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.runtime.cluster.ClusterDataGroup;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.admin.Readiness;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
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
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests that, across broker failures and restarts, every replica holds each acknowledged event
 * exactly once and at its acknowledged offset.
 */
@Execution(ExecutionMode.CONCURRENT)
class ClusterFaultsTest {

  @TempDir Path data;

  private final Map<String, String> acked = new HashMap<>();
  private int counter;

  @Test
  void staysAvailableWhenOneBrokerCrashes() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", 3);
      publish(deployment, 30);

      new Clusters(deployment.deployment()).stopBroker("c1", 1, StopMode.CRASH, Consent.FORCE);
      publish(deployment, 30);
      new Clusters(deployment.deployment()).startBroker("c1", 1);
      publish(deployment, 30);

      awaitEqualReplicas(deployment);
      assertThat(readAll(deployment)).containsExactlyInAnyOrderEntriesOf(acked);
    }
  }

  @Test
  @Tag("merge")
  void rollingRestartLosesNoEvents() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", 3);
      for (int broker = 1; broker <= 3; broker++) {
        publish(deployment, 10);
        new Clusters(deployment.deployment())
            .stopBroker("c1", broker, StopMode.CLEAN, Consent.FORCE);
        publish(deployment, 10);
        new Clusters(deployment.deployment()).startBroker("c1", broker);
      }

      awaitEqualReplicas(deployment);
      assertThat(readAll(deployment)).containsExactlyInAnyOrderEntriesOf(acked);
    }
  }

  @Test
  @Tag("merge")
  void produceWithoutQuorumFailsAndAppendsNothing() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", 3);
      publish(deployment, 30);
      awaitEqualReplicas(deployment);
      var clusters = new Clusters(deployment.deployment());

      clusters.stopBroker("c1", 2, StopMode.CRASH, Consent.FORCE);
      clusters.stopBroker("c1", 3, StopMode.CRASH, Consent.FORCE);
      await().until(() -> new Readiness(deployment.deployment()).reasonsNotReady().size() == 4);
      ServiceError error = error(tryPublish(deployment, "refused", Duration.ofMillis(300)));
      Map<String, String> readable = readAll(deployment);
      clusters.startBroker("c1", 2);
      clusters.startBroker("c1", 3);
      publish(deployment, 30);
      awaitEqualReplicas(deployment);

      assertThat(error.mayBeAppended()).contains(false);
      assertThat(error.code().retriable()).isTrue();
      assertThat(readable).hasSize(30);
      assertThat(readAll(deployment)).containsExactlyInAnyOrderEntriesOf(acked);
    }
  }

  @Test
  @Tag("merge")
  void rebuildsBrokerThatLagsBeyondRetainedJournal() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", 3);
      publish(deployment, 30);

      new Clusters(deployment.deployment()).stopBroker("c1", 3, StopMode.CRASH, Consent.FORCE);
      for (int i = 0; i < 40; i++) {
        publishLarge(deployment);
      }
      new Clusters(deployment.deployment()).startBroker("c1", 3);
      publish(deployment, 30);

      awaitEqualReplicas(deployment);
      assertThat(readAll(deployment)).containsExactlyInAnyOrderEntriesOf(acked);
    }
  }

  @Test
  void rebuildsBrokerWithLostDirectoryFromPeers() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", 3);
      publish(deployment, 30);
    }
    new SystemDisk().deleteTree(data.resolve("c1/broker-2"));

    try (var deployment = TestDeployment.open(data)) {
      deployment.awaitReady();
      publish(deployment, 30);

      awaitEqualReplicas(deployment);
      assertThat(readAll(deployment)).containsExactlyInAnyOrderEntriesOf(acked);
    }
  }

  private void publish(TestDeployment deployment, int count) {
    for (int i = 0; i < count; i++) {
      String text = "event-" + counter++;
      recordAck(text, value(tryPublish(deployment, text, HangTimeout.DURATION)));
    }
  }

  private void publishLarge(TestDeployment deployment) {
    String text =
        "event-"
            + counter++
            + "-"
            + new Random(counter)
                .ints(20_000, 33, 127)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append);
    recordAck(text, value(tryPublish(deployment, text, HangTimeout.DURATION)));
  }

  private void recordAck(String text, ProduceResult result) {
    var committed = (ProduceResult.EventResult.Committed) result.events().getFirst();
    acked.put(committed.partition() + "@" + committed.offset(), text);
  }

  private static ServiceResult<ProduceResult> tryPublish(
      TestDeployment deployment, String text, Duration timeout) {
    ByteBuffer bytes = ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    var event = new Event(null, null, bytes, List.of(), Event.NO_TIMESTAMP);
    return new ProduceEvents(deployment.deployment(), InstantSource.system())
        .produce(
            new ProduceRequest(Optional.empty(), "t", List.of(event), timeout, Optional.empty()));
  }

  /**
   * Waits until all replicas match. Ignores I/O errors, because a replica is briefly unreadable
   * while it is rebuilt.
   */
  private static void awaitEqualReplicas(TestDeployment deployment) {
    await()
        .ignoreExceptionsInstanceOf(UncheckedIOException.class)
        .untilAsserted(() -> assertEqualReplicas(deployment));
  }

  private static void assertEqualReplicas(TestDeployment deployment) {
    Cluster cluster = deployment.deployment().onlineClusters().getFirst();
    Topic topic = cluster.view().topic("t").orElseThrow();
    for (int partition = 0; partition < topic.partitions(); partition++) {
      ClusterDataGroup group = cluster.dataGroup(topic.groupOfPartition().get(partition));
      // There may be no leader during a transfer back to the preferred broker.
      Optional<PartitionReader> leader = group.leaderReader();
      assertThat(leader).isPresent();
      List<String> leaderValues = readValues(leader.orElseThrow(), topic, partition);
      for (Broker broker : group.replicas()) {
        assertThat(broker.stateMachine(group.number())).isPresent();
        PartitionReader replica = broker.stateMachine(group.number()).orElseThrow().reader();
        assertThat(replica.logInfo(topic.id(), partition)).isPresent();
        assertThat(readValues(replica, topic, partition)).isEqualTo(leaderValues);
      }
    }
  }

  private static Map<String, String> readAll(TestDeployment deployment) {
    Cluster cluster = deployment.deployment().onlineClusters().getFirst();
    Topic topic = cluster.view().topic("t").orElseThrow();
    Map<String, String> events = new HashMap<>();
    for (int partition = 0; partition < topic.partitions(); partition++) {
      DataGroup group = cluster.dataGroup(topic.groupOfPartition().get(partition));
      PartitionReader reader = group.leaderReader().or(group::mostRecentReader).orElseThrow();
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
        var read =
            (PartitionRead.Batches) reader.read(topic.id(), partition, values.size(), 1 << 20);
        if (!read.bytes().hasRemaining()) {
          return values;
        }
        for (RecordBatch batch : RecordBatches.iterate(read.bytes())) {
          for (StoredRecord record : TestRecords.of(batch)) {
            assertThat(record.offset()).isEqualTo(values.size());
            values.add(StandardCharsets.UTF_8.decode(record.value().duplicate()).toString());
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
