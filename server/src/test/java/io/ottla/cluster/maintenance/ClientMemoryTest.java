package io.ottla.cluster.maintenance;

import static io.ottla.cluster.runtime.TestDeployment.refusal;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.append.Event;
import io.ottla.cluster.runtime.BrokerSettings;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.CountedGroup;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.TestTime;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.platform.result.Appended;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.TopicDescription;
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
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.Producer;
import io.ottla.state.producer.ProducerMemory;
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
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server whose clients have filled the memory that is theirs: neighbours are served. */
@Tag("slow")
class ClientMemoryTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final long PLENTY = 1L << 30;

  /** With no room but for the brokers of one cluster: none is lent to producers. */
  private static final MemoryBudget MEMORY = MemoryBudget.ofHeap(PLENTY).withBrokers(3);

  @TempDir Path data;

  private final AtomicLong nowMs = new AtomicLong(System.currentTimeMillis());
  private final InstantSource clock = new TestTime(nowMs::get);

  @Test
  void aProducerTooManyIsRefusedUntilUnusedOnesAreForgotten() throws IOException {
    try (var deployment = open(MEMORY.withProducers(PLENTY, 4))) {
      List<Long> producers = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        producers.add(value(register(deployment)).id());
      }
      value(publish(deployment, producers.getFirst(), 1, "used"));

      ServiceError refusal = refusal(register(deployment));

      assertThat(refusal.code()).isEqualTo(ErrorCode.TOO_MANY_PRODUCERS);
      assertThat(refusal.code().retriable()).isTrue();
      assertThat(refusal.appended()).contains(Appended.NO);
      assertThat(refusal.attributes()).hasAtLeastOneElementOfType(ErrorDetail.RetryAfter.class);
      value(publish(deployment, producers.get(1), 1, "there before"));

      nowMs.addAndGet(ProducerExpiry.UNUSED.toMillis() + 1);
      TestDeployment.untilDone(
          () -> cluster(deployment).upkeep().producerExpiry().sweep(),
          () -> cluster(deployment).view().producers().size() == 2);
      value(register(deployment));
      value(publish(deployment, producers.getFirst(), 1, "used"));
    }
  }

  @Test
  void aProducerThatBeginsWithAPartitionIsRefusedWhileMemoryIsFullAndOthersGoOn()
      throws IOException {
    try (var deployment = open(MEMORY.withProducers(6_000, 1_000))) {
      ProducerMemory memory = cluster(deployment).producerMemory();
      List<Long> accepted = new ArrayList<>();
      ServiceResult<ProduceResult> answer = null;
      long last = -1;
      while (!(answer instanceof ServiceResult.Rejected<ProduceResult>) && accepted.size() < 100) {
        last = value(register(deployment)).id();
        answer = publish(deployment, last, 1, "first");
        accepted.add(last);
      }

      ServiceError refusal = refusal(answer);
      accepted.remove(last);
      assertThat(accepted).hasSizeGreaterThan(3);
      assertThat(refusal.code()).isEqualTo(ErrorCode.TOO_MANY_PRODUCERS);
      assertThat(refusal.appended()).contains(Appended.NO);
      assertThat(memory.isFull()).isTrue();
      for (long producer : accepted) {
        value(publish(deployment, producer, 2, "goes on"));
        value(publish(deployment, producer, 1, "first"));
      }
      value(publishWithout(deployment));

      nowMs.addAndGet(ProducerExpiry.IDLE.toMillis() + 1);
      long again = value(register(deployment)).id();
      TestDeployment.untilDone(
          () -> cluster(deployment).upkeep().producerExpiry().sweep(),
          () ->
              publish(deployment, again, 1, "room again")
                  instanceof ServiceResult.Ok<ProduceResult>);
      assertThat(refusal(publish(deployment, last, 1, "first")).code())
          .isEqualTo(ErrorCode.PRODUCER_EXPIRED);
    }
  }

  @Test
  void whileMemoryIsShortOldSequencesAreForgottenAndNothingIsDoubled() throws IOException {
    try (var deployment = open(MEMORY.withProducers(9_000, 1_000))) {
      Cluster cluster = cluster(deployment);
      long idle = value(register(deployment)).id();
      long busy = value(register(deployment)).id();
      for (long sequence = 0; sequence < 60; sequence++) {
        value(publish(deployment, idle, sequence, "v" + sequence));
      }
      nowMs.addAndGet(ProducerStateEviction.IDLE.toMillis() + 1);
      value(publish(deployment, busy, 0, "v"));
      for (long sequence = 1; !cluster.producerMemory().isUnderPressure(); sequence++) {
        value(publish(deployment, busy, sequence, "v" + sequence));
      }
      long held = cluster.producerMemory().usedBytes();
      ProduceResult newest = value(publish(deployment, idle, 59, "v59"));
      nowMs.addAndGet(ProducerStateEviction.IDLE.toMillis() + 1);
      value(publish(deployment, busy, 0, "v"));

      TestDeployment.untilDone(
          () -> new ProducerStateEviction(cluster, cluster.producerMemory(), clock).sweep(),
          () -> cluster.producerMemory().usedBytes() < held);

      assertThat(value(publish(deployment, idle, 59, "v59"))).isEqualTo(newest);
      ServiceError old = refusal(publish(deployment, idle, 3, "v3"));
      assertThat(old.code()).isEqualTo(ErrorCode.SEQUENCE_TOO_OLD);
      assertThat(old.appended()).contains(Appended.UNKNOWN);
      value(publish(deployment, busy, 0, "v"));
    }
  }

  @Test
  void producersMayTakeTheRoomOfBrokersThatAreNotThereWhichThenCannotBeMade() throws IOException {
    try (var deployment = open(MEMORY.withBrokers(4).withProducers(6_000, 1_000))) {
      deployment.createTopic("wide", 100);
      Clusters create = new Clusters(deployment.deployment());
      long first = value(register(deployment)).id();
      ProduceResult kept = value(publishToAll(deployment, first));
      int producers = 1;
      while (publishToAll(deployment, value(register(deployment)).id())
          instanceof ServiceResult.Ok<ProduceResult>) {
        producers++;
      }

      ServiceError refusal = refusal(create.create(TestDeployment.clusterRequest("c2", 1)));

      assertThat(producers).isBetween(150, 300);
      assertThat(refusal.code()).isEqualTo(ErrorCode.TOO_MANY_CLUSTERS);
      assertThat(value(publishToAll(deployment, first))).isEqualTo(kept);

      nowMs.addAndGet(ProducerExpiry.IDLE.toMillis() + 1);
      TestDeployment.untilDone(
          () -> cluster(deployment).upkeep().producerExpiry().sweep(),
          () -> cluster(deployment).producerMemory().usedBytes() == 0);
      value(create.create(TestDeployment.clusterRequest("c2", 1)));
    }
  }

  private ServiceResult<ProduceResult> publishToAll(TestDeployment deployment, long producer) {
    List<Event> events =
        IntStream.range(0, 100)
            .mapToObj(
                partition ->
                    new Event(
                        partition, null, ByteBuffer.allocate(1), List.of(), Event.NO_TIMESTAMP))
            .toList();
    return new ProduceEvents(deployment.deployment(), clock)
        .produce(
            new ProduceRequest(
                Optional.empty(),
                "wide",
                events,
                TIMEOUT,
                Optional.of(new ProducerSequence(producer, 1))));
  }

  @Test
  void noEntryIsWrittenWhileNothingIsLeftToForget() throws IOException {
    try (var deployment = open(MEMORY.withProducers(6_000, 1_000))) {
      Cluster cluster = cluster(deployment);
      while (!cluster.producerMemory().isFull()) {
        value(publish(deployment, value(register(deployment)).id(), 1, "first"));
      }
      nowMs.addAndGet(ProducerStateEviction.IDLE.toMillis() + 1);
      AtomicInteger entries = new AtomicInteger();
      try (var group = new CountedGroup(cluster.dataGroups().getFirst(), entries)) {
        ProducerStateEviction shortening =
            new ProducerStateEviction(
                with(List.of(group), cluster), cluster.producerMemory(), clock);
        for (int i = 0; i < 5; i++) {
          shortening.sweep();
        }
      }

      assertThat(cluster.producerMemory().isFull()).isTrue();
      assertThat(entries).hasValue(0);
    }
  }

  /** That cluster with other data groups. */
  private static ServingCluster with(List<DataGroup> groups, ServingCluster cluster) {
    return (ServingCluster)
        Proxy.newProxyInstance(
            ServingCluster.class.getClassLoader(),
            new Class<?>[] {ServingCluster.class},
            (_, method, arguments) ->
                method.getName().equals("dataGroups") ? groups : method.invoke(cluster, arguments));
  }

  @Test
  void aConsumerTooManyIsRefusedUntilOneLeaves() throws IOException {
    try (var deployment = open(MEMORY.withConsumers(2, PLENTY));
        var coordinators = GroupCoordinators.start(deployment.deployment())) {
      Consumers create = new Consumers(deployment.deployment(), coordinators);
      long first = value(consumer(create)).consumerId();
      value(consumer(create));

      ServiceError refusal = refusal(consumer(create));

      assertThat(refusal.code()).isEqualTo(ErrorCode.TOO_MANY_CONSUMERS);
      assertThat(refusal.code().retriable()).isTrue();
      assertThat(refusal.attributes()).hasAtLeastOneElementOfType(ErrorDetail.RetryAfter.class);
      value(publishWithout(deployment));
      value(cluster(deployment).submit(new MetadataCommand.UnregisterConsumer(first), TIMEOUT));
      value(consumer(create));
    }
  }

  @Test
  void aConsumerWhoseGroupHasNoRoomIsRefusedAndTheOthersGoOn() throws IOException {
    try (var deployment = open(MEMORY.withConsumers(100, 20_000));
        var coordinators = GroupCoordinators.start(deployment.deployment())) {
      Consumers create = new Consumers(deployment.deployment(), coordinators);
      List<Long> consumers = new ArrayList<>();
      ServiceResult<ConsumerMembership> answer = consumer(create);
      while (answer instanceof ServiceResult.Ok<ConsumerMembership>(var member)
          && consumers.size() < 50) {
        consumers.add(member.consumerId());
        answer = consumer(create);
      }

      ServiceError refusal = refusal(answer);

      assertThat(consumers).hasSizeBetween(2, 10);
      assertThat(refusal.code()).isEqualTo(ErrorCode.TOO_MANY_GROUPS);
      assertThat(refusal.attributes()).hasAtLeastOneElementOfType(ErrorDetail.RetryAfter.class);
      Consumers heartbeat = new Consumers(deployment.deployment(), coordinators);
      consumers.forEach(id -> value(heartbeat.heartbeat(id)));
      Awaitility.await()
          .until(() -> cluster(deployment).view().consumers().size() == consumers.size());
      value(new Consumers(deployment.deployment(), coordinators).delete(consumers.getFirst()));
      value(consumer(create));
    }
  }

  @Test
  void morePartitionsThanThereIsMemoryForAreRefusedUntilATopicIsGone() throws IOException {
    // Three replicas of each: three of __consumer_offsets, one of t, and six more.
    try (var deployment = open(MEMORY.withPartitionReplicas(3 * 10))) {
      Topics create = new Topics(deployment.deployment());
      value(create.create(TestDeployment.topicRequest("large", 5)));

      ServiceError refusal = refusal(create.create(TestDeployment.topicRequest("more", 2)));

      assertThat(refusal.code()).isEqualTo(ErrorCode.TOO_MANY_PARTITIONS);
      assertThat(refusal.attributes()).hasAtLeastOneElementOfType(ErrorDetail.RetryAfter.class);
      assertThat(refusal(grow(deployment, 7)).code()).isEqualTo(ErrorCode.TOO_MANY_PARTITIONS);
      value(grow(deployment, 6));
      value(publishWithout(deployment));
      value(new Topics(deployment.deployment()).delete(Optional.empty(), "large"));
      value(create.create(TestDeployment.topicRequest("more", 6)));
    }
  }

  private static ServiceResult<TopicDescription> grow(TestDeployment deployment, int partitions) {
    return new Topics(deployment.deployment())
        .alter(Topics.TopicRequest.toPartitions(Optional.empty(), "large", partitions));
  }

  private static ServiceResult<ConsumerMembership> consumer(Consumers create) {
    return create.create(
        new Consumers.NewConsumer(
            Optional.empty(),
            Optional.empty(),
            new ConsumerSettings(List.of("t"), new StartFrom.Earliest(), 45_000, true),
            MemberClient.UNKNOWN));
  }

  private static ServiceResult<Producer> register(TestDeployment deployment) {
    return new RegisterProducer(deployment.deployment()).register(Optional.empty(), "web-1");
  }

  private ServiceResult<ProduceResult> publish(
      TestDeployment deployment, long producer, long sequence, String text) {
    return publish(deployment, text, Optional.of(new ProducerSequence(producer, sequence)));
  }

  private ServiceResult<ProduceResult> publishWithout(TestDeployment deployment) {
    return publish(deployment, "without a sequence", Optional.empty());
  }

  private ServiceResult<ProduceResult> publish(
      TestDeployment deployment, String text, Optional<ProducerSequence> producer) {
    Event event =
        new Event(0, null, ByteBuffer.wrap(text.getBytes(UTF_8)), List.of(), Event.NO_TIMESTAMP);
    return new ProduceEvents(deployment.deployment(), clock)
        .produce(new ProduceRequest(Optional.empty(), "t", List.of(event), TIMEOUT, producer));
  }

  private static Cluster cluster(TestDeployment deployment) {
    return deployment.deployment().all().getFirst();
  }

  private TestDeployment open(MemoryBudget limits) throws IOException {
    TestDeployment deployment =
        TestDeployment.open(
            new Deployment.Config(
                List.of(data),
                "127.0.0.1",
                8080,
                new SystemDisk(),
                clock,
                new BrokerSettings(
                        ReplicationSettings.forTests(),
                        100,
                        50,
                        Duration.ofHours(1),
                        Duration.ofMillis(50))
                    .with(limits)));
    deployment.createCluster("c1", 3);
    deployment.createTopic("t", 1);
    return deployment;
  }
}
