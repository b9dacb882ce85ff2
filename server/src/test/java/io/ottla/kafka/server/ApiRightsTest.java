package io.ottla.kafka.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.handler.cluster.AutoTopicCreation;
import io.ottla.kafka.request.Api;
import io.ottla.kafka.wire.Records;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Authenticator;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.requests.AbstractResponse;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Each API needs the right that the route of HTTP needs which does the same. A client's password
 * names its rights here.
 */
class ApiRightsTest {
  private static final String GROUP = "g1";
  private static final String TOPIC = ServedCluster.TOPIC;
  private static final byte TOPIC_RESOURCE = 2;

  @TempDir private static Path directory;
  private static ServedCluster cluster;
  private static KafkaServer server;

  /** Knows everybody who says what it may do. */
  private static final class Trusting implements Authenticator {
    @Override
    public Optional<Principal> authenticate(String credentials) {
      return Optional.of(
          new Principal(
              "test",
              Permissions.parse(credentials),
              RateLimits.NONE,
              credentials,
              Authentication.TOKEN));
    }

    @Override
    public boolean isValid(Principal principal) {
      return true;
    }
  }

  /** The names in a request, which the caller's rights have to cover. */
  private record Row(
      ApiKeys key, int version, Optional<String> topic, Optional<String> group, ApiMessage body) {
    static Row ofTopic(ApiKeys key, int version, ApiMessage body) {
      return new Row(key, version, Optional.of(TOPIC), Optional.empty(), body);
    }

    static Row ofGroup(ApiKeys key, int version, ApiMessage body) {
      return new Row(key, version, Optional.empty(), Optional.of(GROUP), body);
    }

    static Row ofAll(ApiKeys key, int version) {
      return new Row(
          key, version, Optional.empty(), Optional.empty(), key.messageType.newRequest());
    }

    boolean isAllowed(Permissions rights) {
      return (!(key == ApiKeys.TXN_OFFSET_COMMIT
                  || (key == ApiKeys.DESCRIBE_TRANSACTIONS
                      && !rights.allowsEverywhere(Action.DESCRIBE)))
              || rights.allowsTransactionalId("c1", "t"))
          && rights.allows(
              ApiPermission.of(key).action().orElseThrow(), Optional.of("c1"), topic, group);
    }
  }

  @BeforeAll
  static void start() throws IOException {
    cluster = new ServedCluster(directory);
    server =
        KafkaServer.start(
            new KafkaServer.Config(
                "127.0.0.1",
                TestService.HTTP_URL,
                AuthenticatorChain.of(List.of(new Trusting())),
                Optional.empty(),
                100,
                new MemoryPool(64 << 20),
                KafkaServer.KafkaTimeouts.USUAL,
                Audit.NONE),
            cluster.useCases(),
            ApiTable.ofThisServer(AutoTopicCreation.createsNothing()));
  }

  @AfterAll
  static void stop() throws IOException {
    server.close();
    cluster.close();
  }

  private static List<Row> rows() {
    List<Row> rows = new ArrayList<>();
    rows.addAll(reads());
    rows.addAll(members());
    rows.addAll(groups());
    rows.addAll(shareGroups());
    rows.addAll(transactions());
    rows.addAll(changes());
    return rows;
  }

  private static List<Row> transactions() {
    var partitions = new AddPartitionsToTxnRequestData().setV3AndBelowTransactionalId("t");
    partitions
        .v3AndBelowTopics()
        .add(
            new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic()
                .setName(TOPIC)
                .setPartitions(List.of(0)));
    var offsets =
        new TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic()
            .setName(TOPIC)
            .setPartitions(
                List.of(new TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition()));
    var producers = new DescribeProducersRequestData();
    producers
        .topics()
        .add(
            new DescribeProducersRequestData.TopicRequest()
                .setName(TOPIC)
                .setPartitionIndexes(List.of(0)));
    return List.of(
        Row.ofTopic(ApiKeys.ADD_PARTITIONS_TO_TXN, 3, partitions),
        Row.ofAll(ApiKeys.ADD_OFFSETS_TO_TXN, 4),
        Row.ofAll(ApiKeys.END_TXN, 5),
        Row.ofTopic(ApiKeys.DESCRIBE_PRODUCERS, 0, producers),
        Row.ofAll(ApiKeys.LIST_TRANSACTIONS, 1),
        Row.ofGroup(
            ApiKeys.TXN_OFFSET_COMMIT,
            5,
            new TxnOffsetCommitRequestData()
                .setTransactionalId("t")
                .setGroupId(GROUP)
                .setTopics(List.of(offsets))),
        new Row(
            ApiKeys.DESCRIBE_TRANSACTIONS,
            0,
            Optional.empty(),
            Optional.empty(),
            new DescribeTransactionsRequestData().setTransactionalIds(List.of("t"))));
  }

  private static List<Row> shareGroups() {
    var joining =
        new ShareGroupHeartbeatRequestData()
            .setGroupId(GROUP)
            .setSubscribedTopicNames(List.of(TOPIC));
    var offsets =
        new DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup()
            .setGroupId(GROUP);
    return List.of(
        new Row(ApiKeys.SHARE_GROUP_HEARTBEAT, 1, Optional.of(TOPIC), Optional.of(GROUP), joining),
        Row.ofGroup(
            ApiKeys.SHARE_GROUP_DESCRIBE,
            1,
            new ShareGroupDescribeRequestData().setGroupIds(List.of(GROUP))),
        Row.ofGroup(ApiKeys.SHARE_FETCH, 2, new ShareFetchRequestData().setGroupId(GROUP)),
        Row.ofGroup(
            ApiKeys.SHARE_ACKNOWLEDGE, 2, new ShareAcknowledgeRequestData().setGroupId(GROUP)),
        Row.ofGroup(
            ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
            1,
            new DescribeShareGroupOffsetsRequestData().setGroups(List.of(offsets))),
        Row.ofGroup(
            ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
            0,
            new AlterShareGroupOffsetsRequestData().setGroupId(GROUP)),
        Row.ofGroup(
            ApiKeys.DELETE_SHARE_GROUP_OFFSETS,
            0,
            new DeleteShareGroupOffsetsRequestData().setGroupId(GROUP)));
  }

  private static List<Row> reads() {
    var asked = new MetadataRequestData.MetadataRequestTopic().setName(TOPIC);
    var listed = new ListOffsetsRequestData.ListOffsetsTopic().setName(TOPIC);
    listed.partitions().add(new ListOffsetsRequestData.ListOffsetsPartition().setTimestamp(-1));
    var epoch = new OffsetForLeaderEpochRequestData.OffsetForLeaderTopic().setTopic(TOPIC);
    epoch.partitions().add(new OffsetForLeaderEpochRequestData.OffsetForLeaderPartition());
    var epochs = new OffsetForLeaderEpochRequestData();
    epochs.topics().add(epoch);
    var fetched = new FetchRequestData.FetchTopic().setTopic(TOPIC);
    fetched.partitions().add(new FetchRequestData.FetchPartition().setPartitionMaxBytes(1));
    var produced = new ProduceRequestData.TopicProduceData().setName(TOPIC);
    var partition = new ProduceRequestData.PartitionProduceData();
    Records.put(ByteBuffer.allocate(0), partition);
    produced.partitionData().add(partition);
    var produce = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(1_000);
    produce.topicData().add(produced);
    var configs = new DescribeConfigsRequestData.DescribeConfigsResource();
    configs.setResourceType(TOPIC_RESOURCE).setResourceName(TOPIC).setConfigurationKeys(null);
    return List.of(
        Row.ofTopic(ApiKeys.METADATA, 9, new MetadataRequestData().setTopics(List.of(asked))),
        Row.ofTopic(
            ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
            0,
            new DescribeTopicPartitionsRequestData()
                .setTopics(
                    List.of(new DescribeTopicPartitionsRequestData.TopicRequest().setName(TOPIC)))),
        Row.ofTopic(
            ApiKeys.LIST_OFFSETS, 7, new ListOffsetsRequestData().setTopics(List.of(listed))),
        Row.ofTopic(ApiKeys.OFFSET_FOR_LEADER_EPOCH, 4, epochs),
        Row.ofTopic(ApiKeys.FETCH, 12, new FetchRequestData().setTopics(List.of(fetched))),
        Row.ofTopic(ApiKeys.PRODUCE, 9, produce),
        Row.ofAll(ApiKeys.INIT_PRODUCER_ID, 4),
        Row.ofAll(ApiKeys.DESCRIBE_CLUSTER, 0),
        Row.ofAll(ApiKeys.DESCRIBE_LOG_DIRS, 4),
        Row.ofTopic(
            ApiKeys.DESCRIBE_CONFIGS,
            4,
            new DescribeConfigsRequestData().setResources(List.of(configs))));
  }

  private static List<Row> members() {
    var protocols = new JoinGroupRequestData.JoinGroupRequestProtocolCollection();
    protocols.add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("range"));
    var commit = new OffsetCommitRequestData.OffsetCommitRequestTopic().setName(TOPIC);
    commit.partitions().add(new OffsetCommitRequestData.OffsetCommitRequestPartition());
    return List.of(
        Row.ofGroup(
            ApiKeys.FIND_COORDINATOR,
            4,
            new FindCoordinatorRequestData().setCoordinatorKeys(List.of(GROUP))),
        Row.ofGroup(
            ApiKeys.JOIN_GROUP,
            9,
            new JoinGroupRequestData()
                .setGroupId(GROUP)
                .setProtocolType("consumer")
                .setSessionTimeoutMs(10_000)
                .setRebalanceTimeoutMs(10_000)
                .setProtocols(protocols)),
        Row.ofGroup(
            ApiKeys.SYNC_GROUP, 5, new SyncGroupRequestData().setGroupId(GROUP).setMemberId("m")),
        Row.ofGroup(
            ApiKeys.HEARTBEAT, 4, new HeartbeatRequestData().setGroupId(GROUP).setMemberId("m")),
        Row.ofGroup(
            ApiKeys.LEAVE_GROUP,
            5,
            new LeaveGroupRequestData()
                .setGroupId(GROUP)
                .setMembers(List.of(new LeaveGroupRequestData.MemberIdentity().setMemberId("m")))),
        new Row(
            ApiKeys.OFFSET_COMMIT,
            8,
            Optional.of(TOPIC),
            Optional.of(GROUP),
            new OffsetCommitRequestData().setGroupId(GROUP).setTopics(List.of(commit))),
        Row.ofGroup(
            ApiKeys.OFFSET_FETCH,
            8,
            new OffsetFetchRequestData()
                .setGroups(
                    List.of(
                        new OffsetFetchRequestData.OffsetFetchRequestGroup()
                            .setGroupId(GROUP)
                            .setTopics(null)))),
        Row.ofGroup(
            ApiKeys.CONSUMER_GROUP_HEARTBEAT,
            1,
            new ConsumerGroupHeartbeatRequestData()
                .setGroupId(GROUP)
                .setMemberId("m")
                .setMemberEpoch(5)));
  }

  private static List<Row> groups() {
    return List.of(
        Row.ofGroup(
            ApiKeys.DESCRIBE_GROUPS, 5, new DescribeGroupsRequestData().setGroups(List.of(GROUP))),
        Row.ofGroup(
            ApiKeys.CONSUMER_GROUP_DESCRIBE,
            1,
            new ConsumerGroupDescribeRequestData().setGroupIds(List.of(GROUP))),
        Row.ofAll(ApiKeys.LIST_GROUPS, 4),
        Row.ofGroup(
            ApiKeys.DELETE_GROUPS, 2, new DeleteGroupsRequestData().setGroupsNames(List.of(GROUP))),
        Row.ofGroup(ApiKeys.OFFSET_DELETE, 0, new OffsetDeleteRequestData().setGroupId(GROUP)));
  }

  private static List<Row> changes() {
    var topics = new CreateTopicsRequestData.CreatableTopicCollection();
    topics.add(new CreateTopicsRequestData.CreatableTopic().setName(TOPIC).setNumPartitions(1));
    var more = new CreatePartitionsRequestData.CreatePartitionsTopicCollection();
    more.add(
        new CreatePartitionsRequestData.CreatePartitionsTopic()
            .setName(TOPIC)
            .setCount(1)
            .setAssignments(null));
    var altered = new AlterConfigsRequestData.AlterConfigsResourceCollection();
    altered.add(
        new AlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(TOPIC_RESOURCE)
            .setResourceName(TOPIC));
    var changed = new IncrementalAlterConfigsRequestData.AlterConfigsResourceCollection();
    changed.add(
        new IncrementalAlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(TOPIC_RESOURCE)
            .setResourceName(TOPIC));
    var trimmed = new DeleteRecordsRequestData.DeleteRecordsTopic().setName(TOPIC);
    trimmed.partitions().add(new DeleteRecordsRequestData.DeleteRecordsPartition());
    return List.of(
        Row.ofTopic(ApiKeys.CREATE_TOPICS, 5, new CreateTopicsRequestData().setTopics(topics)),
        Row.ofTopic(
            ApiKeys.CREATE_PARTITIONS, 3, new CreatePartitionsRequestData().setTopics(more)),
        Row.ofTopic(ApiKeys.ALTER_CONFIGS, 2, new AlterConfigsRequestData().setResources(altered)),
        Row.ofTopic(
            ApiKeys.INCREMENTAL_ALTER_CONFIGS,
            1,
            new IncrementalAlterConfigsRequestData().setResources(changed)),
        Row.ofTopic(
            ApiKeys.DELETE_RECORDS,
            2,
            new DeleteRecordsRequestData().setTopics(List.of(trimmed)).setTimeoutMs(1_000)),
        Row.ofTopic(
            ApiKeys.DELETE_TOPICS,
            5,
            new DeleteTopicsRequestData()
                .setTopicNames(List.of("another-topic"))
                .setTimeoutMs(1_000)));
  }

  private static byte[] request(ApiKeys key, int version, ApiMessage body) {
    ByteBuffer bytes = ByteBuffer.allocate(1_000);
    bytes.putInt(0).putShort(key.id).putShort((short) version).putInt(1).putShort((short) -1);
    if (key.requestHeaderVersion((short) version) > 1) {
      bytes.put((byte) 0);
    }
    ObjectSerializationCache cache = new ObjectSerializationCache();
    body.size(cache, (short) version);
    body.write(new ByteBufferAccessor(bytes), cache, (short) version);
    bytes.putInt(0, bytes.position() - Integer.BYTES);
    return Arrays.copyOf(bytes.array(), bytes.position());
  }

  /** Sends a request after the client has shown who it is. Returns the error of its answer. */
  private static Errors error(Row row, String rights) {
    return Audit.errorOf(answer(row, rights));
  }

  private static AbstractResponse answer(Row row, String rights) {
    MemoryWire wire =
        new MemoryWire(
            request(
                ApiKeys.SASL_HANDSHAKE, 1, new SaslHandshakeRequestData().setMechanism("PLAIN")),
            request(
                ApiKeys.SASL_AUTHENTICATE,
                2,
                new SaslAuthenticateRequestData()
                    .setAuthBytes(("\0me\0" + rights).getBytes(UTF_8))),
            request(row.key(), row.version(), row.body()));
    new KafkaConnection(wire, cluster.seat(), server.service()).run();
    ByteBuffer answers = ByteBuffer.wrap(wire.answered());
    for (int i = 0; i < 2; i++) {
      answers.position(answers.getInt() + answers.position());
    }
    assertThat(answers.remaining()).as("%s with %s is answered", row.key(), rights).isPositive();
    answers.position(
        answers.position() + 8 + row.key().responseHeaderVersion((short) row.version()));
    return AbstractResponse.parseResponse(
        row.key(), new ByteBufferAccessor(answers), (short) row.version());
  }

  @Test
  void eachApiNeedsTheRightOfItsSibling() {
    List<String> wrong = new ArrayList<>();
    for (String text :
        List.of("describe:another", "describe:*", "consume:*", "produce:*", "operator")) {
      Permissions rights = Permissions.parse(text);
      for (Row row : rows()) {
        Errors error = error(row, text);
        if (Audit.DENIED.contains(error) == row.isAllowed(rights)) {
          wrong.add(row.key() + " with " + text + ": " + error);
        }
      }
    }
    assertThat(wrong).isEmpty();
  }

  /** The caller may read the topic, and may use the group, but may not do both together. */
  @Test
  void twoGrantsAreNotPutTogether() {
    String two = "consume:orders@billing-* consume:other@shop-*";
    var partition = new OffsetCommitRequestData.OffsetCommitRequestPartition();
    var topic = new OffsetCommitRequestData.OffsetCommitRequestTopic().setName(TOPIC);
    topic.partitions().add(partition.setCommittedOffset(5));
    var commit = new OffsetCommitRequestData().setGroupId("shop-1").setTopics(List.of(topic));
    assertThat(error(Row.ofGroup(ApiKeys.OFFSET_COMMIT, 8, commit), "operator"))
        .isEqualTo(Errors.NONE);
    partition.setCommittedOffset(1);
    var forgotten = new OffsetDeleteRequestData.OffsetDeleteRequestTopic().setName(TOPIC);
    forgotten.partitions().add(new OffsetDeleteRequestData.OffsetDeleteRequestPartition());
    var delete = new OffsetDeleteRequestData().setGroupId("shop-1");
    delete.topics().add(forgotten);

    List<Errors> errors =
        Stream.of(
                Row.ofGroup(ApiKeys.OFFSET_COMMIT, 8, commit),
                Row.ofGroup(ApiKeys.OFFSET_DELETE, 0, delete),
                Row.ofGroup(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1, joining("shop-2", TOPIC)),
                Row.ofGroup(ApiKeys.JOIN_GROUP, 9, classicJoining("shop-3", TOPIC)))
            .map(row -> error(row, two))
            .toList();

    assertThat(errors)
        .containsExactly(
            Errors.TOPIC_AUTHORIZATION_FAILED,
            Errors.TOPIC_AUTHORIZATION_FAILED,
            Errors.TOPIC_AUTHORIZATION_FAILED,
            Errors.GROUP_AUTHORIZATION_FAILED);
    assertThat(committed("shop-1", two).committedOffset()).isEqualTo(-1);
    assertThat(committed("shop-1", two).errorCode())
        .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
    assertThat(committed("shop-1", "operator").committedOffset()).isEqualTo(5);
  }

  @Test
  void aPatternMatchesOnlyTopicsThatTheMemberMayReadInItsGroup() {
    String two = "consume:orders@billing-* consume:other@shop-*";

    assertThat(assignedByPattern("billing-1", two)).hasSize(1);
    assertThat(assignedByPattern("shop-4", two)).isEmpty();
  }

  private static List<?> assignedByPattern(String group, String rights) {
    var request = joining(group).setSubscribedTopicRegex("(^ord.*)");
    var answer =
        (ConsumerGroupHeartbeatResponseData)
            answer(Row.ofGroup(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1, request), rights).data();
    assertThat(Errors.forCode(answer.errorCode())).isEqualTo(Errors.NONE);
    return answer.assignment().topicPartitions();
  }

  private static ConsumerGroupHeartbeatRequestData joining(String group, String... topics) {
    return new ConsumerGroupHeartbeatRequestData()
        .setGroupId(group)
        .setMemberId("m")
        .setRebalanceTimeoutMs(10_000)
        .setSubscribedTopicNames(List.of(topics))
        .setTopicPartitions(List.of());
  }

  private static JoinGroupRequestData classicJoining(String group, String topic) {
    var subscription = new ConsumerProtocolSubscription().setTopics(List.of(topic));
    var protocols = new JoinGroupRequestData.JoinGroupRequestProtocolCollection();
    protocols.add(
        new JoinGroupRequestData.JoinGroupRequestProtocol()
            .setName("range")
            .setMetadata(MessageUtil.toVersionPrefixedBytes((short) 0, subscription)));
    return new JoinGroupRequestData()
        .setGroupId(group)
        .setProtocolType("consumer")
        .setSessionTimeoutMs(10_000)
        .setRebalanceTimeoutMs(10_000)
        .setProtocols(protocols);
  }

  /** Returns the group's commit in the topic's first partition. */
  private static OffsetFetchResponseData.OffsetFetchResponsePartition committed(
      String group, String rights) {
    var topic = new OffsetFetchRequestData.OffsetFetchRequestTopic().setName(TOPIC);
    var fetch =
        new OffsetFetchRequestData()
            .setGroupId(group)
            .setTopics(List.of(topic.setPartitionIndexes(List.of(0))));
    var answer =
        (OffsetFetchResponseData)
            answer(Row.ofGroup(ApiKeys.OFFSET_FETCH, 7, fetch), rights).data();
    return answer.topics().getFirst().partitions().getFirst();
  }

  @Test
  void theTestKnowsEveryApi() {
    assertThat(rows().stream().map(Row::key))
        .containsExactlyInAnyOrderElementsOf(
            ApiTable.ofThisServer(AutoTopicCreation.createsNothing()).all().stream()
                .<ApiKeys>map(Api::key)
                .filter(key -> ApiPermission.of(key).action().isPresent())
                .toList());
  }
}
