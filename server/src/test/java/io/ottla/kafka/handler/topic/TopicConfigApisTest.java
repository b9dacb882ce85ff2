package io.ottla.kafka.handler.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Permissions;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.metadata.TopicSetting;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.storage.record.Compression;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TopicConfigApisTest {
  private static final byte TOPIC_RESOURCE = 2;
  private static final byte BROKER_RESOURCE = 4;

  private static final int SET = 0;
  private static final int DELETE = 1;
  private static final int APPEND = 2;
  private static final int SUBTRACT = 3;

  private static AdminApiFixture cluster;

  @BeforeAll
  static void open(@TempDir Path directory) throws IOException {
    cluster = new AdminApiFixture(directory);
  }

  @AfterAll
  static void close() throws IOException {
    cluster.close();
  }

  private static void createTopic(String name, String... settings) {
    var topic = new CreatableTopic().setName(name).setNumPartitions(1);
    topic.setReplicationFactor((short) -1);
    for (String setting : settings) {
      String[] parts = setting.split("=", 2);
      topic.configs().add(new CreatableTopicConfig().setName(parts[0]).setValue(parts[1]));
    }
    var request = new CreateTopicsRequestData().setTimeoutMs(HangTimeout.MILLIS);
    request.topics().add(topic);
    var result = cluster.send(7, request, CreateTopicsResponseData.class).topics().find(name);
    assertThat(result.errorMessage()).isNull();
  }

  private static TopicConfig config(String topic) {
    return cluster.topic(topic).orElseThrow().config();
  }

  private static DescribeConfigsResult describe(
      int version, int type, String name, List<String> keys) {
    var request =
        new DescribeConfigsRequestData()
            .setIncludeSynonyms(true)
            .setIncludeDocumentation(version >= 3)
            .setResources(
                List.of(
                    new DescribeConfigsResource()
                        .setResourceType((byte) type)
                        .setResourceName(name)
                        .setConfigurationKeys(keys)));
    return cluster.send(version, request, DescribeConfigsResponseData.class).results().getFirst();
  }

  private static Map<String, String> values(DescribeConfigsResult result) {
    return result.configs().stream()
        .collect(
            Collectors.toMap(
                DescribeConfigsResourceResult::name, DescribeConfigsResourceResult::value));
  }

  /**
   * Sends IncrementalAlterConfigs. {@code changes} holds triples of operation, config name and
   * value.
   */
  private static Errors alter(String topic, boolean validateOnly, Object... changes) {
    var resource =
        new AlterConfigsResource().setResourceType(TOPIC_RESOURCE).setResourceName(topic);
    for (int i = 0; i < changes.length; i += 3) {
      resource
          .configs()
          .add(
              new AlterableConfig()
                  .setConfigOperation(((Integer) changes[i]).byteValue())
                  .setName((String) changes[i + 1])
                  .setValue((String) changes[i + 2]));
    }
    var request = new IncrementalAlterConfigsRequestData().setValidateOnly(validateOnly);
    request.resources().add(resource);
    var response = cluster.send(0, request, IncrementalAlterConfigsResponseData.class);
    return Errors.forCode(response.responses().getFirst().errorCode());
  }

  @Test
  void groupConfigsSupportOnlySetAndDelete() {
    for (byte operation = SET; operation <= SUBTRACT + 1; operation++) {
      var resource =
          new AlterConfigsResource()
              .setResourceType(ShareGroupConfigs.GROUP)
              .setResourceName("jobs");
      resource
          .configs()
          .add(
              new AlterableConfig()
                  .setConfigOperation(operation)
                  .setName("share.delivery.count.limit")
                  .setValue("3"));
      var request = new IncrementalAlterConfigsRequestData().setValidateOnly(true);
      request.resources().add(resource);

      var response = cluster.send(0, request, IncrementalAlterConfigsResponseData.class);

      assertThat(Errors.forCode(response.responses().getFirst().errorCode()))
          .as("operation %d", operation)
          .isEqualTo(operation <= DELETE ? Errors.NONE : Errors.INVALID_CONFIG);
    }
  }

  @Test
  void everyVersionDescribesOverridesAndDefaults() {
    createTopic("shown", "compression.type=lz4", "retention.ms=9223372036854775807");
    for (int version = 1; version <= 4; version++) {
      DescribeConfigsResult result = describe(version, TOPIC_RESOURCE, "shown", null);

      assertThat(result.errorMessage()).isNull();
      assertThat(values(result))
          .as("version " + version)
          .containsEntry("compression.type", "lz4")
          .containsEntry("retention.ms", "9223372036854775807")
          .containsEntry("max.message.bytes", "1048588")
          .containsEntry("min.insync.replicas", "2");
      assertThat(result.configs())
          .filteredOn(entry -> entry.configSource() == SettingValue.DYNAMIC_TOPIC_CONFIG)
          .extracting(DescribeConfigsResourceResult::name)
          .containsExactly("compression.type", "retention.ms");
      assertThat(result.configs().get(1).synonyms())
          .extracting(entry -> entry.value())
          .containsExactly("lz4", "producer");
    }
  }

  @Test
  void describesOnlyRequestedConfigs() {
    createTopic("few");

    DescribeConfigsResult result =
        describe(4, TOPIC_RESOURCE, "few", List.of("segment.bytes", "colour"));

    assertThat(values(result)).isEqualTo(Map.of("segment.bytes", "134217728"));
  }

  @Test
  void brokerDescribesOnlyItsOwnConfigs() {
    assertThat(values(describe(4, BROKER_RESOURCE, "1", null)))
        .containsEntry("auto.create.topics.enable", "false")
        .containsEntry("default.replication.factor", "3");
    assertThat(describe(1, BROKER_RESOURCE, "2", null).errorCode())
        .isEqualTo(Errors.INVALID_REQUEST.code());
    assertThat(describe(1, BROKER_RESOURCE, "", null).configs()).isEmpty();
    assertThat(describe(1, TOPIC_RESOURCE, "never-there", null).errorCode())
        .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
    assertThat(describe(1, 99, "", null).errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
  }

  @Test
  void incrementalAlterLeavesOtherConfigsUnchanged() {
    createTopic("changed", "retention.bytes=5000", "compression.type=uncompressed");

    Errors error =
        alter("changed", false, SET, "retention.ms", "3600000", SET, "max.message.bytes", "99");

    assertThat(error).isEqualTo(Errors.NONE);
    TopicConfig changed = config("changed");
    assertThat(changed.overrides()).hasSize(4);
    assertThat(changed.retentionHours()).isEqualTo(1);
    assertThat(changed.retentionBytes()).isEqualTo(5000);
    assertThat(changed.compression()).isEqualTo(Compression.NONE);
    assertThat(changed.maxRecordBytes()).isEqualTo(99);
    assertThat(alter("changed", false, DELETE, "retention.bytes", null)).isEqualTo(Errors.NONE);
    assertThat(config("changed").retentionBytes()).isEqualTo(-1);
  }

  @Test
  void validateOnlyChangesNothing() {
    createTopic("tried");

    assertThat(alter("tried", true, SET, "retention.ms", "1000")).isEqualTo(Errors.NONE);
    assertThat(alter("tried", true, SET, "retention.ms", "-7")).isEqualTo(Errors.INVALID_CONFIG);
    assertThat(config("tried").retentionHours()).isEqualTo(168);
  }

  @Test
  void rejectsInvalidChanges() {
    createTopic("fixed", "cleanup.policy=compact");
    TopicConfig before = config("fixed");

    assertThat(alter("fixed", false, SUBTRACT, "retention.ms", "1"))
        .isEqualTo(Errors.INVALID_CONFIG);
    assertThat(alter("fixed", false, SET, "segment.bytes", "1")).isEqualTo(Errors.INVALID_CONFIG);
    assertThat(alter("fixed", false, SET, "min.insync.replicas", "3"))
        .isEqualTo(Errors.INVALID_CONFIG);
    assertThat(alter("fixed", false, SET, "retention.ms", null)).isEqualTo(Errors.INVALID_REQUEST);
    assertThat(alter("never-there", false, SET, "retention.ms", "1"))
        .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(alter("__consumer_offsets", false, SET, "retention.ms", "1"))
        .isEqualTo(Errors.INVALID_TOPIC_EXCEPTION);
    assertThat(config("fixed")).isEqualTo(before);

    // Setting the current value again is a no-op.
    assertThat(alter("fixed", false, APPEND, "cleanup.policy", "compact")).isEqualTo(Errors.NONE);
    assertThat(alter("fixed", false, SET, "min.insync.replicas", "2")).isEqualTo(Errors.NONE);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "cleanup.policy=delete",
        "cleanup.policy=delete,compact",
        "cleanup.policy=",
        "retention.ms=604800000",
        "retention.bytes=-5",
        "compression.type=producer",
        "min.insync.replicas=2",
        "segment.ms=20000",
        "min.compaction.lag.ms=60000",
        "max.compaction.lag.ms=60000",
        "delete.retention.ms=604800000",
        "max.message.bytes=10485760",
        "segment.bytes=2147483647",
        "unclean.leader.election.enable=true"
      })
  void describesSettingAsGiven(String setting) {
    String topic = setting.replaceAll("[=,]", "-");

    createTopic(topic, setting);

    assertThat(describe(4, TOPIC_RESOURCE, topic, null).configs())
        .filteredOn(entry -> entry.configSource() == SettingValue.DYNAMIC_TOPIC_CONFIG)
        .extracting(entry -> entry.name() + "=" + entry.value())
        .containsExactly(setting);
  }

  /**
   * Tools that copy topics set and delete every config by name, including those that have no effect
   * in Ottla.
   */
  @Test
  void recognizesEveryKafkaTopicConfig() throws ReflectiveOperationException {
    createTopic("copied");
    for (Field field : org.apache.kafka.common.config.TopicConfig.class.getFields()) {
      if (field.getName().endsWith("_CONFIG")) {
        String name = (String) field.get(null);
        assertThat(alter("copied", false, DELETE, name, null)).as(name).isEqualTo(Errors.NONE);
      }
    }
  }

  /**
   * MirrorMaker deletes every config that the source topic does not override, including those of
   * newer Kafka versions.
   */
  @Test
  void unknownConfigCanBeDeletedButNotSet() {
    createTopic("mirrored");

    Errors error =
        alter("mirrored", false, DELETE, "no.such.setting", null, SET, "retention.ms", "3600000");

    assertThat(error).isEqualTo(Errors.NONE);
    assertThat(config("mirrored").retentionHours()).isEqualTo(1);
    assertThat(alter("mirrored", false, SET, "no.such.setting", "1"))
        .isEqualTo(Errors.INVALID_CONFIG);
  }

  @Test
  void storesTieredStorageAndThrottleConfigsOnCreation() {
    createTopic(
        "exported",
        "local.retention.ms=1000",
        "local.retention.bytes=-2",
        "remote.log.copy.disable=false",
        "remote.log.delete.on.disable=false",
        "leader.replication.throttled.replicas=0:1",
        "follower.replication.throttled.replicas=");

    assertThat(config("exported").overrides()).hasSize(6);
    assertThat(PartitionConfig.of(config("exported")))
        .isEqualTo(PartitionConfig.of(TopicConfig.defaults(168)));
  }

  @Test
  void altersCleanupPolicyAndSegmentSize() {
    createTopic("state");

    assertThat(alter("state", false, SET, "cleanup.policy", "compact")).isEqualTo(Errors.NONE);
    assertThat(alter("state", false, APPEND, "cleanup.policy", "delete")).isEqualTo(Errors.NONE);
    assertThat(alter("state", false, SET, "segment.bytes", "1048576")).isEqualTo(Errors.NONE);

    assertThat(config("state").cleanupPolicy()).isEqualTo(CleanupPolicy.COMPACT_AND_DELETE);
    assertThat(config("state").segmentBytes()).isEqualTo(1_048_576);
    assertThat(describe(4, TOPIC_RESOURCE, "state", null).configs())
        .noneMatch(DescribeConfigsResourceResult::readOnly);
  }

  @Test
  void allReplicasStoreSameLogAppendTimeWhileItIsEnabled() throws IOException {
    createTopic("timed", "message.timestamp.type=LogAppendTime");
    long beforeMs = cluster.clusterTimeMs();

    cluster.append("timed", 0, 2);
    assertThat(values(describe(4, TOPIC_RESOURCE, "timed", null)))
        .containsEntry("message.timestamp.type", "LogAppendTime");
    assertThat(alter("timed", false, DELETE, "message.timestamp.type", null))
        .isEqualTo(Errors.NONE);
    cluster.append("timed", 0, 1);

    List<ByteBuffer> replicas = cluster.readReplicas("timed", 3);
    assertThat(replicas).hasSize(3).containsOnly(replicas.getFirst());
    List<Long> timestamps = new ArrayList<>();
    List<TimestampType> types = new ArrayList<>();
    for (var batch : MemoryRecords.readableRecords(replicas.getFirst()).batches()) {
      batch.ensureValid();
      types.add(batch.timestampType());
      batch.forEach(record -> timestamps.add(record.timestamp()));
    }
    assertThat(types).containsExactly(TimestampType.LOG_APPEND_TIME, TimestampType.CREATE_TIME);
    assertThat(timestamps.getFirst()).isBetween(beforeMs, cluster.clusterTimeMs());
    assertThat(timestamps).containsExactly(timestamps.getFirst(), timestamps.getFirst(), 1L);
  }

  @Test
  void compactionCanBeDisabled() {
    createTopic("table", "cleanup.policy=compact");

    assertThat(alter("table", false, SET, "cleanup.policy", "delete")).isEqualTo(Errors.NONE);

    assertThat(config("table").cleanupPolicy()).isEqualTo(CleanupPolicy.DELETE);
    cluster.append("table", 0, 1); // an event without a key is now accepted
  }

  @Test
  void everyAlterConfigsVersionReplacesAllConfigs() {
    createTopic("replaced", "segment.bytes=1048576", "cleanup.policy=compact");
    for (int version = 0; version <= 2; version++) {
      alter("replaced", false, SET, "retention.bytes", "77");
      var resource =
          new AlterConfigsRequestData.AlterConfigsResource()
              .setResourceType(TOPIC_RESOURCE)
              .setResourceName("replaced");
      resource
          .configs()
          .add(
              new AlterConfigsRequestData.AlterableConfig()
                  .setName("retention.ms")
                  .setValue("3600000"));
      var request = new AlterConfigsRequestData();
      request.resources().add(resource);
      request
          .resources()
          .add(
              new AlterConfigsRequestData.AlterConfigsResource()
                  .setResourceType(BROKER_RESOURCE)
                  .setResourceName("1"));

      var response = cluster.send(version, request, AlterConfigsResponseData.class);

      assertThat(response.responses())
          .extracting(entry -> Errors.forCode(entry.errorCode()))
          .containsExactly(Errors.NONE, Errors.INVALID_CONFIG);
      assertThat(config("replaced"))
          .isEqualTo(TopicConfig.defaults(168).with(TopicSetting.RETENTION_MS, "3600000"));
    }
  }

  @Test
  void describeConfigsRequiresPermission() {
    createTopic("secret");
    var request =
        new DescribeConfigsRequestData()
            .setResources(
                List.of(
                    new DescribeConfigsResource()
                        .setResourceType(TOPIC_RESOURCE)
                        .setResourceName("secret"),
                    new DescribeConfigsResource()
                        .setResourceType(BROKER_RESOURCE)
                        .setResourceName("1")));

    var response =
        cluster.send(
            1, request, DescribeConfigsResponseData.class, 1, Permissions.parse("consume:open"));
    var unauthorized =
        cluster.send(1, request, DescribeConfigsResponseData.class, 1, Permissions.NONE);

    assertThat(response.results().getFirst().errorCode())
        .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
    assertThat(unauthorized.results().get(1).errorCode())
        .isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
  }
}
