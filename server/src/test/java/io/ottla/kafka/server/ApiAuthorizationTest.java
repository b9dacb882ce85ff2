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
 * Tests that each Kafka API requires the same permission as the equivalent HTTP route. In these
 * tests, a client's password is the text of its permissions.
 */
class ApiAuthorizationTest {
  private static final String GROUP = "g1";
  private static final String TOPIC = KafkaClusterFixture.TOPIC;
  private static final byte TOPIC_RESOURCE = 2;

  @TempDir private static Path directory;
  private static KafkaClusterFixture cluster;
  private static KafkaServer server;

  /** Accepts every client and parses its credentials as its permissions. */
  private static final class TrustingAuthenticator implements Authenticator {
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

  /** A sample request, with the topic and group that the principal's permissions must cover. */
  private record ApiCase(
      ApiKeys key, int version, Optional<String> topic, Optional<String> group, ApiMessage body) {
    static ApiCase ofTopic(ApiKeys key, int version, ApiMessage body) {
      return new ApiCase(key, version, Optional.of(TOPIC), Optional.empty(), body);
    }

    static ApiCase ofGroup(ApiKeys key, int version, ApiMessage body) {
      return new ApiCase(key, version, Optional.empty(), Optional.of(GROUP), body);
    }

    static ApiCase ofCluster(ApiKeys key, int version) {
      return new ApiCase(
          key, version, Optional.empty(), Optional.empty(), key.messageType.newRequest());
    }

    boolean isAllowed(Permissions permissions) {
      return (!(key == ApiKeys.TXN_OFFSET_COMMIT
                  || (key == ApiKeys.DESCRIBE_TRANSACTIONS
                      && !permissions.allowsEverywhere(Action.DESCRIBE)))
              || permissions.allowsTransactionalId("c1", "t"))
          && permissions.allows(
              ApiPermission.of(key).action().orElseThrow(), Optional.of("c1"), topic, group);
    }
  }

  @BeforeAll
  static void start() throws IOException {
    cluster = new KafkaClusterFixture(directory);
    server =
        KafkaServer.start(
            new KafkaServer.Config(
                "127.0.0.1",
                KafkaServerFixture.HTTP_URL,
                AuthenticatorChain.of(List.of(new TrustingAuthenticator())),
                Optional.empty(),
                100,
                new MemoryPool(64 << 20),
                KafkaServer.Timeouts.DEFAULT,
                Audit.NONE),
            cluster.services(),
            ApiTable.standard(AutoTopicCreation.disabled()));
  }

  @AfterAll
  static void stop() throws IOException {
    server.close();
    cluster.close();
  }

  private static List<ApiCase> allCases() {
    List<ApiCase> cases = new ArrayList<>();
    cases.addAll(dataCases());
    cases.addAll(membershipCases());
    cases.addAll(groupCases());
    cases.addAll(shareGroupCases());
    cases.addAll(transactionCases());
    cases.addAll(adminCases());
    return cases;
  }

  private static List<ApiCase> transactionCases() {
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
        ApiCase.ofTopic(ApiKeys.ADD_PARTITIONS_TO_TXN, 3, partitions),
        ApiCase.ofCluster(ApiKeys.ADD_OFFSETS_TO_TXN, 4),
        ApiCase.ofCluster(ApiKeys.END_TXN, 5),
        ApiCase.ofTopic(ApiKeys.DESCRIBE_PRODUCERS, 0, producers),
        ApiCase.ofCluster(ApiKeys.LIST_TRANSACTIONS, 1),
        ApiCase.ofGroup(
            ApiKeys.TXN_OFFSET_COMMIT,
            5,
            new TxnOffsetCommitRequestData()
                .setTransactionalId("t")
                .setGroupId(GROUP)
                .setTopics(List.of(offsets))),
        new ApiCase(
            ApiKeys.DESCRIBE_TRANSACTIONS,
            0,
            Optional.empty(),
            Optional.empty(),
            new DescribeTransactionsRequestData().setTransactionalIds(List.of("t"))));
  }

  private static List<ApiCase> shareGroupCases() {
    var heartbeat =
        new ShareGroupHeartbeatRequestData()
            .setGroupId(GROUP)
            .setSubscribedTopicNames(List.of(TOPIC));
    var offsets =
        new DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup()
            .setGroupId(GROUP);
    return List.of(
        new ApiCase(
            ApiKeys.SHARE_GROUP_HEARTBEAT, 1, Optional.of(TOPIC), Optional.of(GROUP), heartbeat),
        ApiCase.ofGroup(
            ApiKeys.SHARE_GROUP_DESCRIBE,
            1,
            new ShareGroupDescribeRequestData().setGroupIds(List.of(GROUP))),
        ApiCase.ofGroup(ApiKeys.SHARE_FETCH, 2, new ShareFetchRequestData().setGroupId(GROUP)),
        ApiCase.ofGroup(
            ApiKeys.SHARE_ACKNOWLEDGE, 2, new ShareAcknowledgeRequestData().setGroupId(GROUP)),
        ApiCase.ofGroup(
            ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
            1,
            new DescribeShareGroupOffsetsRequestData().setGroups(List.of(offsets))),
        ApiCase.ofGroup(
            ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
            0,
            new AlterShareGroupOffsetsRequestData().setGroupId(GROUP)),
        ApiCase.ofGroup(
            ApiKeys.DELETE_SHARE_GROUP_OFFSETS,
            0,
            new DeleteShareGroupOffsetsRequestData().setGroupId(GROUP)));
  }

  private static List<ApiCase> dataCases() {
    var metadataTopic = new MetadataRequestData.MetadataRequestTopic().setName(TOPIC);
    var offsetsTopic = new ListOffsetsRequestData.ListOffsetsTopic().setName(TOPIC);
    offsetsTopic
        .partitions()
        .add(new ListOffsetsRequestData.ListOffsetsPartition().setTimestamp(-1));
    var epochTopic = new OffsetForLeaderEpochRequestData.OffsetForLeaderTopic().setTopic(TOPIC);
    epochTopic.partitions().add(new OffsetForLeaderEpochRequestData.OffsetForLeaderPartition());
    var epochs = new OffsetForLeaderEpochRequestData();
    epochs.topics().add(epochTopic);
    var fetchTopic = new FetchRequestData.FetchTopic().setTopic(TOPIC);
    fetchTopic.partitions().add(new FetchRequestData.FetchPartition().setPartitionMaxBytes(1));
    var produceTopic = new ProduceRequestData.TopicProduceData().setName(TOPIC);
    var partition = new ProduceRequestData.PartitionProduceData();
    Records.put(ByteBuffer.allocate(0), partition);
    produceTopic.partitionData().add(partition);
    var produce = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(1_000);
    produce.topicData().add(produceTopic);
    var configs = new DescribeConfigsRequestData.DescribeConfigsResource();
    configs.setResourceType(TOPIC_RESOURCE).setResourceName(TOPIC).setConfigurationKeys(null);
    return List.of(
        ApiCase.ofTopic(
            ApiKeys.METADATA, 9, new MetadataRequestData().setTopics(List.of(metadataTopic))),
        ApiCase.ofTopic(
            ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
            0,
            new DescribeTopicPartitionsRequestData()
                .setTopics(
                    List.of(new DescribeTopicPartitionsRequestData.TopicRequest().setName(TOPIC)))),
        ApiCase.ofTopic(
            ApiKeys.LIST_OFFSETS, 7, new ListOffsetsRequestData().setTopics(List.of(offsetsTopic))),
        ApiCase.ofTopic(ApiKeys.OFFSET_FOR_LEADER_EPOCH, 4, epochs),
        ApiCase.ofTopic(ApiKeys.FETCH, 12, new FetchRequestData().setTopics(List.of(fetchTopic))),
        ApiCase.ofTopic(ApiKeys.PRODUCE, 9, produce),
        ApiCase.ofCluster(ApiKeys.INIT_PRODUCER_ID, 4),
        ApiCase.ofCluster(ApiKeys.DESCRIBE_CLUSTER, 0),
        ApiCase.ofCluster(ApiKeys.DESCRIBE_LOG_DIRS, 4),
        ApiCase.ofTopic(
            ApiKeys.DESCRIBE_CONFIGS,
            4,
            new DescribeConfigsRequestData().setResources(List.of(configs))));
  }

  private static List<ApiCase> membershipCases() {
    var protocols = new JoinGroupRequestData.JoinGroupRequestProtocolCollection();
    protocols.add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("range"));
    var commit = new OffsetCommitRequestData.OffsetCommitRequestTopic().setName(TOPIC);
    commit.partitions().add(new OffsetCommitRequestData.OffsetCommitRequestPartition());
    return List.of(
        ApiCase.ofGroup(
            ApiKeys.FIND_COORDINATOR,
            4,
            new FindCoordinatorRequestData().setCoordinatorKeys(List.of(GROUP))),
        ApiCase.ofGroup(
            ApiKeys.JOIN_GROUP,
            9,
            new JoinGroupRequestData()
                .setGroupId(GROUP)
                .setProtocolType("consumer")
                .setSessionTimeoutMs(10_000)
                .setRebalanceTimeoutMs(10_000)
                .setProtocols(protocols)),
        ApiCase.ofGroup(
            ApiKeys.SYNC_GROUP, 5, new SyncGroupRequestData().setGroupId(GROUP).setMemberId("m")),
        ApiCase.ofGroup(
            ApiKeys.HEARTBEAT, 4, new HeartbeatRequestData().setGroupId(GROUP).setMemberId("m")),
        ApiCase.ofGroup(
            ApiKeys.LEAVE_GROUP,
            5,
            new LeaveGroupRequestData()
                .setGroupId(GROUP)
                .setMembers(List.of(new LeaveGroupRequestData.MemberIdentity().setMemberId("m")))),
        new ApiCase(
            ApiKeys.OFFSET_COMMIT,
            8,
            Optional.of(TOPIC),
            Optional.of(GROUP),
            new OffsetCommitRequestData().setGroupId(GROUP).setTopics(List.of(commit))),
        ApiCase.ofGroup(
            ApiKeys.OFFSET_FETCH,
            8,
            new OffsetFetchRequestData()
                .setGroups(
                    List.of(
                        new OffsetFetchRequestData.OffsetFetchRequestGroup()
                            .setGroupId(GROUP)
                            .setTopics(null)))),
        ApiCase.ofGroup(
            ApiKeys.CONSUMER_GROUP_HEARTBEAT,
            1,
            new ConsumerGroupHeartbeatRequestData()
                .setGroupId(GROUP)
                .setMemberId("m")
                .setMemberEpoch(5)));
  }

  private static List<ApiCase> groupCases() {
    return List.of(
        ApiCase.ofGroup(
            ApiKeys.DESCRIBE_GROUPS, 5, new DescribeGroupsRequestData().setGroups(List.of(GROUP))),
        ApiCase.ofGroup(
            ApiKeys.CONSUMER_GROUP_DESCRIBE,
            1,
            new ConsumerGroupDescribeRequestData().setGroupIds(List.of(GROUP))),
        ApiCase.ofCluster(ApiKeys.LIST_GROUPS, 4),
        ApiCase.ofGroup(
            ApiKeys.DELETE_GROUPS, 2, new DeleteGroupsRequestData().setGroupsNames(List.of(GROUP))),
        ApiCase.ofGroup(ApiKeys.OFFSET_DELETE, 0, new OffsetDeleteRequestData().setGroupId(GROUP)));
  }

  private static List<ApiCase> adminCases() {
    var topics = new CreateTopicsRequestData.CreatableTopicCollection();
    topics.add(new CreateTopicsRequestData.CreatableTopic().setName(TOPIC).setNumPartitions(1));
    var partitions = new CreatePartitionsRequestData.CreatePartitionsTopicCollection();
    partitions.add(
        new CreatePartitionsRequestData.CreatePartitionsTopic()
            .setName(TOPIC)
            .setCount(1)
            .setAssignments(null));
    var configs = new AlterConfigsRequestData.AlterConfigsResourceCollection();
    configs.add(
        new AlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(TOPIC_RESOURCE)
            .setResourceName(TOPIC));
    var incremental = new IncrementalAlterConfigsRequestData.AlterConfigsResourceCollection();
    incremental.add(
        new IncrementalAlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(TOPIC_RESOURCE)
            .setResourceName(TOPIC));
    var recordsTopic = new DeleteRecordsRequestData.DeleteRecordsTopic().setName(TOPIC);
    recordsTopic.partitions().add(new DeleteRecordsRequestData.DeleteRecordsPartition());
    return List.of(
        ApiCase.ofTopic(ApiKeys.CREATE_TOPICS, 5, new CreateTopicsRequestData().setTopics(topics)),
        ApiCase.ofTopic(
            ApiKeys.CREATE_PARTITIONS, 3, new CreatePartitionsRequestData().setTopics(partitions)),
        ApiCase.ofTopic(
            ApiKeys.ALTER_CONFIGS, 2, new AlterConfigsRequestData().setResources(configs)),
        ApiCase.ofTopic(
            ApiKeys.INCREMENTAL_ALTER_CONFIGS,
            1,
            new IncrementalAlterConfigsRequestData().setResources(incremental)),
        ApiCase.ofTopic(
            ApiKeys.DELETE_RECORDS,
            2,
            new DeleteRecordsRequestData().setTopics(List.of(recordsTopic)).setTimeoutMs(1_000)),
        ApiCase.ofTopic(
            ApiKeys.DELETE_TOPICS,
            5,
            new DeleteTopicsRequestData()
                .setTopicNames(List.of("another-topic"))
                .setTimeoutMs(1_000)));
  }

  private static byte[] serialize(ApiKeys key, int version, ApiMessage body) {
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

  /**
   * Authenticates with the given permissions, sends the request and returns the response's error.
   */
  private static Errors error(ApiCase apiCase, String permissions) {
    return Audit.primaryError(send(apiCase, permissions));
  }

  private static AbstractResponse send(ApiCase apiCase, String permissions) {
    InMemoryTransportLayer transport =
        new InMemoryTransportLayer(
            serialize(
                ApiKeys.SASL_HANDSHAKE, 1, new SaslHandshakeRequestData().setMechanism("PLAIN")),
            serialize(
                ApiKeys.SASL_AUTHENTICATE,
                2,
                new SaslAuthenticateRequestData()
                    .setAuthBytes(("\0me\0" + permissions).getBytes(UTF_8))),
            serialize(apiCase.key(), apiCase.version(), apiCase.body()));
    new KafkaConnection(transport, cluster.listenerBroker(), server.context()).run();
    ByteBuffer responses = ByteBuffer.wrap(transport.writtenBytes());
    for (int i = 0; i < 2; i++) {
      responses.position(responses.getInt() + responses.position());
    }
    assertThat(responses.remaining())
        .as("response to %s with %s", apiCase.key(), permissions)
        .isPositive();
    responses.position(
        responses.position() + 8 + apiCase.key().responseHeaderVersion((short) apiCase.version()));
    return AbstractResponse.parseResponse(
        apiCase.key(), new ByteBufferAccessor(responses), (short) apiCase.version());
  }

  @Test
  void eachApiRequiresPermissionOfEquivalentHttpRoute() {
    List<String> mismatches = new ArrayList<>();
    for (String grant :
        List.of("describe:another", "describe:*", "consume:*", "produce:*", "operator")) {
      Permissions permissions = Permissions.parse(grant);
      for (ApiCase apiCase : allCases()) {
        Errors error = error(apiCase, grant);
        if (Audit.ACCESS_ERRORS.contains(error) == apiCase.isAllowed(permissions)) {
          mismatches.add(apiCase.key() + " with " + grant + ": " + error);
        }
      }
    }
    assertThat(mismatches).isEmpty();
  }

  /**
   * One grant covers the topic and another covers the group, but neither covers the combination.
   */
  @Test
  void separateGrantsAreNotCombined() {
    String twoGrants = "consume:orders@billing-* consume:other@shop-*";
    var partition = new OffsetCommitRequestData.OffsetCommitRequestPartition();
    var topic = new OffsetCommitRequestData.OffsetCommitRequestTopic().setName(TOPIC);
    topic.partitions().add(partition.setCommittedOffset(5));
    var commit = new OffsetCommitRequestData().setGroupId("shop-1").setTopics(List.of(topic));
    assertThat(error(ApiCase.ofGroup(ApiKeys.OFFSET_COMMIT, 8, commit), "operator"))
        .isEqualTo(Errors.NONE);
    partition.setCommittedOffset(1);
    var deleteTopic = new OffsetDeleteRequestData.OffsetDeleteRequestTopic().setName(TOPIC);
    deleteTopic.partitions().add(new OffsetDeleteRequestData.OffsetDeleteRequestPartition());
    var delete = new OffsetDeleteRequestData().setGroupId("shop-1");
    delete.topics().add(deleteTopic);

    List<Errors> errors =
        Stream.of(
                ApiCase.ofGroup(ApiKeys.OFFSET_COMMIT, 8, commit),
                ApiCase.ofGroup(ApiKeys.OFFSET_DELETE, 0, delete),
                ApiCase.ofGroup(
                    ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1, joinHeartbeat("shop-2", TOPIC)),
                ApiCase.ofGroup(ApiKeys.JOIN_GROUP, 9, classicJoin("shop-3", TOPIC)))
            .map(apiCase -> error(apiCase, twoGrants))
            .toList();

    assertThat(errors)
        .containsExactly(
            Errors.TOPIC_AUTHORIZATION_FAILED,
            Errors.TOPIC_AUTHORIZATION_FAILED,
            Errors.TOPIC_AUTHORIZATION_FAILED,
            Errors.GROUP_AUTHORIZATION_FAILED);
    assertThat(fetchOffset("shop-1", twoGrants).committedOffset()).isEqualTo(-1);
    assertThat(fetchOffset("shop-1", twoGrants).errorCode())
        .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
    assertThat(fetchOffset("shop-1", "operator").committedOffset()).isEqualTo(5);
  }

  @Test
  void patternMatchesOnlyTopicsThatMemberMayReadInItsGroup() {
    String twoGrants = "consume:orders@billing-* consume:other@shop-*";

    assertThat(assignedByPattern("billing-1", twoGrants)).hasSize(1);
    assertThat(assignedByPattern("shop-4", twoGrants)).isEmpty();
  }

  private static List<?> assignedByPattern(String group, String permissions) {
    var request = joinHeartbeat(group).setSubscribedTopicRegex("(^ord.*)");
    var response =
        (ConsumerGroupHeartbeatResponseData)
            send(ApiCase.ofGroup(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1, request), permissions).data();
    assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.NONE);
    return response.assignment().topicPartitions();
  }

  private static ConsumerGroupHeartbeatRequestData joinHeartbeat(String group, String... topics) {
    return new ConsumerGroupHeartbeatRequestData()
        .setGroupId(group)
        .setMemberId("m")
        .setRebalanceTimeoutMs(10_000)
        .setSubscribedTopicNames(List.of(topics))
        .setTopicPartitions(List.of());
  }

  private static JoinGroupRequestData classicJoin(String group, String topic) {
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

  /** Returns the group's committed offset for partition 0 of the topic. */
  private static OffsetFetchResponseData.OffsetFetchResponsePartition fetchOffset(
      String group, String permissions) {
    var topic = new OffsetFetchRequestData.OffsetFetchRequestTopic().setName(TOPIC);
    var fetch =
        new OffsetFetchRequestData()
            .setGroupId(group)
            .setTopics(List.of(topic.setPartitionIndexes(List.of(0))));
    var response =
        (OffsetFetchResponseData)
            send(ApiCase.ofGroup(ApiKeys.OFFSET_FETCH, 7, fetch), permissions).data();
    return response.topics().getFirst().partitions().getFirst();
  }

  @Test
  void casesCoverEveryApiThatRequiresPermission() {
    assertThat(allCases().stream().map(ApiCase::key))
        .containsExactlyInAnyOrderElementsOf(
            ApiTable.standard(AutoTopicCreation.disabled()).all().stream()
                .<ApiKeys>map(Api::key)
                .filter(key -> ApiPermission.of(key).action().isPresent())
                .toList());
  }
}
