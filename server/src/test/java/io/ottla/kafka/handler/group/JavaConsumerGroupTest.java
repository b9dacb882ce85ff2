package io.ottla.kafka.handler.group;

import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.kafka.server.KafkaClients;
import io.ottla.platform.result.ErrorCode;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.consumer.ConsumerMembership;
import io.ottla.service.consumer.ConsumerSettings;
import io.ottla.service.consumer.Consumers;
import io.ottla.service.consumer.DescribeConsumerGroups.GroupFilter;
import io.ottla.service.consumer.kafka.GroupOffsets;
import io.ottla.service.consumer.offset.CommitRequest;
import io.ottla.service.consumer.offset.CommitRequest.PartitionOffset;
import io.ottla.service.consumer.offset.OffsetsRequest;
import io.ottla.service.monitoring.ProblemScope;
import io.ottla.state.group.ConsumerMetadata;
import io.ottla.state.group.ConsumerRequest;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.InconsistentGroupProtocolException;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.errors.UnsupportedAssignorException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests consumer groups on a real cluster with the Kafka Java consumer and admin client. */
class JavaConsumerGroupTest {
  private static final int PARTITIONS = 6;
  private static final int EVENTS_PER_PARTITION = 50;
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

  /** The maximum of the classic protocol. It is longer than a test may take. */
  private static final int SESSION_TIMEOUT_MS = 30 * 60_000;

  /** Configuration for the heartbeat-based consumer group protocol (KIP-848). */
  private static final Map<String, Object> CONSUMER_PROTOCOL =
      Map.of(
          ConsumerConfig.GROUP_PROTOCOL_CONFIG,
          "consumer",
          ConsumerConfig.MAX_POLL_RECORDS_CONFIG,
          1);

  @TempDir static Path directory;
  private static GroupClusterFixture fixture;

  @BeforeAll
  static void open() throws IOException {
    fixture = new GroupClusterFixture(directory, 1);
    fixture.createTopic("t", PARTITIONS);
    for (int i = 0; i < PARTITIONS; i++) {
      fixture.publish("t", i, 0, EVENTS_PER_PARTITION);
    }
  }

  @AfterAll
  static void close() throws IOException {
    fixture.close();
  }

  private static KafkaConsumer<String, String> consumer(
      String group, Map<String, Object> overrides) {
    Map<String, Object> settings = KafkaClients.config(fixture.bootstrapServers());
    settings.put(ConsumerConfig.GROUP_ID_CONFIG, group);
    settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    settings.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    if (!overrides.containsKey(ConsumerConfig.GROUP_PROTOCOL_CONFIG)) {
      settings.put(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, SESSION_TIMEOUT_MS);
      settings.put(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, 300);
    }
    settings.put(ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG, SESSION_TIMEOUT_MS);
    settings.put(ConsumerConfig.METADATA_MAX_AGE_CONFIG, 2_000);
    settings.putAll(overrides);
    return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
  }

  private static Admin admin() {
    return Admin.create(KafkaClients.config(fixture.bootstrapServers()));
  }

  /**
   * Polls until {@code count} records have arrived, and asserts that there are no more than that.
   */
  private static List<ConsumerRecord<String, String>> read(
      KafkaConsumer<String, String> consumer, int count) {
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    long deadlineNanos = System.nanoTime() + HangTimeout.DURATION.toNanos();
    while (records.size() < count && System.nanoTime() < deadlineNanos) {
      consumer.poll(POLL_TIMEOUT).forEach(records::add);
    }
    assertThat(records).hasSize(count);
    return records;
  }

  @Test
  void consumerResumesFromCommittedOffsets() {
    try (var consumer = consumer("once", Map.of())) {
      consumer.subscribe(List.of("t"));
      read(consumer, PARTITIONS * EVENTS_PER_PARTITION);
      consumer.commitSync();
    }
    try (var consumer = consumer("once", Map.of())) {
      consumer.subscribe(List.of("t"));
      long deadlineNanos = System.nanoTime() + HangTimeout.DURATION.toNanos();
      while (consumer.assignment().isEmpty() && System.nanoTime() < deadlineNanos) {
        assertThat(consumer.poll(POLL_TIMEOUT).isEmpty()).isTrue();
      }
      assertThat(consumer.assignment()).hasSize(PARTITIONS);
      assertThat(consumer.assignment())
          .allMatch(partition -> consumer.position(partition) == EVENTS_PER_PARTITION);
      assertThat(consumer.poll(POLL_TIMEOUT).isEmpty()).isTrue();
    }
  }

  @Test
  void adminClientDescribesConsumerProtocolGroup() throws Exception {
    try (Admin admin = admin();
        var consumer = consumer("newer", CONSUMER_PROTOCOL)) {
      consumer.subscribe(List.of("t"));
      pollUntil(() -> consumer.assignment().size() == PARTITIONS, consumer);
      ConsumerGroupDescription description =
          admin.describeConsumerGroups(Set.of("newer")).all().get().get("newer");
      assertThat(description.type()).isEqualTo(GroupType.CONSUMER);
      assertThat(description.members()).hasSize(1);
    }
  }

  @Test
  @Tag("merge")
  void consumerProtocolKeepsCommitsOfUnsubscribedTopic() {
    for (String topic : List.of("kept", "dropped")) {
      fixture.createTopic(topic, 2);
      fixture.publish(topic, 0, 0, 10);
      fixture.publish(topic, 1, 0, 10);
    }
    Map<String, Object> settings = new HashMap<>(CONSUMER_PROTOCOL);
    settings.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, true);
    settings.put(ConsumerConfig.AUTO_COMMIT_INTERVAL_MS_CONFIG, 600_000);
    try (var consumer = consumer("drops", settings)) {
      consumer.subscribe(List.of("kept", "dropped"));
      read(consumer, 40);
      consumer.subscribe(List.of("kept"));
      pollUntil(() -> assignedTopics(consumer).equals(Set.of("kept")), consumer);
    }

    assertThat(
            fixture
                .services
                .groupOffsets(Permissions.ALL)
                .fetch(fixture.cluster(), "drops")
                .values())
        .map(CommittedOffset::offset)
        .containsExactly(10L, 10L, 10L, 10L);
  }

  private static Set<String> assignedTopics(KafkaConsumer<String, String> consumer) {
    return consumer.assignment().stream().map(TopicPartition::topic).collect(Collectors.toSet());
  }

  @Test
  @Tag("merge")
  void patternSubscriptionTracksCreatedAndDeletedTopics() throws Exception {
    fixture.createTopic("orders-eu", 1);
    fixture.createTopic("old-orders", 1);
    fixture.publish("orders-eu", 0, 0, 1);
    try (Admin admin = admin();
        var consumer = consumer("pattern", CONSUMER_PROTOCOL)) {
      consumer.subscribe(new SubscriptionPattern("orders.*|__.*"));
      assertThat(read(consumer, 1).getFirst().topic()).isEqualTo("orders-eu");

      fixture.createTopic("orders-us", 1);
      fixture.publish("orders-us", 0, 0, 1);
      assertThat(read(consumer, 1).getFirst().topic()).isEqualTo("orders-us");

      admin.deleteTopics(List.of("orders-eu")).all().get();
      pollUntil(() -> assignedTopics(consumer).equals(Set.of("orders-us")), consumer);

      consumer.subscribe(new SubscriptionPattern("orders("));
      assertThatThrownBy(() -> pollUntil(() -> false, consumer))
          .isInstanceOf(InvalidRegularExpression.class);
    }
  }

  /**
   * No Ottla leader has epoch 0, but commits migrated from Kafka carry it, and some clients always
   * send it.
   */
  @Test
  void honorsCommitWithLeaderEpochZero() throws Exception {
    var partition = new TopicPartition("t", 0);
    try (Admin admin = admin();
        KafkaConsumer<String, String> consumer = consumer("copied", Map.of())) {
      var commit = new OffsetAndMetadata(7, Optional.of(0), "");
      admin.alterConsumerGroupOffsets("copied", Map.of(partition, commit)).all().get();
      consumer.assign(List.of(partition));

      assertThat(read(consumer, EVENTS_PER_PARTITION - 7).getFirst().offset()).isEqualTo(7);
    }
  }

  @Test
  void returnsCommitBeyondLogEndUnchanged() throws Exception {
    var commits =
        Map.of(
            new TopicPartition("t", 0),
            new OffsetAndMetadata(EVENTS_PER_PARTITION + 10, Optional.of(1), ""));
    try (Admin admin = admin()) {
      admin.alterConsumerGroupOffsets("ahead", commits).all().get();

      assertThat(admin.listConsumerGroupOffsets("ahead").partitionsToOffsetAndMetadata().get())
          .isEqualTo(commits);
    }
  }

  /** kafkajs commits -2 for the earliest offset and -1 for the latest, and reads them back. */
  @Test
  void negativeCommitIsVisibleToKafkaClientsButAbsentOverHttp() {
    GroupOffsets offsets = fixture.services.groupOffsets(Permissions.ALL);
    var partition = new NamedTopicPartition("t", 0);
    var nonMember = new RequestingMember("", Optional.empty());
    for (long offset : new long[] {7, -1, -2}) {
      var commits = List.of(new GroupOffsets.KafkaCommit(partition, offset, -1, ""));
      var request = new GroupOffsets.KafkaCommitRequest("negative", nonMember, -1, commits);
      assertThat(offsets.commit(fixture.cluster(), request).errors())
          .containsExactly(Optional.empty());
      assertThat(offsets.fetch(fixture.cluster(), "negative").get(partition).offset())
          .isEqualTo(offset);
    }

    var offsetsRequest = new OffsetsRequest.OfGroup(Optional.empty(), "negative", Optional.of("t"));
    var progress =
        fixture
            .services
            .describeOffsets(Permissions.ALL)
            .describe(offsetsRequest)
            .partitions()
            .getFirst();
    assertThat(progress.committed()).isEmpty();
    assertThat(progress.lag()).isEmpty();
    offsets.deleteOffsets(fixture.cluster(), "negative", List.of(partition));
    assertThat(offsets.fetch(fixture.cluster(), "negative")).isEmpty();
  }

  @Test
  void partitionWithoutACommitHasAnUnknownLagAndDoesNotHideThatOfAnother() {
    try (var consumer =
        consumer("new", Map.of(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "latest"))) {
      consumer.subscribe(List.of("t"));
      await()
          .pollInSameThread()
          .until(() -> consumer.poll(POLL_TIMEOUT).isEmpty() && !consumer.assignment().isEmpty());
      assertThat(lagOf("new")).isEmpty();
      var problems = new ProblemScope(Optional.empty(), Optional.empty(), Optional.of("new"));
      assertThat(
              fixture
                  .services
                  .describeProblems(Permissions.ALL)
                  .list(problems, List.of())
                  .problems())
          .isEmpty();

      consumer.commitSync(Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(40)));

      assertThat(lagOf("new")).hasValue(EVENTS_PER_PARTITION - 40);
    }
  }

  private static OptionalLong lagOf(String name) {
    OptionalLong listed =
        fixture
            .services
            .summarizeGroups(Permissions.ALL)
            .list(Optional.empty(), GroupFilter.ALL, Optional.empty())
            .stream()
            .filter(group -> group.summary().group().equals(name))
            .findAny()
            .orElseThrow()
            .lag();
    assertThat(
            fixture.services.describeGroups(Permissions.ALL).describe(Optional.empty(), name).lag())
        .isEqualTo(listed);
    return listed;
  }

  @Test
  void describesTheChosenServerSideAssignor() throws Exception {
    Map<String, Object> settings = new HashMap<>(CONSUMER_PROTOCOL);
    settings.put(ConsumerConfig.GROUP_REMOTE_ASSIGNOR_CONFIG, "range");
    try (var consumer = consumer("range", settings);
        Admin admin = admin()) {
      consumer.subscribe(List.of("t"));
      pollUntil(() -> consumer.assignment().size() == PARTITIONS, consumer);

      assertThat(describe(admin, "range").partitionAssignor()).isEqualTo("range");
    }
  }

  @Test
  void groupIsReconcilingUntilItsMembersHaveTheirPartitions() throws Exception {
    try (var first = consumer("reconciling", CONSUMER_PROTOCOL);
        Admin admin = admin()) {
      first.subscribe(List.of("t"));
      pollUntil(() -> first.assignment().size() == PARTITIONS, first);
      assertThat(describe(admin, "reconciling").groupState()).isEqualTo(GroupState.STABLE);

      // This member never sends a second heartbeat, and so never learns of its partitions.
      var metadata = new ConsumerMetadata("second", "h", Optional.empty(), 10_000, false);
      var join =
          new ConsumerRequest(
              "reconciling",
              "second",
              ConsumerRequest.JOIN_EPOCH,
              metadata,
              Optional.of(List.of("t")),
              Optional.empty(),
              ConsumerRequest.ResolvedPattern.NONE,
              Optional.of(Set.of()));
      fixture.services.groupMembership(Permissions.ALL).heartbeat(fixture.cluster(), join);

      assertThat(describe(admin, "reconciling").groupState()).isEqualTo(GroupState.RECONCILING);
      var reconciling = new ListGroupsOptions().inGroupStates(Set.of(GroupState.RECONCILING));
      assertThat(admin.listGroups(reconciling).all().get())
          .anyMatch(group -> group.groupId().equals("reconciling"));
    }
  }

  private static ConsumerGroupDescription describe(Admin admin, String group) throws Exception {
    return admin.describeConsumerGroups(Set.of(group)).all().get().get(group);
  }

  @Test
  void rejectsUnsupportedServerSideAssignor() {
    Map<String, Object> settings = new HashMap<>(CONSUMER_PROTOCOL);
    settings.put(ConsumerConfig.GROUP_REMOTE_ASSIGNOR_CONFIG, "sticky");
    try (var consumer = consumer("sticky", settings)) {
      consumer.subscribe(List.of("t"));
      assertThatThrownBy(() -> pollUntil(() -> false, consumer))
          .isInstanceOf(UnsupportedAssignorException.class);
    }
  }

  @Test
  void staticMemberRestartsWithoutRebalanceAndIsFencedByDuplicate() {
    Map<String, Object> staticConfig = Map.of(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG, "a");
    int generation;
    try (var other = consumer("static", Map.of(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG, "b"))) {
      other.subscribe(List.of("t"));
      try (var first = consumer("static", staticConfig)) {
        first.subscribe(List.of("t"));
        pollUntil(
            () -> first.assignment().size() == 3 && other.assignment().size() == 3, first, other);
        generation = first.groupMetadata().generationId();
      }
      try (var restarted = consumer("static", staticConfig)) {
        restarted.subscribe(List.of("t"));
        pollUntil(() -> restarted.assignment().size() == 3, restarted, other);
        assertThat(restarted.groupMetadata().generationId()).isEqualTo(generation);
        assertThat(other.groupMetadata().generationId()).isEqualTo(generation);

        try (var second = consumer("static", staticConfig)) {
          second.subscribe(List.of("t"));
          pollUntil(() -> second.assignment().size() == 3, second, other);
          assertThatThrownBy(() -> pollUntil(() -> false, restarted))
              .isInstanceOf(FencedInstanceIdException.class);
        }
      }
    }
  }

  @SafeVarargs
  private static void pollUntil(
      java.util.function.BooleanSupplier condition, KafkaConsumer<String, String>... consumers) {
    long deadlineNanos = System.nanoTime() + HangTimeout.DURATION.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime())
          .as("the condition holds before the hang timeout")
          .isLessThan(deadlineNanos);
      for (var consumer : consumers) {
        consumer.poll(POLL_TIMEOUT);
      }
    }
  }

  @Test
  void httpAndKafkaConsumersUseSameCommitsButCannotMixInOneGroup() {
    long httpConsumerId = createHttpConsumer("both").consumerId();
    var commit = new PartitionOffset(Optional.of("t"), 0, 18, Optional.empty());
    fixture
        .services
        .commitOffsets(Permissions.ALL)
        .commit(new CommitRequest.Offsets(httpConsumerId, List.of(commit)));

    try (var consumer = consumer("both", Map.of())) {
      consumer.subscribe(List.of("t"));
      assertThatThrownBy(() -> pollUntil(() -> false, consumer))
          .isInstanceOf(InconsistentGroupProtocolException.class);
    }
    fixture.services.consumers(Permissions.ALL).delete(httpConsumerId);
    try (var consumer = consumer("both", Map.of())) {
      consumer.subscribe(List.of("t"));
      assertThat(read(consumer, PARTITIONS * EVENTS_PER_PARTITION - 18)).isNotEmpty();
      assertThat(errorOf(() -> createHttpConsumer("both")).code())
          .isEqualTo(ErrorCode.GROUP_PROTOCOL);
    }
    assertThat(createHttpConsumer("both").assignment()).hasSize(PARTITIONS);
  }

  private static ConsumerMembership createHttpConsumer(String group) {
    var settings =
        new ConsumerSettings(
            List.of("t"), new StartFrom.Earliest(), SESSION_TIMEOUT_MS, false, Optional.empty());
    return fixture
        .services
        .consumers(Permissions.ALL)
        .create(
            new Consumers.NewConsumer(
                Optional.empty(), Optional.of(group), settings, MemberClient.UNKNOWN));
  }

  @Test
  void adminClientDescribesResetsAndDeletesHttpConsumerGroup() throws Exception {
    long id = createHttpConsumer("tools").consumerId();
    var commit = new PartitionOffset(Optional.of("t"), 0, 18, Optional.of("note"));
    fixture
        .services
        .commitOffsets(Permissions.ALL)
        .commit(new CommitRequest.Offsets(id, List.of(commit)));
    TopicPartition partition = new TopicPartition("t", 0);
    try (Admin admin = admin()) {
      assertThat(admin.listGroups().all().get()).anyMatch(group -> group.groupId().equals("tools"));
      ConsumerGroupDescription description =
          admin.describeConsumerGroups(Set.of("tools")).all().get().get("tools");
      assertThat(description.groupState()).isEqualTo(GroupState.STABLE);
      assertThat(description.members().iterator().next().assignment().topicPartitions())
          .hasSize(PARTITIONS);
      Map<TopicPartition, OffsetAndMetadata> offsets =
          admin.listConsumerGroupOffsets("tools").partitionsToOffsetAndMetadata().get();
      assertThat(offsets).containsOnlyKeys(partition);
      assertThat(offsets.get(partition).offset()).isEqualTo(18);
      assertThat(offsets.get(partition).metadata()).isEqualTo("note");
      Map<TopicPartition, OffsetAndMetadata> reset = Map.of(partition, new OffsetAndMetadata(3));
      assertThatThrownBy(() -> admin.alterConsumerGroupOffsets("tools", reset).all().get())
          .hasCauseInstanceOf(KafkaException.class);
      assertThatThrownBy(() -> admin.deleteConsumerGroups(Set.of("tools")).all().get())
          .hasCauseInstanceOf(KafkaException.class);

      fixture.services.consumers(Permissions.ALL).delete(id);
      admin.alterConsumerGroupOffsets("tools", reset).all().get();
      assertThat(
              fixture
                  .services
                  .groupOffsets(Permissions.ALL)
                  .fetch(fixture.cluster(), "tools")
                  .values())
          .map(CommittedOffset::offset)
          .containsExactly(3L);
      admin.deleteConsumerGroupOffsets("tools", Set.of(partition)).all().get();
      assertThat(fixture.services.groupOffsets(Permissions.ALL).fetch(fixture.cluster(), "tools"))
          .isEmpty();
      admin.deleteConsumerGroups(Set.of("tools")).all().get();
      assertThat(admin.listGroups().all().get())
          .noneMatch(group -> group.groupId().equals("tools"));
    }
  }
}
