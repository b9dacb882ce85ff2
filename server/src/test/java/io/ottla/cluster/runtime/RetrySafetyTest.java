package io.ottla.cluster.runtime;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProduceStream;
import io.ottla.service.produce.ProducerSequence;
import io.ottla.service.produce.RegisterProducer;
import io.ottla.state.metadata.Topic;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests that retries of an idempotent producer never create duplicates, across leader changes,
 * checkpoints, restarts, rebuilds and producer expiry.
 */
@Execution(ExecutionMode.CONCURRENT)
class RetrySafetyTest {
  private static final int PARTITIONS = 3;

  @TempDir Path data;

  private final AtomicLong nowMs = new AtomicLong(System.currentTimeMillis());
  private final InstantSource clock = new TestTime(nowMs::get);

  @Test
  void retryReturnsOriginalResultAfterLeaderChangeCheckpointAndRestart() throws IOException {
    long producer;
    List<ProduceResult> originalResults = new ArrayList<>();
    try (var deployment = TestDeployment.open(config())) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", PARTITIONS);
      producer = register(deployment);
      for (long sequence = 0; sequence < 20; sequence++) {
        originalResults.add(value(publish(deployment, producer, sequence, "v" + sequence)));
      }

      nowMs.addAndGet(5_000);
      assertThat(resendAll(deployment, producer)).isEqualTo(originalResults);
      new Clusters(deployment.deployment()).stopBroker("c1", 1, StopMode.CRASH, Consent.FORCE);
      assertThat(resendAll(deployment, producer))
          .as("after a leader change")
          .isEqualTo(originalResults);
      new Clusters(deployment.deployment()).startBroker("c1", 1);
      checkpoint(deployment);
      new Clusters(deployment.deployment()).stopBroker("c1", 2, StopMode.CRASH, Consent.FORCE);
      new Clusters(deployment.deployment()).startBroker("c1", 2);
      assertThat(resendAll(deployment, producer))
          .as("after a checkpoint")
          .isEqualTo(originalResults);
    }
    try (var deployment = TestDeployment.open(config())) {
      deployment.awaitReady();

      assertThat(resendAll(deployment, producer)).as("after a restart").isEqualTo(originalResults);
      assertThat(eventCount(deployment)).isEqualTo(20);
      ServiceError error = error(publish(deployment, producer, 3, "something else"));
      assertThat(error.code()).isEqualTo(ErrorCode.SEQUENCE_REUSED);
      assertThat(error.mayBeAppended()).contains(false);
      assertThat(register(deployment)).isGreaterThan(producer);
    }
  }

  @Test
  @Tag("merge")
  void rebuiltReplicaRetainsProducerState() throws IOException {
    long producer;
    List<ProduceResult> originalResults = new ArrayList<>();
    try (var deployment = TestDeployment.open(config())) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", PARTITIONS);
      producer = register(deployment);
      for (long sequence = 0; sequence < 20; sequence++) {
        originalResults.add(value(publish(deployment, producer, sequence, "v" + sequence)));
      }
    }
    new SystemDisk().deleteTree(data.resolve("c1/broker-2"));

    try (var deployment = TestDeployment.open(config())) {
      deployment.awaitReady();
      AckedEvents.awaitInSync(deployment, "c1", 2);
      new Clusters(deployment.deployment()).stopBroker("c1", 1, StopMode.CRASH, Consent.FORCE);

      assertThat(resendAll(deployment, producer)).isEqualTo(originalResults);
      assertThat(eventCount(deployment)).isEqualTo(20);
    }
  }

  @Test
  @Tag("merge")
  void rejectsProducerIdleForSevenDaysWithoutCreatingDuplicates() throws IOException {
    long idleProducer;
    long busyProducer;
    try (var deployment = TestDeployment.open(config())) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", PARTITIONS);
      idleProducer = register(deployment);
      busyProducer = register(deployment);
      value(publish(deployment, idleProducer, 1, "idle"));
      value(publish(deployment, busyProducer, 1, "busy"));
      nowMs.addAndGet(Duration.ofDays(7).toMillis() - 1);
      value(publish(deployment, busyProducer, 1, "busy"));
      sweep(deployment);
      value(publish(deployment, idleProducer, 1, "idle"));
      nowMs.addAndGet(Duration.ofDays(7).toMillis() - 1);
      value(publish(deployment, busyProducer, 1, "busy"));
      nowMs.addAndGet(2);
      TestDeployment.repeatUntil(
          () -> sweep(deployment), () -> !hasProducerState(deployment, idleProducer));

      assertThat(isExpiredError(publish(deployment, idleProducer, 1, "idle"))).isTrue();
      assertThat(isExpiredError(publish(deployment, idleProducer, 2, "more"))).isTrue();
      value(publish(deployment, busyProducer, 1, "busy"));
      assertThat(hasProducerState(deployment, idleProducer)).isFalse();
      assertThat(hasProducerState(deployment, busyProducer)).isTrue();
    }
    try (var deployment = TestDeployment.open(config())) {
      deployment.awaitReady();

      assertThat(isExpiredError(publish(deployment, idleProducer, 1, "idle"))).isTrue();
      value(publish(deployment, busyProducer, 1, "busy"));
      assertThat(eventCount(deployment)).isEqualTo(2);
    }
  }

  @Test
  @Tag("merge")
  void deduplicatesLast1024SequencesPerProducerAndRejectsOlderOnes() throws IOException {
    try (var deployment = TestDeployment.open(config())) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", 1);
      long busyProducer = register(deployment);
      long quietProducer = register(deployment);
      ProduceResult quietResult = value(publish(deployment, quietProducer, 0, "calm"));
      ProduceResult secondResult = null;
      for (long sequence = 0; sequence < 1025; sequence++) {
        ProduceResult result = value(publish(deployment, busyProducer, sequence, "busy"));
        secondResult = sequence == 1 ? result : secondResult;
      }

      assertThat(value(publish(deployment, busyProducer, 1, "busy"))).isEqualTo(secondResult);
      for (String text : List.of("busy", "something else")) {
        ServiceError error = error(publish(deployment, busyProducer, 0, text));
        assertThat(error.code()).isEqualTo(ErrorCode.SEQUENCE_TOO_OLD);
        assertThat(error.mayBeAppended()).contains(true);
        ServiceError streamError = uploadError(deployment, busyProducer, text);
        assertThat(streamError.code()).isEqualTo(ErrorCode.SEQUENCE_TOO_OLD);
        assertThat(streamError.mayBeAppended()).contains(true);
      }
      assertThat(value(publish(deployment, quietProducer, 0, "calm"))).isEqualTo(quietResult);
      assertThat(eventCount(deployment)).isEqualTo(1026);
    }
  }

  /** Uploads a single-event stream with sequence 0 and returns the resulting error. */
  private ServiceError uploadError(TestDeployment deployment, long producer, String text) {
    ProduceStream stream =
        new ProduceEvents(deployment.deployment(), clock)
            .openStream(
                new ProduceEvents.StreamRequest(
                    Optional.empty(),
                    "t",
                    HangTimeout.DURATION,
                    Optional.of(new ProducerSequence(producer, 0))));
    return stream.append(List.of(new ProduceStream.NumberedEvent(0, event(0, text)))).orElseThrow();
  }

  @Test
  void rejectsProducerThatIsNotRegisteredInCluster() throws IOException {
    try (var deployment = TestDeployment.open(config())) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", PARTITIONS);
      long producer = register(deployment);
      deployment.createCluster("c2", 1);
      long foreignProducer =
          new RegisterProducer(deployment.deployment())
              .register(Optional.of("c2"), "another cluster's")
              .id();

      for (long id : new long[] {producer + 1, foreignProducer, 0, 1L << 40}) {
        ServiceError error = error(publish(deployment, id, 1, "x"));
        assertThat(error.code()).as("%d", id).isEqualTo(ErrorCode.UNKNOWN_PRODUCER);
        assertThat(error.mayBeAppended()).contains(false);
      }
      assertThat(eventCount(deployment)).isZero();
    }
  }

  private static boolean isExpiredError(ServiceResult<ProduceResult> result) {
    ServiceError error = error(result);
    assertThat(error.mayBeAppended()).contains(true);
    return error.code() == ErrorCode.PRODUCER_EXPIRED;
  }

  private static boolean hasProducerState(TestDeployment deployment, long producer) {
    return cluster(deployment).dataGroups().stream()
        .anyMatch(group ->
            TestDeployment.awaitLeaderReplica(group).producersLastUsedMs().containsKey(producer));
  }

  private static Cluster cluster(TestDeployment deployment) {
    return deployment.deployment().onlineClusters().getFirst();
  }

  private static void sweep(TestDeployment deployment) {
    deployment.awaitReady();
    cluster(deployment).maintenance().producerExpiry().sweep();
  }

  private static void checkpoint(TestDeployment deployment) throws IOException {
    Cluster cluster = cluster(deployment);
    for (Broker broker : cluster.brokers()) {
      for (int group = 1; group <= 3; group++) {
        broker.raft().orElseThrow().checkpoint(group);
      }
    }
  }

  private List<ProduceResult> resendAll(TestDeployment deployment, long producer) {
    List<ProduceResult> results = new ArrayList<>();
    for (long sequence = 0; sequence < 20; sequence++) {
      results.add(value(publish(deployment, producer, sequence, "v" + sequence)));
    }
    return results;
  }

  /**
   * Publishes one event. Every third sequence has a key; the others are partitioned by sequence.
   */
  private ServiceResult<ProduceResult> publish(
      TestDeployment deployment, long producer, long sequence, String text) {
    return new ProduceEvents(deployment.deployment(), clock)
        .produce(
            new ProduceRequest(
                Optional.empty(),
                "t",
                List.of(event(sequence, text)),
                HangTimeout.DURATION,
                Optional.of(new ProducerSequence(producer, sequence))));
  }

  private static Event event(long sequence, String text) {
    ByteBuffer key = sequence % 3 == 0 ? ByteBuffer.wrap(("k" + sequence).getBytes(UTF_8)) : null;
    ByteBuffer value = ByteBuffer.wrap(text.getBytes(UTF_8));
    return new Event(null, key, value, List.of(), Event.NO_TIMESTAMP);
  }

  private static long register(TestDeployment deployment) {
    return new RegisterProducer(deployment.deployment()).register(Optional.of("c1"), "web-1").id();
  }

  private static long eventCount(TestDeployment deployment) {
    Topic topic = cluster(deployment).view().topic("t").orElseThrow();
    long count = 0;
    for (int partition = 0; partition < topic.partitions(); partition++) {
      var group = cluster(deployment).dataGroup(topic.groupOfPartition().get(partition));
      count +=
          TestDeployment.awaitLeaderReader(group)
              .offsets(topic.id(), partition)
              .orElseThrow()
              .logEndOffset();
    }
    return count;
  }

  private DeploymentConfig config() {
    Duration never = Duration.ofHours(1);
    return TestDeployment.config(
        new SystemDisk(),
        clock,
        new BrokerSettings(TestReplicationSettings.create(), 100, 50, never, never),
        data);
  }
}
