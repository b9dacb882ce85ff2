package io.ottla.kafka.handler.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Permissions;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.Topic;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.Cursor;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TopicsTest {

  private static AdminApiFixture cluster;

  @BeforeAll
  static void open(@TempDir Path directory) throws IOException {
    cluster = new AdminApiFixture(directory);
  }

  @AfterAll
  static void close() throws IOException {
    cluster.close();
  }

  private static CreatableTopic topic(String name, int partitions, int replicas) {
    return new CreatableTopic()
        .setName(name)
        .setNumPartitions(partitions)
        .setReplicationFactor((short) replicas);
  }

  private static CreatableTopic withConfig(CreatableTopic topic, String setting, String value) {
    topic.configs().add(new CreatableTopicConfig().setName(setting).setValue(value));
    return topic;
  }

  private static CreateTopicsResponseData create(int version, CreatableTopic... topics) {
    return cluster.send(version, request(topics), CreateTopicsResponseData.class);
  }

  private static CreateTopicsRequestData request(CreatableTopic... topics) {
    var request = new CreateTopicsRequestData().setTimeoutMs(HangTimeout.MILLIS);
    request.topics().addAll(List.of(topics));
    return request;
  }

  private static Map<String, Errors> errors(CreateTopicsResponseData response) {
    Map<String, Errors> errors = new TreeMap<>();
    response
        .topics()
        .forEach(result -> errors.put(result.name(), Errors.forCode(result.errorCode())));
    return errors;
  }

  @Test
  void createsTopicWithRequestedSettings() {
    CreatableTopic requested = withConfig(topic("made", 2, 3), "retention.ms", "7200000");

    CreatableTopicResult created =
        create(7, withConfig(requested, "cleanup.policy", "delete, compact")).topics().find("made");

    assertThat(created.errorMessage()).isNull();
    Topic topic = cluster.topic("made").orElseThrow();
    assertThat(created.topicId()).isEqualTo(Administration.toKafkaUuid(topic.id()));
    assertThat(created.numPartitions()).isEqualTo(2).isEqualTo(topic.partitions());
    assertThat(created.replicationFactor()).isEqualTo((short) 3);
    assertThat(topic.config().retentionHours()).isEqualTo(2);
    assertThat(topic.config().cleanupPolicy()).isEqualTo(CleanupPolicy.COMPACT_AND_DELETE);
    assertThat(created.configs())
        .filteredOn(config -> config.configSource() == SettingValue.DYNAMIC_TOPIC_CONFIG)
        .extracting(config -> config.name() + "=" + config.value())
        .containsExactly("cleanup.policy=delete, compact", "retention.ms=7200000");
  }

  @Test
  void usesClusterDefaultsForUnspecifiedValues() {
    create(5, topic("open", -1, -1));

    assertThat(cluster.topic("open").orElseThrow().partitions()).isEqualTo(3);
  }

  @Test
  void everyVersionReportsWhyCreationFailed() {
    create(2, topic("taken", 1, 1));
    for (int version = 2; version <= 7; version++) {

      CreateTopicsResponseData response =
          create(
              version,
              topic("taken", 1, 1),
              topic("not a name", 1, 1),
              topic("__transaction_state", 1, 1),
              topic("no-partitions", 0, 1),
              topic("many-replicas", 1, 4),
              topic("twice", 1, 1),
              topic("twice", 2, 1),
              withAssignments(topic("by-hand", -1, -1), 1, 2),
              withAssignments(topic("both", 1, -1), 0),
              withConfig(topic("unknown-setting", 1, 1), "colour", "red"),
              withConfig(topic("bad-value", 1, 1), "retention.ms", "soon"),
              withConfig(topic("too-large", 1, 1), "max.message.bytes", "2147483648"));

      assertThat(errors(response))
          .as("version " + version)
          .containsExactlyInAnyOrderEntriesOf(
              Map.ofEntries(
                  Map.entry("taken", Errors.TOPIC_ALREADY_EXISTS),
                  Map.entry("not a name", Errors.INVALID_TOPIC_EXCEPTION),
                  Map.entry("__transaction_state", Errors.INVALID_TOPIC_EXCEPTION),
                  Map.entry("no-partitions", Errors.INVALID_PARTITIONS),
                  Map.entry("many-replicas", Errors.INVALID_REPLICATION_FACTOR),
                  Map.entry("twice", Errors.INVALID_REQUEST),
                  Map.entry("by-hand", Errors.INVALID_REPLICA_ASSIGNMENT),
                  Map.entry("both", Errors.INVALID_REQUEST),
                  Map.entry("unknown-setting", Errors.INVALID_CONFIG),
                  Map.entry("bad-value", Errors.INVALID_CONFIG),
                  Map.entry("too-large", Errors.INVALID_CONFIG)));
    }
  }

  private static CreatableTopic withAssignments(CreatableTopic topic, int... partitions) {
    for (int partition : partitions) {
      topic
          .assignments()
          .add(
              new CreatableReplicaAssignment()
                  .setPartitionIndex(partition)
                  .setBrokerIds(List.of(1, 2)));
    }
    return topic;
  }

  @Test
  void replicaAssignmentDeterminesPartitionCountAndFactor() {
    CreatableTopicResult created =
        create(7, withAssignments(topic("assigned", -1, -1), 1, 0)).topics().find("assigned");
    var addPartitions = new CreatePartitionsRequestData().setTimeoutMs(HangTimeout.MILLIS);
    var assignment = new CreatePartitionsAssignment().setBrokerIds(List.of(1, 2));
    addPartitions
        .topics()
        .add(
            new CreatePartitionsTopic()
                .setName("assigned")
                .setCount(3)
                .setAssignments(List.of(assignment)));
    cluster.send(3, addPartitions, CreatePartitionsResponseData.class);

    assertThat(created.numPartitions()).isEqualTo(2);
    assertThat(created.replicationFactor()).isEqualTo((short) 2);
    assertThat(cluster.topic("assigned").orElseThrow().partitions()).isEqualTo(3);
  }

  /** Processing the topics sequentially would take one journal entry per topic. */
  @Test
  void batchesCreationAndDeletionOfTopicsInOneRequest() {
    String[] names = IntStream.range(0, 60).mapToObj(i -> "many-" + i).toArray(String[]::new);
    long initialEntries = cluster.totalAppliedEntries();

    var created =
        create(7, Stream.of(names).map(name -> topic(name, 1, 1)).toArray(CreatableTopic[]::new));
    long afterCreation = cluster.totalAppliedEntries();
    var deleted = delete(names);

    assertThat(created.topics()).extracting(CreatableTopicResult::name).containsExactly(names);
    assertThat(created.topics())
        .isNotEmpty()
        .allMatch(result -> result.errorCode() == Errors.NONE.code());
    assertThat(deleted.responses())
        .hasSize(names.length)
        .allMatch(result -> result.errorCode() == Errors.NONE.code());
    assertThat(names).allMatch(name -> cluster.topic(name).isEmpty());
    assertThat(afterCreation - initialEntries).isLessThan(names.length);
    assertThat(cluster.totalAppliedEntries() - afterCreation).isLessThan(names.length);
  }

  @Test
  void validateOnlyCreatesNothing() {
    create(7, topic("there", 1, 1));

    CreateTopicsResponseData response =
        cluster.send(
            7,
            request(topic("dry-run", 5, 1), topic("there", 1, 1)).setValidateOnly(true),
            CreateTopicsResponseData.class);

    assertThat(errors(response))
        .isEqualTo(Map.of("dry-run", Errors.NONE, "there", Errors.TOPIC_ALREADY_EXISTS));
    assertThat(response.topics().find("dry-run").numPartitions()).isEqualTo(5);
    assertThat(cluster.topic("dry-run")).isEmpty();
  }

  @Test
  void readOnlyPrincipalCannotCreateOrDeleteTopics() {
    Permissions readOnly = Permissions.parse("consume:*");
    create(7, topic("kept", 1, 1));

    var created =
        cluster.send(7, request(topic("new", 1, 1)), CreateTopicsResponseData.class, 1, readOnly);
    var deleted =
        cluster.send(
            5,
            new DeleteTopicsRequestData().setTopicNames(List.of("kept")),
            DeleteTopicsResponseData.class,
            1,
            readOnly);

    short forbidden = Errors.TOPIC_AUTHORIZATION_FAILED.code();
    assertThat(created.topics().find("new").errorCode()).isEqualTo(forbidden);
    assertThat(deleted.responses().find("kept").errorCode()).isEqualTo(forbidden);
    assertThat(cluster.topic("kept")).isPresent();
    assertThat(cluster.topic("new")).isEmpty();
  }

  @Test
  void everyVersionDeletesTopicsByName() {
    for (int version = 1; version <= 6; version++) {
      create(7, topic("gone", 1, 1));
      List<String> names = List.of("gone", "never-there", "__consumer_offsets");
      var request = new DeleteTopicsRequestData().setTimeoutMs(HangTimeout.MILLIS);
      if (version < 6) {
        request.setTopicNames(names);
      } else {
        request.setTopics(
            names.stream().map(name -> new DeleteTopicState().setName(name)).toList());
      }

      var response = cluster.send(version, request, DeleteTopicsResponseData.class);

      assertThat(response.responses())
          .as("version " + version)
          .extracting(result -> Errors.forCode(result.errorCode()))
          .containsExactly(
              Errors.NONE, Errors.UNKNOWN_TOPIC_OR_PARTITION, Errors.INVALID_TOPIC_EXCEPTION);
      assertThat(cluster.topic("gone")).isEmpty();
    }
  }

  /**
   * Clients ignore a leader whose epoch is lower than the last one seen for that topic name. The
   * epoch is the Raft term of the partition's data group, and terms are ordered only within one
   * group.
   */
  @Test
  void recreatedTopicMapsPartitionsToSameDataGroups() {
    create(7, topic("again", 10, 1));
    List<Integer> before = cluster.topic("again").orElseThrow().groupOfPartition();
    delete("again");

    create(7, topic("again", 3, 1));
    create(7, topic("between", 1, 1));
    var addPartitions = new CreatePartitionsRequestData().setTimeoutMs(HangTimeout.MILLIS);
    addPartitions.topics().add(new CreatePartitionsTopic().setName("again").setCount(10));
    cluster.send(3, addPartitions, CreatePartitionsResponseData.class);

    assertThat(cluster.topic("again").orElseThrow().groupOfPartition()).isEqualTo(before);
  }

  private static DeleteTopicsResponseData delete(String... names) {
    var request =
        new DeleteTopicsRequestData()
            .setTimeoutMs(HangTimeout.MILLIS)
            .setTopicNames(List.of(names));
    return cluster.send(5, request, DeleteTopicsResponseData.class);
  }

  @Test
  void deletesTopicsById() {
    Uuid id = create(7, topic("by-id", 1, 1)).topics().find("by-id").topicId();
    var request =
        new DeleteTopicsRequestData()
            .setTimeoutMs(HangTimeout.MILLIS)
            .setTopics(
                List.of(
                    new DeleteTopicState().setName(null).setTopicId(id),
                    new DeleteTopicState().setName(null).setTopicId(new Uuid(1, 2)),
                    new DeleteTopicState().setName("by-id").setTopicId(id)));

    var response = cluster.send(6, request, DeleteTopicsResponseData.class);

    assertThat(response.responses())
        .extracting(result -> result.name() + " " + Errors.forCode(result.errorCode()))
        .containsExactly("by-id NONE", "null UNKNOWN_TOPIC_ID", "by-id INVALID_REQUEST");
    assertThat(cluster.topic("by-id")).isEmpty();
  }

  @Test
  void everyVersionAddsPartitions() {
    create(7, topic("growing", 1, 1), topic("taken-by-hand", 1, 1));
    for (int version = 0; version <= 3; version++) {
      int targetCount = version + 2;
      var request = new CreatePartitionsRequestData().setTimeoutMs(HangTimeout.MILLIS);
      request
          .topics()
          .addAll(
              List.of(
                  new CreatePartitionsTopic().setName("growing").setCount(targetCount),
                  new CreatePartitionsTopic().setName("never-there").setCount(targetCount),
                  new CreatePartitionsTopic()
                      .setName("taken-by-hand")
                      .setCount(3)
                      .setAssignments(
                          List.of(new CreatePartitionsAssignment().setBrokerIds(List.of(1))))));

      var validated =
          cluster.send(
              version,
              request.duplicate().setValidateOnly(true),
              CreatePartitionsResponseData.class);
      int countAfterValidation = cluster.topic("growing").orElseThrow().partitions();
      var created = cluster.send(version, request, CreatePartitionsResponseData.class);
      var repeated = cluster.send(version, request, CreatePartitionsResponseData.class);

      assertThat(validated).as("version " + version).isEqualTo(created);
      assertThat(countAfterValidation).isEqualTo(targetCount - 1);
      assertThat(cluster.topic("growing").orElseThrow().partitions()).isEqualTo(targetCount);
      assertThat(created.results())
          .extracting(result -> Errors.forCode(result.errorCode()))
          .containsExactly(
              Errors.NONE, Errors.UNKNOWN_TOPIC_OR_PARTITION, Errors.INVALID_REPLICA_ASSIGNMENT);
      assertThat(repeated.results().getFirst().errorCode())
          .isEqualTo(Errors.INVALID_PARTITIONS.code());
    }
  }

  @Test
  void describeTopicPartitionsIsPaginated() {
    create(7, topic("page-a", 2, 1), topic("page-b", 3, 1));
    var request =
        new DescribeTopicPartitionsRequestData()
            .setResponsePartitionLimit(3)
            .setTopics(
                Stream.of("page-none", "page-b", "page-a")
                    .map(name -> new TopicRequest().setName(name))
                    .toList());

    var firstPage = cluster.send(0, request, DescribeTopicPartitionsResponseData.class);
    request.setCursor(new Cursor().setTopicName("page-b").setPartitionIndex(1));
    var secondPage = cluster.send(0, request, DescribeTopicPartitionsResponseData.class);

    assertThat(partitions(firstPage)).containsExactly("page-a 0", "page-a 1", "page-b 0");
    assertThat(firstPage.nextCursor().topicName()).isEqualTo("page-b");
    assertThat(firstPage.nextCursor().partitionIndex()).isEqualTo(1);
    assertThat(partitions(secondPage)).containsExactly("page-b 1", "page-b 2");
    assertThat(secondPage.topics().find("page-none").errorCode())
        .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
    assertThat(secondPage.nextCursor()).isNull();
  }

  private static List<String> partitions(DescribeTopicPartitionsResponseData response) {
    return response.topics().stream()
        .flatMap(topic ->
            topic.partitions().stream()
                .map(partition -> topic.name() + " " + partition.partitionIndex()))
        .toList();
  }
}
