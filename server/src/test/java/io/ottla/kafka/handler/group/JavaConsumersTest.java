package io.ottla.kafka.handler.group;

import static io.ottla.kafka.handler.group.ServedGroups.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.consumer.ConsumerMembership;
import io.ottla.service.consumer.ConsumerSettings;
import io.ottla.service.consumer.Consumers;
import io.ottla.service.consumer.kafka.GroupOffsets;
import io.ottla.service.consumer.offset.CommitRequest;
import io.ottla.service.consumer.offset.CommitRequest.PartitionOffset;
import io.ottla.service.consumer.offset.OffsetsRequest;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.RoundRobinAssignor;
import org.apache.kafka.clients.consumer.StickyAssignor;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.InconsistentGroupProtocolException;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnsupportedAssignorException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's own consumer and its tools' client, in groups of a real cluster. */
class JavaConsumersTest {
  private static final int PARTITIONS = 6;
  private static final int EVENTS = 50;
  private static final Duration POLL = Duration.ofMillis(100);

  /** The settings of a consumer that only sends heartbeats (KIP-848). */
  private static final Map<String, Object> NEWER =
      Map.of(
          ConsumerConfig.GROUP_PROTOCOL_CONFIG,
          "consumer",
          ConsumerConfig.MAX_POLL_RECORDS_CONFIG,
          1);

  @TempDir static Path data;
  private static ServedGroups served;

  @BeforeAll
  static void open() throws IOException {
    served = new ServedGroups(data);
    served.createTopic("t", PARTITIONS);
    for (int i = 0; i < PARTITIONS; i++) {
      served.publish("t", i, 0, EVENTS);
    }
  }

  @AfterAll
  static void close() throws IOException {
    served.close();
  }

  private static KafkaConsumer<String, String> consumer(String group, Map<String, Object> more) {
    Map<String, Object> settings = new HashMap<>();
    settings.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, served.addresses());
    settings.put(ConsumerConfig.GROUP_ID_CONFIG, group);
    settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    settings.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    if (!more.containsKey(ConsumerConfig.GROUP_PROTOCOL_CONFIG)) {
      settings.put(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, 6_000);
      settings.put(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, 300);
    }
    settings.put(ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG, 20_000);
    settings.put(ConsumerConfig.METADATA_MAX_AGE_CONFIG, 2_000);
    settings.putAll(more);
    return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
  }

  private static Admin admin() {
    return Admin.create(Map.of("bootstrap.servers", served.addresses()));
  }

  /** Polls until this number of events has come. */
  private static List<ConsumerRecord<String, String>> read(
      KafkaConsumer<String, String> consumer, int count) {
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    long endNanos = System.nanoTime() + Duration.ofSeconds(60).toNanos();
    while (records.size() < count && System.nanoTime() < endNanos) {
      consumer.poll(POLL).forEach(records::add);
    }
    assertThat(records).hasSize(count);
    return records;
  }

  @Test
  void aConsumerGoesOnFromItsCommit() {
    try (var consumer = consumer("once", Map.of())) {
      consumer.subscribe(List.of("t"));
      read(consumer, PARTITIONS * EVENTS);
      consumer.commitSync();
    }
    try (var consumer = consumer("once", Map.of())) {
      consumer.subscribe(List.of("t"));
      long endNanos = System.nanoTime() + Duration.ofSeconds(5).toNanos();
      while (consumer.assignment().isEmpty() && System.nanoTime() < endNanos) {
        assertThat(consumer.poll(POLL).isEmpty()).isTrue();
      }
      assertThat(consumer.assignment()).hasSize(PARTITIONS);
      assertThat(consumer.poll(Duration.ofSeconds(1)).isEmpty()).isTrue();
    }
  }

  /** The other assignors have their turn in {@code KafkaGroupsIT} of the system's tests. */
  @ParameterizedTest
  @ValueSource(classes = {RoundRobinAssignor.class, StickyAssignor.class})
  void consumersThatComeAndGoNeverShareAPartitionAndNeverLoseACommit(Class<?> assignor)
      throws Exception {
    comeAndGo(
        "random-" + assignor.getSimpleName(),
        Map.of(
            ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG,
            assignor.getName(),
            ConsumerConfig.MAX_POLL_RECORDS_CONFIG,
            1));
  }

  @Test
  void soDoConsumersOfTheNewerProtocol() throws Exception {
    comeAndGo("random-newer", NEWER);
  }

  @Test
  void theNewerProtocolIsToldToAdministrators() throws Exception {
    try (Admin admin = admin();
        var consumer = consumer("newer", NEWER)) {
      consumer.subscribe(List.of("t"));
      until(() -> consumer.assignment().size() == PARTITIONS, consumer);
      ConsumerGroupDescription seen =
          admin.describeConsumerGroups(Set.of("newer")).all().get().get("newer");
      assertThat(seen.type()).isEqualTo(GroupType.CONSUMER);
      assertThat(seen.members()).hasSize(1);
    }
  }

  @Test
  void aConsumerOfTheNewerProtocolThatDropsATopicKeepsItsCommits() {
    for (String topic : List.of("kept", "dropped")) {
      served.createTopic(topic, 2);
      served.publish(topic, 0, 0, 10);
      served.publish(topic, 1, 0, 10);
    }
    Map<String, Object> settings = new HashMap<>(NEWER);
    settings.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, true);
    settings.put(ConsumerConfig.AUTO_COMMIT_INTERVAL_MS_CONFIG, 600_000);
    try (var consumer = consumer("drops", settings)) {
      consumer.subscribe(List.of("kept", "dropped"));
      read(consumer, 40);
      consumer.subscribe(List.of("kept"));
      until(() -> topics(consumer).equals(Set.of("kept")), consumer);
    }

    assertThat(
            value(served.uses.groupOffsets(Permissions.ALL).fetch(served.cluster(), "drops"))
                .values())
        .map(CommittedOffset::offset)
        .containsExactly(10L, 10L, 10L, 10L);
  }

  private static Set<String> topics(KafkaConsumer<String, String> consumer) {
    return consumer.assignment().stream().map(TopicPartition::topic).collect(Collectors.toSet());
  }

  @Test
  void theServerFollowsAPatternWhileTopicsComeAndGo() throws Exception {
    served.createTopic("orders-eu", 1);
    served.createTopic("old-orders", 1);
    served.publish("orders-eu", 0, 0, 1);
    try (Admin admin = admin();
        var consumer = consumer("pattern", NEWER)) {
      consumer.subscribe(new SubscriptionPattern("orders.*|__.*"));
      assertThat(read(consumer, 1).getFirst().topic()).isEqualTo("orders-eu");

      served.createTopic("orders-us", 1);
      served.publish("orders-us", 0, 0, 1);
      assertThat(read(consumer, 1).getFirst().topic()).isEqualTo("orders-us");

      admin.deleteTopics(List.of("orders-eu")).all().get();
      until(() -> topics(consumer).equals(Set.of("orders-us")), consumer);

      consumer.subscribe(new SubscriptionPattern("orders("));
      assertThatThrownBy(() -> until(() -> false, consumer))
          .isInstanceOf(InvalidRegularExpression.class);
    }
  }

  /** Commits copied from a Kafka have its first epoch, and some clients always write 0. */
  @Test
  void aCommitWithTheEpochThatNoLeaderHasHereCounts() throws Exception {
    var partition = new TopicPartition("t", 0);
    try (Admin admin = admin();
        KafkaConsumer<String, String> consumer = consumer("copied", Map.of())) {
      var commit = new OffsetAndMetadata(7, Optional.of(0), "");
      admin.alterConsumerGroupOffsets("copied", Map.of(partition, commit)).all().get();
      consumer.assign(List.of(partition));

      assertThat(read(consumer, EVENTS - 7).getFirst().offset()).isEqualTo(7);
    }
  }

  @Test
  void aCommitThatNeverFittedTheLogIsToldAsItCame() throws Exception {
    var commits =
        Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(EVENTS + 10, Optional.of(1), ""));
    try (Admin admin = admin()) {
      admin.alterConsumerGroupOffsets("ahead", commits).all().get();

      assertThat(admin.listConsumerGroupOffsets("ahead").partitionsToOffsetAndMetadata().get())
          .isEqualTo(commits);
    }
  }

  /** kafkajs commits -2 for the earliest offset and -1 for the latest, and reads them back. */
  @Test
  void aNegativeCommitIsKeptForKafkasClientsAndIsNoneOverHttp() {
    GroupOffsets offsets = served.uses.groupOffsets(Permissions.ALL);
    var first = new NamedTopicPartition("t", 0);
    var nobody = new RequestingMember("", Optional.empty());
    for (long offset : new long[] {7, -1, -2}) {
      var commits = List.of(new GroupOffsets.KafkaCommit(first, offset, -1, ""));
      var request = new GroupOffsets.KafkaCommitRequest("negative", nobody, -1, commits);
      assertThat(value(offsets.commit(served.cluster(), request)).errors())
          .containsExactly(Optional.empty());
      assertThat(value(offsets.fetch(served.cluster(), "negative")).get(first).offset())
          .isEqualTo(offset);
    }

    var ofGroup = new OffsetsRequest.OfGroup(Optional.empty(), "negative", Optional.of("t"));
    var progress =
        value(served.uses.describeOffsets(Permissions.ALL).describe(ofGroup))
            .partitions()
            .getFirst();
    assertThat(progress.committed()).isEmpty();
    assertThat(progress.lag()).isEqualTo(EVENTS);
    value(offsets.deleteOffsets(served.cluster(), "negative", List.of(first)));
    assertThat(value(offsets.fetch(served.cluster(), "negative"))).isEmpty();
  }

  @Test
  void anAssignorThatTheServerDoesNotHaveIsRefused() {
    Map<String, Object> settings = new HashMap<>(NEWER);
    settings.put(ConsumerConfig.GROUP_REMOTE_ASSIGNOR_CONFIG, "range");
    try (var consumer = consumer("range", settings)) {
      consumer.subscribe(List.of("t"));
      assertThatThrownBy(() -> until(() -> false, consumer))
          .isInstanceOf(UnsupportedAssignorException.class);
    }
  }

  private static void comeAndGo(String group, Map<String, Object> settings) throws Exception {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    Owners owners = new Owners();
    AtomicBoolean ends = new AtomicBoolean();
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      List<Future<?>> members = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        Random random = new Random(seed + i);
        members.add(
            threads.submit(
                () -> {
                  while (!ends.get()) {
                    work(group, settings, random, owners, ends);
                  }
                  return null;
                }));
      }
      for (int i = 0; i < 2; i++) {
        owners.awaitCommits();
        served.crashCoordinator(group);
      }
      owners.awaitCommits();
      ends.set(true);
      for (Future<?> member : members) {
        member.get();
      }
    } catch (ExecutionException e) {
      throw new AssertionError("seed " + seed, e);
    }
    assertThat(owners.committed).isNotEmpty();
    try (Admin admin = admin()) {
      Map<TopicPartition, OffsetAndMetadata> stored =
          admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
      owners.committed.forEach(
          (partition, offset) ->
              assertThat(stored.get(partition).offset())
                  .as("commit of %s, seed %d", partition, seed)
                  .isGreaterThanOrEqualTo(offset));
    }
  }

  /** One life of a member. */
  private static void work(
      String group,
      Map<String, Object> settings,
      Random random,
      Owners owners,
      AtomicBoolean ends) {
    try (var consumer = consumer(group, settings)) {
      consumer.subscribe(List.of("t"), owners.listener(consumer));
      int polls = 5 + random.nextInt(60);
      for (int i = 0; i < polls && !ends.get(); i++) {
        consumer.poll(POLL);
        Map<TopicPartition, OffsetAndMetadata> positions = new HashMap<>();
        for (TopicPartition partition : consumer.assignment()) {
          positions.put(partition, new OffsetAndMetadata(consumer.position(partition)));
        }
        try {
          consumer.commitSync(positions);
          positions.forEach((p, o) -> owners.committed.merge(p, o.offset(), Math::max));
          owners.commits.addAndGet(positions.size());
        } catch (CommitFailedException | RebalanceInProgressException | RetriableException e) {
          // The group has gone on without this member, which joins again with its next poll.
        }
      }
    }
  }

  /** Who was given which partition in which generation. Thread-safe. */
  private static final class Owners {
    private final Map<String, String> owners = new ConcurrentHashMap<>();
    private final Map<TopicPartition, Long> committed = new ConcurrentHashMap<>();
    private final AtomicInteger commits = new AtomicInteger();

    /** Waits until the members have worked for a while. */
    void awaitCommits() {
      int before = commits.get();
      await().atMost(Duration.ofSeconds(60)).until(() -> commits.get() > before + 30);
    }

    ConsumerRebalanceListener listener(KafkaConsumer<String, String> consumer) {
      return new ConsumerRebalanceListener() {
        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
          int generation = consumer.groupMetadata().generationId();
          String member = consumer.groupMetadata().memberId();
          for (TopicPartition partition : consumer.assignment()) {
            String before = owners.putIfAbsent(generation + ":" + partition, member);
            assertThat(before == null || before.equals(member))
                .as("%s in generation %d: %s, %s", partition, generation, before, member)
                .isTrue();
          }
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}
      };
    }
  }

  @Test
  void aStaticMemberIsRestartedWithoutARebalanceAndASecondOneFencesTheFirst() {
    Map<String, Object> named = Map.of(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG, "a");
    int generation;
    try (var other = consumer("static", Map.of(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG, "b"))) {
      other.subscribe(List.of("t"));
      try (var first = consumer("static", named)) {
        first.subscribe(List.of("t"));
        until(() -> first.assignment().size() == 3 && other.assignment().size() == 3, first, other);
        generation = first.groupMetadata().generationId();
      }
      try (var again = consumer("static", named)) {
        again.subscribe(List.of("t"));
        until(() -> again.assignment().size() == 3, again, other);
        assertThat(again.groupMetadata().generationId()).isEqualTo(generation);
        assertThat(other.groupMetadata().generationId()).isEqualTo(generation);

        try (var second = consumer("static", named)) {
          second.subscribe(List.of("t"));
          until(() -> second.assignment().size() == 3, second, other);
          assertThatThrownBy(() -> until(() -> false, again))
              .isInstanceOf(FencedInstanceIdException.class);
        }
      }
    }
  }

  @SafeVarargs
  private static void until(
      java.util.function.BooleanSupplier condition, KafkaConsumer<String, String>... consumers) {
    long endNanos = System.nanoTime() + Duration.ofSeconds(40).toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime()).as("time").isLessThan(endNanos);
      for (var consumer : consumers) {
        consumer.poll(POLL);
      }
    }
  }

  @Test
  void bothWorldsShareCommitsButNotAGroupAtTheSameTime() {
    long byHttp = value(createConsumer("both")).consumerId();
    var commit = new PartitionOffset(Optional.of("t"), 0, 18, Optional.empty());
    value(
        served
            .uses
            .commitOffsets(Permissions.ALL)
            .commit(new CommitRequest.Offsets(byHttp, List.of(commit))));

    try (var consumer = consumer("both", Map.of())) {
      consumer.subscribe(List.of("t"));
      assertThatThrownBy(() -> until(() -> false, consumer))
          .isInstanceOf(InconsistentGroupProtocolException.class);
    }
    value(served.uses.consumers(Permissions.ALL).delete(byHttp));
    try (var consumer = consumer("both", Map.of())) {
      consumer.subscribe(List.of("t"));
      assertThat(read(consumer, PARTITIONS * EVENTS - 18)).isNotEmpty();
      assertThat(createConsumer("both"))
          .isInstanceOfSatisfying(
              ServiceResult.Rejected.class,
              refused -> assertThat(refused.error().code()).isEqualTo(ErrorCode.GROUP_PROTOCOL));
    }
    assertThat(value(createConsumer("both")).assignment()).hasSize(PARTITIONS);
  }

  private static ServiceResult<ConsumerMembership> createConsumer(String group) {
    var settings = new ConsumerSettings(List.of("t"), new StartFrom.Earliest(), 45_000, false);
    return served
        .uses
        .consumers(Permissions.ALL)
        .create(
            new Consumers.NewConsumer(
                Optional.empty(), Optional.of(group), settings, MemberClient.UNKNOWN));
  }

  @Test
  void toolsSeeResetAndDeleteTheGroupsOfHttpConsumers() throws Exception {
    long id = value(createConsumer("tools")).consumerId();
    var commit = new PartitionOffset(Optional.of("t"), 0, 18, Optional.of("note"));
    value(
        served
            .uses
            .commitOffsets(Permissions.ALL)
            .commit(new CommitRequest.Offsets(id, List.of(commit))));
    TopicPartition first = new TopicPartition("t", 0);
    try (Admin admin = admin()) {
      assertThat(admin.listGroups().all().get()).anyMatch(group -> group.groupId().equals("tools"));
      ConsumerGroupDescription seen =
          admin.describeConsumerGroups(Set.of("tools")).all().get().get("tools");
      assertThat(seen.groupState()).isEqualTo(GroupState.STABLE);
      assertThat(seen.members().iterator().next().assignment().topicPartitions())
          .hasSize(PARTITIONS);
      Map<TopicPartition, OffsetAndMetadata> offsets =
          admin.listConsumerGroupOffsets("tools").partitionsToOffsetAndMetadata().get();
      assertThat(offsets).containsOnlyKeys(first);
      assertThat(offsets.get(first).offset()).isEqualTo(18);
      assertThat(offsets.get(first).metadata()).isEqualTo("note");
      Map<TopicPartition, OffsetAndMetadata> reset = Map.of(first, new OffsetAndMetadata(3));
      assertThatThrownBy(() -> admin.alterConsumerGroupOffsets("tools", reset).all().get())
          .hasCauseInstanceOf(KafkaException.class);
      assertThatThrownBy(() -> admin.deleteConsumerGroups(Set.of("tools")).all().get())
          .hasCauseInstanceOf(KafkaException.class);

      value(served.uses.consumers(Permissions.ALL).delete(id));
      admin.alterConsumerGroupOffsets("tools", reset).all().get();
      assertThat(
              value(served.uses.groupOffsets(Permissions.ALL).fetch(served.cluster(), "tools"))
                  .values())
          .allMatch(offset -> offset.offset() == 3);
      admin.deleteConsumerGroupOffsets("tools", Set.of(first)).all().get();
      assertThat(value(served.uses.groupOffsets(Permissions.ALL).fetch(served.cluster(), "tools")))
          .isEmpty();
      admin.deleteConsumerGroups(Set.of("tools")).all().get();
      assertThat(admin.listGroups().all().get())
          .noneMatch(group -> group.groupId().equals("tools"));
    }
  }
}
