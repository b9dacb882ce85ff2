package io.ottla.cluster.maintenance;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.platform.memory.TestBudgets.withBrokers;
import static io.ottla.platform.memory.TestBudgets.withConsumers;
import static io.ottla.platform.memory.TestBudgets.withPartitionReplicas;
import static io.ottla.platform.memory.TestBudgets.withProducers;
import static io.ottla.platform.memory.TestBudgets.withStateBytes;
import static io.ottla.platform.result.Rejections.errorOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.runtime.CountingDataGroup;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.TestTime;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.TopicDescription;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.admin.Topics;
import io.ottla.service.consumer.ConsumerMembership;
import io.ottla.service.consumer.ConsumerSettings;
import io.ottla.service.consumer.Consumers;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProducerSequence;
import io.ottla.service.produce.RegisterProducer;
import io.ottla.state.datagroup.StateUsages;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateUsage;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.Producer;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the memory limits for producers, consumers and partitions. At a limit, new ones are
 * rejected and existing ones keep working.
 */
@Tag("soak")
class StateLimitsEnforcementTest {
  private static final long AMPLE_BYTES = 1L << 30;

  /**
   * A budget for exactly one cluster's brokers, so that no unused broker memory raises the limits.
   */
  private static final MemoryBudget MEMORY = withBrokers(MemoryBudget.ofHeap(AMPLE_BYTES), 3);

  @TempDir Path data;

  private final AtomicLong nowMs = new AtomicLong(System.currentTimeMillis());
  private final InstantSource clock = new TestTime(nowMs::get);
  private int groupCount;

  @Test
  void rejectsProducerOverLimitUntilUnusedProducersExpire() throws IOException {
    try (var deployment = open(withProducers(MEMORY, 5))) {
      List<Long> producers = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        producers.add(register(deployment).id());
      }
      value(publish(deployment, producers.getFirst(), 1, "used"));

      ServiceError error = errorOf(() -> register(deployment));

      assertThat(error.code()).isEqualTo(ErrorCode.TOO_MANY_PRODUCERS);
      assertThat(error.code().retriable()).isTrue();
      assertThat(error.attributes()).hasAtLeastOneElementOfType(ErrorDetail.RetryAfter.class);
      value(publish(deployment, producers.get(1), 1, "there before"));

      nowMs.addAndGet(ProducerExpiry.UNUSED_TIMEOUT.toMillis() + 1);
      TestDeployment.repeatUntil(
          () -> cluster(deployment).maintenance().producerExpiry().sweep(),
          () -> cluster(deployment).view().producers().size() == 2);
      register(deployment);
      value(publish(deployment, producers.getFirst(), 1, "used"));
    }
  }

  @Test
  void fullMemoryRejectsNewProducerStateButServesExistingProducers() throws IOException {
    try (var deployment = open(withStateBytes(MEMORY, 370_000))) {
      List<Long> accepted = new ArrayList<>();
      ServiceResult<ProduceResult> result = null;
      long lastProducer = -1;
      while (!(result instanceof ServiceResult.Rejected<ProduceResult>) && accepted.size() < 100) {
        lastProducer = register(deployment).id();
        result = publish(deployment, lastProducer, 1, "first");
        accepted.add(lastProducer);
      }

      ServiceError error = error(result);
      accepted.remove(lastProducer);
      assertThat(accepted).hasSizeGreaterThan(3);
      assertThat(error.code()).isEqualTo(ErrorCode.TOO_MANY_PRODUCERS);
      assertThat(error.mayBeAppended()).contains(false);
      assertThat(usage(deployment).exceedsHalf()).isTrue();
      for (long producer : accepted) {
        value(publish(deployment, producer, 2, "goes on"));
        value(publish(deployment, producer, 1, "first"));
      }
      value(publishWithoutSequence(deployment));

      nowMs.addAndGet(ProducerExpiry.IDLE_TIMEOUT.toMillis() + 1);
      long newProducer = register(deployment).id();
      TestDeployment.repeatUntil(
          () -> cluster(deployment).maintenance().producerExpiry().sweep(),
          () ->
              publish(deployment, newProducer, 1, "room again")
                  instanceof ServiceResult.Ok<ProduceResult>);
      assertThat(error(publish(deployment, lastProducer, 1, "first")).code())
          .isEqualTo(ErrorCode.PRODUCER_EXPIRED);
    }
  }

  @Test
  void memoryPressureEvictsOldSequencesWithoutCausingDuplicates() throws IOException {
    try (var deployment = open(withStateBytes(MEMORY, 1_860_000))) {
      Cluster cluster = cluster(deployment);
      long idleProducer = register(deployment).id();
      long busyProducer = register(deployment).id();
      for (long sequence = 0; sequence < 60; sequence++) {
        value(publish(deployment, idleProducer, sequence, "v" + sequence));
      }
      nowMs.addAndGet(ProducerStateEviction.IDLE_THRESHOLD.toMillis() + 1);
      value(publish(deployment, busyProducer, 0, "v"));
      while (!usage(deployment).exceedsHalf()) {
        value(publish(deployment, register(deployment).id(), 1, "first"));
      }
      long bytesBefore = usage(deployment).used();
      ProduceResult newest = value(publish(deployment, idleProducer, 59, "v59"));
      nowMs.addAndGet(ProducerStateEviction.IDLE_THRESHOLD.toMillis() + 1);
      value(publish(deployment, busyProducer, 0, "v"));

      TestDeployment.repeatUntil(
          () -> new ProducerStateEviction(cluster, cluster.clock()).sweep(),
          () -> usage(deployment).used() < bytesBefore);

      assertThat(value(publish(deployment, idleProducer, 59, "v59"))).isEqualTo(newest);
      ServiceError error = error(publish(deployment, idleProducer, 3, "v3"));
      assertThat(error.code()).isEqualTo(ErrorCode.SEQUENCE_TOO_OLD);
      assertThat(error.mayBeAppended()).contains(true);
      value(publish(deployment, busyProducer, 0, "v"));
    }
  }

  @Test
  void evictionWritesNoEntryWhenNothingIsEvictable() throws IOException {
    try (var deployment = open(withStateBytes(MEMORY, 370_000))) {
      Cluster cluster = cluster(deployment);
      while (!usage(deployment).exceedsHalf()) {
        value(publish(deployment, register(deployment).id(), 1, "first"));
      }
      nowMs.addAndGet(ProducerStateEviction.IDLE_THRESHOLD.toMillis() + 1);
      AtomicInteger entries = new AtomicInteger();
      try (var group = new CountingDataGroup(cluster.dataGroups().getFirst(), entries)) {
        ProducerStateEviction eviction =
            new ProducerStateEviction(withDataGroups(List.of(group), cluster), cluster.clock());
        for (int i = 0; i < 5; i++) {
          eviction.sweep();
        }
      }

      assertThat(usage(deployment).exceedsHalf()).isTrue();
      assertThat(entries).hasValue(0);
    }
  }

  /** Returns a proxy of the cluster with its data groups replaced. */
  private static ServingCluster withDataGroups(List<DataGroup> groups, ServingCluster cluster) {
    return (ServingCluster)
        Proxy.newProxyInstance(
            ServingCluster.class.getClassLoader(),
            new Class<?>[] {ServingCluster.class},
            (_, method, arguments) ->
                method.getName().equals("dataGroups") ? groups : method.invoke(cluster, arguments));
  }

  @Test
  void rejectsConsumerOverLimitUntilOneIsRemoved() throws IOException {
    try (var deployment = open(withConsumers(MEMORY, 3));
        var coordinators = GroupCoordinators.start(deployment.deployment())) {
      Consumers consumerService = new Consumers(deployment.deployment(), coordinators);
      long first = createConsumer(consumerService).consumerId();
      createConsumer(consumerService);

      ServiceError error = errorOf(() -> createConsumer(consumerService));

      assertThat(error.code()).isEqualTo(ErrorCode.TOO_MANY_CONSUMERS);
      assertThat(error.code().retriable()).isTrue();
      assertThat(error.attributes()).hasAtLeastOneElementOfType(ErrorDetail.RetryAfter.class);
      value(publishWithoutSequence(deployment));
      cluster(deployment)
          .submit(new MetadataCommand.UnregisterConsumer(first), HangTimeout.DURATION);
      createConsumer(consumerService);
    }
  }

  @Test
  void fullGroupMemoryRejectsNewConsumerButServesExistingOnes() throws IOException {
    try (var deployment = open(withStateBytes(MEMORY, 560_000));
        var coordinators = GroupCoordinators.start(deployment.deployment())) {
      Consumers consumerService = new Consumers(deployment.deployment(), coordinators);
      List<Long> consumerIds = new ArrayList<>();

      ServiceError error =
          errorOf(() -> {
            while (consumerIds.size() <= 50) {
              consumerIds.add(createConsumer(consumerService).consumerId());
            }
          });

      assertThat(consumerIds).hasSizeBetween(2, 10);
      assertThat(error.code()).isEqualTo(ErrorCode.TOO_MANY_GROUPS);
      assertThat(error.attributes()).hasAtLeastOneElementOfType(ErrorDetail.RetryAfter.class);
      Consumers heartbeatService = new Consumers(deployment.deployment(), coordinators);
      consumerIds.forEach(id -> heartbeatService.heartbeat(id));
      Awaitility.await()
          .until(() -> cluster(deployment).view().consumers().size() == consumerIds.size());
      consumerIds.forEach(id -> consumerService.delete(id));
      createConsumer(consumerService, Optional.of("group-0"));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void unusedStandaloneConsumersMakeWayAtBothLimits(boolean limitsCount) throws IOException {
    try (var deployment =
            open(limitsCount ? withConsumers(MEMORY, 6) : withStateBytes(MEMORY, 1_500_000));
        var coordinators = GroupCoordinators.start(deployment.deployment())) {
      Consumers service = new Consumers(deployment.deployment(), coordinators);
      long named = createConsumer(service).consumerId();
      long oldest = createConsumer(service, Optional.empty()).consumerId();

      for (int i = 0; i < 40; i++) {
        nowMs.incrementAndGet();
        createConsumer(service, Optional.empty());
      }

      createConsumer(service);
      new Topics(deployment.deployment())
          .alter(TopicRequest.increasePartitions(Optional.empty(), "t", 2));
      service.heartbeat(named);
      assertThat(errorOf(() -> service.heartbeat(oldest)).code())
          .isEqualTo(ErrorCode.CONSUMER_NOT_FOUND);
    }
  }

  @Test
  void unusedStandaloneConsumersExpireAfterMinutesAboveHalfOfALimit() throws IOException {
    try (var deployment = open(withConsumers(MEMORY, 6));
        var coordinators = GroupCoordinators.start(deployment.deployment())) {
      Consumers service = new Consumers(deployment.deployment(), coordinators);
      for (int i = 0; i < 5; i++) {
        createConsumer(service, Optional.empty());
      }

      nowMs.addAndGet(Duration.ofMinutes(4).toMillis());

      Awaitility.await().until(() -> cluster(deployment).view().consumers().size() <= 3);
    }
  }

  @Test
  void requestThatCanNeverFitIsNotRetriable() {
    assertThat(
            new LimitExceeded(StateKind.SCHEDULED_EVENTS, "t", 0, 0, 101, 100)
                .toError()
                .isRetriable())
        .isFalse();
    assertThat(
            new LimitExceeded(StateKind.SCHEDULED_EVENTS, "t", 88, 88, 1, 100)
                .toError()
                .isRetriable())
        .isTrue();
  }

  @Test
  void rejectsPartitionsOverLimitUntilTopicIsDeleted() throws IOException {
    // Ten partitions with three replicas each: three of __consumer_offsets, one of t, and six more.
    try (var deployment = open(withPartitionReplicas(MEMORY, 3 * 10))) {
      Topics topics = new Topics(deployment.deployment());
      topics.create(TestDeployment.topicRequest("large", 5));

      ServiceError error = errorOf(() -> topics.create(TestDeployment.topicRequest("more", 2)));

      assertThat(error.code()).isEqualTo(ErrorCode.TOO_MANY_PARTITIONS);
      assertThat(error.isRetriable()).isFalse();
      assertThat(errorOf(() -> increasePartitions(deployment, 7)).code())
          .isEqualTo(ErrorCode.TOO_MANY_PARTITIONS);
      increasePartitions(deployment, 6);
      value(publishWithoutSequence(deployment));
      new Topics(deployment.deployment()).delete(Optional.empty(), "large");
      topics.create(TestDeployment.topicRequest("more", 6));
    }
  }

  @Test
  void secondClusterLowersTheLimitsOnlyIfTheExistingStateFits() throws IOException {
    try (var deployment = open(withPartitionReplicas(withBrokers(MEMORY, 6), 3 * 10))) {
      deployment.createTopic("large", 5);
      Clusters clusters = new Clusters(deployment.deployment());
      Cluster cluster = cluster(deployment);
      long limitBefore = usage(deployment).limit();

      assertThat(errorOf(() -> clusters.create(TestDeployment.clusterRequest("c2", 3))).code())
          .isEqualTo(ErrorCode.TOO_MANY_CLUSTERS);
      new Topics(deployment.deployment()).delete(Optional.empty(), "large");
      clusters.create(TestDeployment.clusterRequest("c2", 3));

      Awaitility.await().until(() -> usage(deployment).limit() < limitBefore / 2);
      assertThat(cluster.view().limits().of(StateKind.PARTITIONS)).isEqualTo(5);
    }
  }

  private static StateUsage usage(TestDeployment deployment) {
    return StateUsages.of(
        cluster(deployment).dataGroup(1).localLeader().orElseThrow(),
        StateKind.HTTP_PRODUCER_STATE);
  }

  private static TopicDescription increasePartitions(TestDeployment deployment, int partitions) {
    return new Topics(deployment.deployment())
        .alter(TopicRequest.increasePartitions(Optional.empty(), "large", partitions));
  }

  private ConsumerMembership createConsumer(Consumers consumerService) {
    return createConsumer(consumerService, Optional.of("group-" + groupCount++));
  }

  private static ConsumerMembership createConsumer(
      Consumers consumerService, Optional<String> group) {
    return consumerService.create(
        new Consumers.NewConsumer(
            Optional.empty(),
            group,
            new ConsumerSettings(
                List.of("t"), new StartFrom.Earliest(), 45_000, true, Optional.empty()),
            MemberClient.UNKNOWN));
  }

  private static Producer register(TestDeployment deployment) {
    return new RegisterProducer(deployment.deployment()).register(Optional.empty(), "web-1");
  }

  private ServiceResult<ProduceResult> publish(
      TestDeployment deployment, long producer, long sequence, String text) {
    return publish(deployment, text, Optional.of(new ProducerSequence(producer, sequence)));
  }

  private ServiceResult<ProduceResult> publishWithoutSequence(TestDeployment deployment) {
    return publish(deployment, "without a sequence", Optional.empty());
  }

  private ServiceResult<ProduceResult> publish(
      TestDeployment deployment, String text, Optional<ProducerSequence> producer) {
    Event event =
        new Event(0, null, ByteBuffer.wrap(text.getBytes(UTF_8)), List.of(), Event.NO_TIMESTAMP);
    return new ProduceEvents(deployment.deployment(), clock)
        .produce(
            new ProduceRequest(
                Optional.empty(), "t", List.of(event), HangTimeout.DURATION, producer));
  }

  private static Cluster cluster(TestDeployment deployment) {
    return deployment.deployment().onlineClusters().getFirst();
  }

  private TestDeployment open(MemoryBudget budget) throws IOException {
    TestDeployment deployment =
        TestDeployment.open(
            TestDeployment.config(
                List.of(data),
                "127.0.0.1",
                8080,
                new SystemDisk(),
                clock,
                new BrokerSettings(
                        TestReplicationSettings.create(),
                        100,
                        50,
                        Duration.ofHours(1),
                        Duration.ofMillis(50))
                    .withMemory(budget)));
    deployment.createCluster("c1", 3);
    deployment.createTopic("t", 1);
    return deployment;
  }
}
