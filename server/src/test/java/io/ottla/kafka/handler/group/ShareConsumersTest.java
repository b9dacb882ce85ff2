package io.ottla.kafka.handler.group;

import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.REJECT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RENEW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.queue.QueueState.QueueCounts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's own share consumer and administrator, against queues. */
class ShareConsumersTest {
  @AutoClose private static ServedGroups served;
  @AutoClose private static Admin admin;

  private final String name = "s-" + UUID.randomUUID();
  private final ConfigResource group = new ConfigResource(ConfigResource.Type.GROUP, name);

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    served = new ServedGroups(directory);
    admin = Admin.create(Map.of("bootstrap.servers", served.addresses()));
  }

  @BeforeEach
  void publish() throws Exception {
    served.createTopic(name, 1);
    served.publish(name, 0, 0, 4);
    set("share.auto.offset.reset", "earliest");
  }

  @Test
  void eachTypeOfAcknowledgementCountsAndALeavingMemberReleasesTheRest() throws Exception {
    set("share.record.lock.duration.ms", "3600000");
    try (var consumer = consumer()) {
      var records = poll(consumer);
      assertThat(records).extracting(ConsumerRecord::value).containsExactly("0", "1", "2", "3");
      records.forEach(
          one ->
              consumer.acknowledge(
                  one, List.of(RELEASE, ACCEPT, REJECT, RENEW).get((int) one.offset())));
      assertThat(consumer.commitSync().values()).containsExactly(Optional.empty());
    }

    try (var consumer = consumer()) {
      assertThat(poll(consumer))
          .extracting(one -> one.value() + "@" + one.deliveryCount().orElseThrow())
          .containsExactly("0@2", "3@2");
      assertThat(List.of(counts().accepted(), counts().dead())).containsExactly(1L, 1L);
    }
  }

  @Test
  void aLateAcknowledgementFailsIfAnotherMemberHasTheRecord() throws Exception {
    set("share.record.lock.duration.ms", "1000");
    try (var slow = consumer();
        var other = consumer()) {
      poll(slow).forEach(slow::acknowledge);
      assertThat(poll(other)).hasSize(4);

      assertThat(slow.commitSync().values().iterator().next())
          .containsInstanceOf(InvalidRecordStateException.class);
      assertThat(counts().accepted()).isZero();
    }
  }

  @Test
  void anAdministratorDescribesResetsAndDeletesAGroup() throws Exception {
    TopicPartition partition = new TopicPartition(name, 0);
    try (var consumer = consumer()) {
      poll(consumer);
      assertThat(admin.describeShareGroups(List.of(name)).all().get().get(name).members())
          .flatExtracting(one -> one.assignment().topicPartitions())
          .containsExactly(partition);
      assertThatThrownBy(() -> admin.deleteShareGroups(List.of(name)).all().get())
          .hasCauseInstanceOf(GroupNotEmptyException.class);
    }
    assertThat(
            admin
                .describeConfigs(List.of(group))
                .all()
                .get()
                .get(group)
                .get("share.auto.offset.reset")
                .value())
        .isEqualTo("earliest");
    assertThatThrownBy(() -> set("share.delivery.count.limit", "0"))
        .hasMessageContaining("from 1 to 1000");
    assertThatThrownBy(() -> set("errors.deadletterqueue.topic.name", "x"))
        .hasMessageContaining("no setting");

    admin.alterShareGroupOffsets(name, Map.of(partition, 3L)).all().get();

    var place =
        admin
            .listShareGroupOffsets(Map.of(name, new ListShareGroupOffsetsSpec()))
            .all()
            .get()
            .get(name)
            .get(partition);
    assertThat(List.of(place.startOffset(), place.lag().orElseThrow())).containsExactly(3L, 1L);
    admin.deleteShareGroupOffsets(name, Set.of(name)).all().get();
    assertThat(counts()).isEqualTo(QueueCounts.NONE);
    assertThat(listed()).containsOnlyOnce(name);
    admin.deleteShareGroups(List.of(name)).all().get();
    assertThat(listed()).doesNotContain(name);
    UUID topicId = served.cluster().view().topic(name).orElseThrow().id();
    await()
        .until(
            () ->
                served.cluster().dataGroups().stream()
                    .flatMap(one -> one.localLeader().stream())
                    .flatMap(led -> led.queues().keys().stream())
                    .noneMatch(key -> key.topicId().equals(topicId)));
  }

  private static List<String> listed() throws Exception {
    return admin.listGroups(ListGroupsOptions.forShareGroups()).all().get().stream()
        .map(one -> one.groupId())
        .toList();
  }

  private void set(String setting, String value) throws Exception {
    var change = new AlterConfigOp(new ConfigEntry(setting, value), AlterConfigOp.OpType.SET);
    admin.incrementalAlterConfigs(Map.of(group, List.of(change))).all().get();
  }

  private QueueCounts counts() {
    return ServedGroups.value(
        served
            .uses
            .queues(Permissions.ALL, Action.DESCRIBE)
            .find(served.cluster(), name)
            .then(ServedQueue::awaitReady)
            .then(ServedQueue::counts));
  }

  private KafkaShareConsumer<String, String> consumer() {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            served.addresses(),
            "group.id",
            name,
            "share.acknowledgement.mode",
            "explicit");
    var consumer =
        new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(name));
    return consumer;
  }

  private static Iterable<ConsumerRecord<String, String>> poll(
      KafkaShareConsumer<String, String> consumer) {
    var records = consumer.poll(Duration.ofSeconds(60));
    assertThat(records).isNotEmpty();
    return records;
  }
}
