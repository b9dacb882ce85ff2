package io.ottla.cluster.maintenance;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.platform.memory.TestBudgets.withBrokers;
import static io.ottla.platform.memory.TestBudgets.withProducers;
import static io.ottla.platform.memory.TestBudgets.withStateBytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.TestTime;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.security.authorization.Owner;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProducerSequence;
import io.ottla.service.produce.RegisterProducer;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CommandResult.Appended;
import io.ottla.state.datagroup.CommandResult.Duplicate;
import io.ottla.state.datagroup.CommandResult.OverLimit;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.KafkaBatches;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.limit.StateKind;
import io.ottla.state.metadata.Producer;
import io.ottla.state.producer.DedupToken;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that ended producers make way for new ones at a limit, and that no others do. */
@Tag("merge")
class ProducerStateEvictionTest {
  private static final MemoryBudget MEMORY =
      withStateBytes(withBrokers(MemoryBudget.ofHeap(1L << 30), 1), 80_000);
  private static final Owner OTHER = new Owner("token:other");

  @TempDir private Path data;
  private final AtomicLong nowMs = new AtomicLong(1_800_000_000_000L);
  private final TestTime time = new TestTime(nowMs::get);
  private TestDeployment deployment;
  private Cluster cluster;
  private ProducerStateEviction eviction;

  private void open(MemoryBudget memory) throws IOException {
    var settings = TestDeployment.settings().withMemory(memory);
    deployment = TestDeployment.open(TestDeployment.config(new SystemDisk(), time, settings, data));
    deployment.createCluster("c1", 1);
    deployment.createTopic("t", 1);
    cluster = deployment.deployment().onlineClusters().getFirst();
    eviction = new ProducerStateEviction(cluster, cluster.clock());
    await()
        .until(() ->
            TestDeployment.awaitLeaderReplica(cluster.dataGroup(1))
                    .limits()
                    .of(StateKind.KAFKA_PRODUCER_STATE)
                < memory.stateBytes());
    eviction.sweep();
  }

  @AfterEach
  void close() throws IOException {
    deployment.close();
  }

  @Test
  void ownerAtTheLimitLosesItsLongestIdleKafkaProducersAfterTheRetryWindow() throws IOException {
    open(MEMORY);
    append(OTHER, 1_000, 0);
    long rejected = 0;
    while (append(Owner.ANONYMOUS, rejected, 0) instanceof Appended) {
      nowMs.incrementAndGet();
      rejected++;
    }

    sweepAfter(ProducerStateEviction.RETRY_WINDOW.minusSeconds(1));
    assertThat(append(Owner.ANONYMOUS, rejected, 0)).isInstanceOf(OverLimit.class);
    assertThat(append(Owner.ANONYMOUS, 0, 0)).isInstanceOf(Duplicate.class);
    sweepAfter(Duration.ofSeconds(2));

    assertThat(append(Owner.ANONYMOUS, rejected, 0)).isInstanceOf(Appended.class);
    assertThat(append(Owner.ANONYMOUS, 0, 1)).isEqualTo(CommandResult.PRODUCER_EXPIRED);
    assertThat(append(Owner.ANONYMOUS, rejected / 2, 0)).isInstanceOf(Duplicate.class);
    assertThat(append(OTHER, 1_000, 0)).isInstanceOf(Duplicate.class);
  }

  @Test
  void ownerAtTheLimitLosesItsLongestIdleHttpProducers() throws IOException {
    open(MEMORY);
    List<Long> producers = new ArrayList<>();
    do {
      nowMs.incrementAndGet();
      producers.add(register().id());
    } while (publish(producers.getLast()) instanceof ServiceResult.Ok<?>);

    sweepAfter(ProducerStateEviction.RETRY_WINDOW.minusSeconds(10));
    assertThat(error(publish(producers.getLast())).code()).isEqualTo(ErrorCode.TOO_MANY_PRODUCERS);
    sweepAfter(Duration.ofSeconds(20));

    value(publish(producers.getLast()));
    value(publish(producers.get(producers.size() / 2)));
    assertThat(error(publish(producers.getFirst())).code()).isEqualTo(ErrorCode.PRODUCER_EXPIRED);
  }

  @Test
  void ownerAtTheLimitLosesItsUnregisteredProducersFirstAndAfterTheRetryWindow()
      throws IOException {
    open(MEMORY);
    long registered = register().id();
    ProduceResult ofRegistered = value(publish(registered));
    nowMs.addAndGet(ProducerStateEviction.UUID_RETRY_WINDOW.toMillis());
    List<ProduceResult> results = new ArrayList<>();
    while (publishUnregistered(results.size())
        instanceof ServiceResult.Ok<ProduceResult>(var result)) {
      results.add(result);
      nowMs.incrementAndGet();
    }
    int rejected = results.size();

    sweepAfter(ProducerStateEviction.UUID_RETRY_WINDOW.minusSeconds(10));
    assertThat(error(publishUnregistered(rejected)).code()).isEqualTo(ErrorCode.TOO_MANY_PRODUCERS);
    assertThat(value(publishUnregistered(0))).isEqualTo(results.getFirst());
    sweepAfter(Duration.ofSeconds(20));

    value(publishUnregistered(rejected));
    assertThat(value(publishUnregistered(0))).isEqualTo(results.getFirst());
    assertThat(error(publishUnregistered(1)).code()).isEqualTo(ErrorCode.TOO_MANY_PRODUCERS);
    assertThat(value(publish(registered))).isEqualTo(ofRegistered);
  }

  @Test
  void unregisteredProducerLeavesNoStateAfterItsIdleTimeout() throws IOException {
    open(MEMORY);
    var expiry = new ProducerExpiry(cluster, cluster.clock());
    LeaderReplica leader = TestDeployment.awaitLeaderReplica(cluster.dataGroup(1));
    value(publishUnregistered(0));

    nowMs.addAndGet(ProducerExpiry.UNREGISTERED_IDLE_TIMEOUT.toMillis() - 1_000);
    expiry.sweep();
    assertThat(leader.producerUsage(StateKind.HTTP_PRODUCER_STATE).used()).isPositive();
    nowMs.addAndGet(2_000);
    expiry.sweep();

    assertThat(leader.producerUsage(StateKind.HTTP_PRODUCER_STATE).used()).isZero();
    assertThat(cluster.view().producers()).isEmpty();
  }

  @Test
  void deletingAnOwnersProducersIncludesTheUnregisteredOnes() throws IOException {
    open(MEMORY);
    var expiry = new ProducerExpiry(cluster, cluster.clock());
    LeaderReplica leader = TestDeployment.awaitLeaderReplica(cluster.dataGroup(1));
    value(publishUnregistered(0));

    expiry.expireOwnedBy(OTHER, Duration.ZERO);
    assertThat(leader.producerUsage(StateKind.HTTP_PRODUCER_STATE).used()).isPositive();
    expiry.expireOwnedBy(Owner.ANONYMOUS, Duration.ZERO);

    assertThat(leader.producerUsage(StateKind.HTTP_PRODUCER_STATE).used()).isZero();
  }

  @Test
  void registrationLimitExpiresTheLongestIdleProducer() throws IOException {
    open(withProducers(MEMORY, 9));
    List<Long> producers = new ArrayList<>();
    while (ServiceResult.of(this::register)
        instanceof ServiceResult.Ok<Producer>(Producer producer)) {
      producers.add(producer.id());
      value(publish(producer.id()));
      nowMs.incrementAndGet();
    }

    sweepAfter(ProducerStateEviction.RETRY_WINDOW.plusSeconds(1));

    register();
    value(publish(producers.getLast()));
    assertThat(cluster.view().producer(producers.getFirst())).isEmpty();
  }

  @Test
  void newLeaderLetsRetriesArriveBeforeItEvictsKafkaProducers() throws IOException {
    open(MEMORY);
    long rejected = 0;
    while (append(Owner.ANONYMOUS, rejected, 0) instanceof Appended) {
      rejected++;
    }
    eviction = new ProducerStateEviction(cluster, cluster.clock());

    sweepAfter(ProducerStateEviction.RETRY_WINDOW.plusSeconds(1));
    assertThat(append(Owner.ANONYMOUS, 0, 0)).isInstanceOf(Duplicate.class);
    sweepAfter(ProducerStateEviction.NEW_LEADER_DELAY);

    assertThat(append(Owner.ANONYMOUS, rejected, 0)).isInstanceOf(Appended.class);
  }

  private void sweepAfter(Duration duration) {
    nowMs.addAndGet(duration.toMillis());
    eviction.sweep();
  }

  private CommandResult append(Owner owner, long producerId, int sequence) {
    var append =
        new DataCommand.Append(
            cluster.view().topic("t").orElseThrow().id(),
            0,
            KafkaBatches.batch(producerId, 0, sequence, "v"),
            Optional.of(new DedupToken.OfBatch(false, 0, owner)));
    var group = cluster.dataGroup(1);
    long term = group.replication().leadership().orElseThrow().term();
    var applied = (ProposalOutcome.Applied) group.accumulator().submitInTerm(term, List.of(append));
    return (CommandResult) ((List<?>) applied.result()).getFirst();
  }

  private Producer register() {
    return new RegisterProducer(deployment.deployment()).register(Optional.empty(), "web");
  }

  private ServiceResult<ProduceResult> publishUnregistered(int producer) {
    return publish(ProducerSequence.unregistered(new UUID(0, producer), 1));
  }

  private ServiceResult<ProduceResult> publish(long producer) {
    return publish(new ProducerSequence(producer, 1));
  }

  private ServiceResult<ProduceResult> publish(ProducerSequence producer) {
    var event = new Event(0, null, ByteBuffer.allocate(1), List.of(), Event.NO_TIMESTAMP);
    var sequence = Optional.of(producer);
    return new ProduceEvents(deployment.deployment(), time)
        .produce(
            new ProduceRequest(
                Optional.empty(), "t", List.of(event), HangTimeout.DURATION, sequence));
  }
}
