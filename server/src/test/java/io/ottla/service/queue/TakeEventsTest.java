package io.ottla.service.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.serving.append.Accumulator;
import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.EvictableClient;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.TestServices;
import io.ottla.service.consumer.poll.WaitingClient;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.queue.TakeEvents.TakeRequest;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.metadata.QueueOrder;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.TakeMode;
import io.ottla.state.queue.RetryPolicy;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.DueTime;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.testkit.HangTimeout;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TakeEventsTest {
  @Test
  void defersScheduledEventThatIsMissingFromTheIndex(@TempDir Path dataDir) throws Exception {
    try (var deployment = TestDeployment.open(dataDir);
        var services = TestServices.start(deployment.deployment())) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", 1);
      ServedQueue unordered = createQueue(services, false);
      ServedQueue ordered = createQueue(services, true);
      QueuePartition partition = ordered.partitions().getFirst();
      long nowMs = System.currentTimeMillis();
      RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
      batch.append(nowMs, null, null, List.of());
      batch.append(nowMs, null, null, DueTime.set(List.of(), nowMs + 3_600_000));
      batch.append(nowMs, null, null, List.of());
      var append =
          new DataCommand.Append(
              partition.topic().id(), 0, batch.build(), Optional.empty(), List.of());

      partition.group().accumulator().submitAndAwait(List.of(append));

      assertThat(take(services, unordered)).containsExactly(0L, 2L);
      assertThat(take(services, ordered)).containsExactly(0L);
      assertThat(unordered.counts().scheduled()).isOne();
      assertThat(ordered.counts().ready()).isOne();
    }
  }

  @Test
  void concurrentTakeOfAnOrderedQueueCrossesAGapInFewProposals(@TempDir Path dataDir)
      throws Exception {
    try (var deployment = TestDeployment.open(dataDir);
        var services = TestServices.start(deployment.deployment())) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", 1);
      ServedQueue queue = createQueue(services, true);
      QueuePartition partition = queue.partitions().getFirst();
      RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
      batch.append(200, System.currentTimeMillis(), null, null, List.of());
      batch.append(201, System.currentTimeMillis(), null, null, List.of());
      var append =
          new DataCommand.Append(
              partition.topic().id(), 0, batch.buildSparse(202), Optional.empty(), List.of());
      Accumulator accumulator = partition.group().accumulator();
      accumulator.submitAndAwait(List.of(append));
      var limits = new ReadLimits(2, 1 << 20, HangTimeout.DURATION);
      var request =
          new TakeRequest(
              7,
              TakeMode.NEW,
              Map.of(),
              limits,
              WaitingClient.ALWAYS_CONNECTED,
              false,
              true,
              false);

      List<QueueEvent> events = services.takeEvents().take(queue, request).events();

      assertThat(events).extracting(QueueEvent::offset).containsExactly(200L);
      assertThat(queue.counts().ready()).isOne();
      assertThat(LongStream.of(accumulator.histograms().requests().snapshot().counts()).sum())
          .isLessThan(50);
    }
  }

  @Test
  void failedAttemptKeepsTheLeaseOfItsRetry(@TempDir Path dataDir) throws Exception {
    try (var deployment = TestDeployment.open(dataDir);
        var services = TestServices.start(deployment.deployment())) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", 1);
      ServedQueue queue = createQueue(services, false);
      QueuePartition partition = queue.partitions().getFirst();
      RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
      batch.append(System.currentTimeMillis(), null, null, List.of());
      batch.append(System.currentTimeMillis(), null, null, List.of());
      var append =
          new DataCommand.Append(
              partition.topic().id(), 0, batch.build(), Optional.empty(), List.of());
      partition.group().accumulator().submitAndAwait(List.of(append));

      assertThat(take(services, queue, 7, 1 << 20)).containsExactly(0L, 1L);
      // The abandoned attempt is applied after its retry, and has no space for the second event.
      assertThat(take(services, queue, 7, 1)).containsExactly(0L);

      var accept = new Ack(AckType.ACCEPT, 7, 0, 2);
      assertThat(partition.ack(List.of(accept)).settledEvents()).isEqualTo(2L);
    }
  }

  @Test
  void takeOfASmallEventWaitsForTheMemoryToReadItsLargeBatch(@TempDir Path dataDir)
      throws Exception {
    try (var deployment = TestDeployment.open(dataDir);
        var services = TestServices.start(deployment.deployment())) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", 1);
      ServedQueue queue = createQueue(services, false);
      QueuePartition partition = queue.partitions().getFirst();
      RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
      batch.append(System.currentTimeMillis(), null, null, List.of());
      batch.append(System.currentTimeMillis(), null, ByteBuffer.allocate(900_000), List.of());
      var append =
          new DataCommand.Append(
              partition.topic().id(), 0, batch.build(), Optional.empty(), List.of());
      partition.group().accumulator().submitAndAwait(List.of(append));
      var pool = new MemoryPool(1_000_000);
      var other = new AtomicReference<MemoryReservation>();
      var stalled =
          EvictableClient.of(
              () -> Duration.ofHours(1), () -> Objects.requireNonNull(other.get()).close());
      var otherClient = new MemoryReservation(pool.shareOf(Claimant.UNRESTRICTED, stalled));
      other.set(otherClient);
      assertThat(otherClient.tryReserve(500_000)).isTrue();
      var memory = new MemoryReservation(pool.shareOf(Claimant.UNRESTRICTED));
      var limits = new ReadLimits(1, 1 << 20, Duration.ZERO, memory);
      var request =
          new TakeRequest(7, TakeMode.NEW, Map.of(), limits, WaitingClient.ALWAYS_CONNECTED);

      List<QueueEvent> events = services.takeEvents().take(queue, request).events();

      assertThat(events).extracting(QueueEvent::offset).containsExactly(0L);
      assertThat(otherClient.reservedBytes()).as("evicted while the take waited").isZero();
      assertThat(memory.reservedBytes()).isLessThan(10_000);
    }
  }

  static ServedQueue createQueue(Services services, boolean ordered) {
    var settings =
        new QueueSettings(
            QueueSettings.EARLIEST,
            3_600_000,
            RetryPolicy.DEFAULT,
            ordered ? QueueOrder.PARTITION : QueueOrder.NONE,
            false);
    return services
        .queues(Permissions.ALL, Action.OPERATE)
        .create(Optional.empty(), "q-" + ordered, List.of("t"), settings, Optional.empty())
        .awaitReady();
  }

  private static List<Long> take(Services services, ServedQueue queue) throws InterruptedException {
    return take(services, queue, Lease.randomId(), 1 << 20);
  }

  private static List<Long> take(Services services, ServedQueue queue, long lease, int maxBytes)
      throws InterruptedException {
    var limits = new ReadLimits(10, maxBytes, Duration.ZERO);
    var request =
        new TakeRequest(
            lease, TakeMode.WORKER_RETRY, Map.of(), limits, WaitingClient.ALWAYS_CONNECTED);
    return services.takeEvents().take(queue, request).events().stream()
        .map(QueueEvent::offset)
        .toList();
  }
}
