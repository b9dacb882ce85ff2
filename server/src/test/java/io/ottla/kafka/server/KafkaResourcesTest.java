package io.ottla.kafka.server;

import static io.ottla.kafka.server.KafkaClusterFixture.TOPIC;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.wire.ClientRecords;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticatorChain;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that no request exceeds the request pool, and no owner takes all of a resource. The pools
 * are small, so that modest requests reach their limits.
 */
class KafkaResourcesTest {
  private static final Map<String, String> PERMISSIONS = permissionsByName();

  @TempDir private static Path directory;
  private static KafkaClusterFixture cluster;

  private final List<AutoCloseable> resources = new ArrayList<>();
  private MemoryPool memory;
  private KafkaServer server;
  private int port;

  private static Map<String, String> permissionsByName() {
    Map<String, String> permissions =
        new HashMap<>(
            Map.of(
                "operator",
                "operator",
                "hog",
                "produce:* consume:*",
                "other",
                "produce:* consume:*"));
    for (int i = 0; i < 8; i++) {
      permissions.put("hog" + i, "produce:* consume:*");
      permissions.put("nobody" + i, "");
    }
    return permissions;
  }

  @BeforeAll
  static void start() throws IOException {
    cluster = new KafkaClusterFixture(directory);
  }

  @AfterAll
  static void stop() throws IOException {
    cluster.close();
  }

  @AfterEach
  void closeResources() throws Exception {
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
    if (memory != null) {
      Awaitility.await().until(() -> memory.reservedBytes() == 0);
    }
  }

  private void listen(int poolBytes, int maxConnections) throws IOException {
    memory = new MemoryPool(poolBytes);
    var authenticator = new SecuredServerFixture.NameAuthenticator(PERMISSIONS);
    server =
        KafkaServer.start(
            new KafkaServer.Config(
                "127.0.0.1",
                KafkaServerFixture.HTTP_URL,
                AuthenticatorChain.of(List.of(authenticator), Optional.empty()),
                Optional.empty(),
                maxConnections,
                memory,
                KafkaServer.Timeouts.DEFAULT,
                new AuditLog()),
            cluster.services(),
            /* autoCreateTopics= */ false);
    resources.add(server);
    port = server.listen(cluster.listenerBroker(), 0).port();
  }

  private KafkaSocket connect() throws IOException {
    var socket = new KafkaSocket(port);
    resources.add(socket);
    return socket;
  }

  private void assertSucceeds(int version, ApiMessage request) throws IOException {
    assertThat(connect().logIn("operator").call(version, request).errorCounts())
        .containsOnlyKeys(Errors.NONE);
  }

  private boolean isAnswered(int version, ApiMessage request) throws IOException {
    return connect().logIn("operator").exchange(KafkaSocket.frame(version, request)).isPresent();
  }

  /** Returns a commit of partition 0 with 4,000 bytes of metadata. */
  static OffsetCommitRequestData largeCommit(String group, String topic) {
    var partition = new OffsetCommitRequestPartition().setCommittedMetadata("m".repeat(4_000));
    var offsets = new OffsetCommitRequestTopic().setName(topic).setPartitions(List.of(partition));
    return new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(offsets));
  }

  private static OffsetFetchRequestData fetchRepeatedly(int times) {
    var topic =
        new OffsetFetchRequestTopic()
            .setName(TOPIC)
            .setPartitionIndexes(Collections.nCopies(times, 0));
    return new OffsetFetchRequestData().setGroupId("g").setTopics(List.of(topic));
  }

  @Test
  void offsetFetchReportsARepeatedPartitionOnce() throws IOException {
    listen(8 << 20, 100);
    assertSucceeds(8, largeCommit("g", TOPIC));

    var response = connect().logIn("operator").call(5, fetchRepeatedly(1_000)).data();

    assertThat(((OffsetFetchResponseData) response).topics().getFirst().partitions().size())
        .isEqualTo(1);
  }

  @Test
  void onlyThePoolLimitsTheElementsOfARequest() throws IOException {
    listen(128 << 20, 100);
    assertThat(isAnswered(5, fetchRepeatedly(100_001))).isTrue();
    assertThat(isAnswered(5, fetchRepeatedly(300_000))).isFalse();
  }

  @Test
  void largeRequestsThatWriteGetTheErrorsOfTheirHandlers() throws IOException {
    listen(64 << 20, 100);
    KafkaSocket socket = connect().logIn("hog");
    var join =
        new JoinGroupRequestData()
            .setGroupId("large")
            .setProtocolType("connect")
            .setSessionTimeoutMs(10_000);
    join.protocols()
        .add(new JoinGroupRequestProtocol().setName("p").setMetadata(new byte[5 << 20]));
    var heartbeat =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId("large")
            .setMemberId("m")
            .setRebalanceTimeoutMs(10_000)
            .setTopicPartitions(List.of())
            .setSubscribedTopicNames(
                IntStream.range(0, 20_000).mapToObj(i -> i + "t".repeat(240)).toList());

    assertThat(socket.call(3, join).errorCounts()).containsOnlyKeys(Errors.GROUP_MAX_SIZE_REACHED);
    assertThat(socket.call(1, heartbeat).errorCounts())
        .containsOnlyKeys(Errors.GROUP_MAX_SIZE_REACHED);
  }

  @Test
  void saslMessageWithinKafkasLimitGetsAnError() throws IOException {
    listen(8 << 20, 100);
    KafkaSocket socket = connect();
    socket.call(1, new SaslHandshakeRequestData().setMechanism("OAUTHBEARER"));
    var request = new SaslAuthenticateRequestData().setAuthBytes(new byte[500_000]);

    var response = (SaslAuthenticateResponseData) socket.call(2, request).data();

    assertThat(response.errorMessage()).isEqualTo("The SASL message exceeds 65536 bytes.");
    assertThat(connect().tryCall(2, request.setAuthBytes(new byte[512 << 10]))).isEmpty();
  }

  /** With Kafka's own collection, this takes hours. */
  @Test
  void requestWithEqualKeysIsAnswered() throws IOException {
    listen(1 << 30, 100);
    var request = new OffsetForLeaderEpochRequestData();
    for (int i = 0; i < 50_000; i++) {
      request
          .topics()
          .add(new OffsetForLeaderEpochRequestData.OffsetForLeaderTopic().setTopic(TOPIC));
    }

    var response = connect().logIn("hog").call(4, request).data();

    assertThat(((OffsetForLeaderEpochResponseData) response).topics().size()).isEqualTo(50_000);
  }

  @Test
  void largeRequestWithoutPermissionGetsNoErrorForEachElement() throws IOException {
    listen(8 << 20, 100);
    KafkaSocket socket = connect().logIn("hog");
    var request = new DeleteTopicsRequestData();

    assertThat(
            socket.call(5, request.setTopicNames(Collections.nCopies(2_000, TOPIC))).errorCounts())
        .containsOnlyKeys(Errors.TOPIC_AUTHORIZATION_FAILED);
    assertThat(socket.tryCall(5, request.setTopicNames(Collections.nCopies(2_001, TOPIC))))
        .isEmpty();
  }

  @Test
  void alterConfigsWithARepeatedResourceIsAnswered() throws IOException {
    listen(8 << 20, 100);
    var request = new AlterConfigsRequestData().setValidateOnly(true);
    for (int i = 0; i < 2; i++) {
      request
          .resources()
          .add(
              new AlterConfigsRequestData.AlterConfigsResource()
                  .setResourceType((byte) 2)
                  .setResourceName(TOPIC));
    }

    assertThat(KafkaAudit.primaryError(connect().logIn("operator").call(2, request)))
        .isEqualTo(Errors.NONE);
  }

  @Test
  void alterShareGroupOffsetsResetsARepeatedPartitionOnce() throws IOException {
    listen(8 << 20, 100);
    var partitions = Collections.nCopies(3, new AlterShareGroupOffsetsRequestPartition());
    var request = new AlterShareGroupOffsetsRequestData().setGroupId("reset");
    request
        .topics()
        .add(
            new AlterShareGroupOffsetsRequestTopic().setTopicName(TOPIC).setPartitions(partitions));

    var response = connect().logIn("operator").call(0, request);

    assertThat(response.errorCounts())
        .containsEntry(Errors.INVALID_REQUEST, 2)
        .containsOnlyKeys(Errors.NONE, Errors.INVALID_REQUEST);
  }

  @Test
  void memberMayHaveAHundredProtocols() throws IOException {
    listen(8 << 20, 100);
    KafkaSocket socket = connect().logIn("hog");
    var join =
        new JoinGroupRequestData()
            .setGroupId("p")
            .setProtocolType("connect")
            .setSessionTimeoutMs(10_000);
    for (int i = 0; i < 100; i++) {
      join.protocols().add(new JoinGroupRequestProtocol().setName("p" + i));
    }

    assertThat(socket.call(9, join).errorCounts()).containsOnlyKeys(Errors.MEMBER_ID_REQUIRED);
    join.protocols().add(new JoinGroupRequestProtocol().setName("p100"));
    assertThat(socket.call(9, join).errorCounts())
        .containsOnlyKeys(Errors.INCONSISTENT_GROUP_PROTOCOL);
  }

  @Test
  void responseLargerThanThePoolIsNotSerialized() throws IOException {
    listen(1 << 20, 100);
    assertSucceeds(8, largeCommit("g", TOPIC));
    var group = new OffsetFetchRequestGroup().setGroupId("g").setTopics(null);

    assertThat(isAnswered(8, new OffsetFetchRequestData().setGroups(List.of(group)))).isTrue();
    assertThat(
            isAnswered(8, new OffsetFetchRequestData().setGroups(Collections.nCopies(300, group))))
        .isFalse();
  }

  @Test
  void subscriptionsAndAssignmentsAreChargedForTheirDecodedSize() throws IOException {
    listen(1 << 20, 100);
    var topics = new ConsumerProtocolSubscription().setTopics(Collections.nCopies(50_000, ""));
    var join = new JoinGroupRequestData().setGroupId("j").setProtocolType("consumer");
    join.protocols().add(new JoinGroupRequestProtocol().setMetadata(versioned(topics)));
    var partitions = new ConsumerProtocolAssignment();
    partitions
        .assignedPartitions()
        .add(
            new ConsumerProtocolAssignment.TopicPartition()
                .setPartitions(Collections.nCopies(25_000, 0)));
    var assignment = new SyncGroupRequestAssignment().setAssignment(versioned(partitions));
    var sync = new SyncGroupRequestData().setGroupId("j").setAssignments(List.of(assignment));

    assertThat(List.of(isAnswered(9, join), isAnswered(5, sync))).containsOnly(false);
  }

  private static byte[] versioned(ApiMessage message) {
    return MessageUtil.toVersionPrefixedBytes((short) 0, message);
  }

  @Test
  void responsesThatGrowWithTheServersDataAreChargedWhileTheyAreBuilt() throws IOException {
    listen(32 << 10, 100);
    var create = new CreateTopicsRequestData().setTimeoutMs(60_000);
    create.topics().add(newTopic("wide", 200));
    assertSucceeds(5, create);
    for (int i = 0; i < 30; i++) {
      assertSucceeds(1, new SampleRequests("wide", "q", "m" + i, "", 0).joinShareGroup());
    }
    var validate = new CreateTopicsRequestData().setValidateOnly(true);
    for (int i = 0; i < 12; i++) {
      validate.topics().add(newTopic("t" + i, 1));
    }

    List<ApiMessage> answered = new ArrayList<>();
    for (ApiMessage request :
        List.of(
            new MetadataRequestData().setTopics(null),
            new DescribeTopicPartitionsRequestData().setResponsePartitionLimit(1),
            new DescribeLogDirsRequestData().setTopics(null),
            new ElectLeadersRequestData().setTopicPartitions(null),
            validate)) {
      if (isAnswered(versionOf(request), request)) {
        answered.add(request);
      }
    }

    assertThat(answered).isEmpty();
    var describe = new ShareGroupDescribeRequestData().setGroupIds(List.of("q"));
    assertThat(connect().logIn("operator").call(1, describe).errorCounts())
        .containsOnlyKeys(Errors.GROUP_MAX_SIZE_REACHED);
  }

  private static int versionOf(ApiMessage request) {
    return request instanceof MetadataRequestData ? 9 : request.lowestSupportedVersion();
  }

  private static CreatableTopic newTopic(String name, int partitions) {
    return new CreatableTopic()
        .setName(name)
        .setNumPartitions(partitions)
        .setReplicationFactor((short) -1);
  }

  @Test
  void partitionsOfAShareSessionStayReservedBetweenRequests() throws IOException {
    listen(8 << 20, 100);
    KafkaSocket socket = connect().logIn("operator");
    var joined = socket.call(1, new SampleRequests(TOPIC, "s", "m", "", 0).joinShareGroup()).data();
    Uuid topicId =
        ((ShareGroupHeartbeatResponseData) joined)
            .assignment()
            .topicPartitions()
            .getFirst()
            .topicId();
    var topic = new ShareFetchRequestData.FetchTopic().setTopicId(topicId);
    for (int i = 0; i < 2_000; i++) {
      topic.partitions().add(new ShareFetchRequestData.FetchPartition().setPartitionIndex(i));
    }
    var fetch = new ShareFetchRequestData().setGroupId("s").setMemberId("m");
    fetch.topics().add(topic);

    socket.call(2, fetch);
    socket.call(3, new ApiVersionsRequestData());

    assertThat(memory.reservedBytes()).isGreaterThan(2_000 * 100);
  }

  @Test
  void longScramMessageIsNotRetained() throws IOException {
    listen(1 << 20, 100);
    KafkaSocket socket = connect();
    socket.call(1, new SaslHandshakeRequestData().setMechanism("SCRAM-SHA-256"));
    byte[] first = ("n,,n=hog,r=" + "r".repeat(2_000)).getBytes(UTF_8);

    var response = socket.call(2, new SaslAuthenticateRequestData().setAuthBytes(first));

    assertThat(response.errorCounts()).containsOnlyKeys(Errors.SASL_AUTHENTICATION_FAILED);
  }

  @Test
  void stalledSendersOfOneOwnerLeaveMemoryToAnother() throws IOException {
    listen(8 << 20, 100);
    byte[] frame = KafkaSocket.frame(ApiKeys.PRODUCE, 9, ByteBuffer.allocate(250_000));
    for (int i = 0; i < 50; i++) {
      connect().logIn("hog").sendInBackground(frame, frame.length - 1, 1);
    }
    Awaitility.await().until(() -> memory.reservedBytes() > 4 << 20);

    var response = connect().logIn("other").call(9, publish(TOPIC, 900_000));

    assertThat(response.errorCounts()).containsOnlyKeys(Errors.NONE);
  }

  /** Returns a request with one record for partition 0. */
  static ProduceRequestData publish(String topic, int valueBytes) {
    ProduceRequestData request = new SampleRequests(topic, "", "", "", 0).produce(false, 0);
    ClientRecords.put(
        MemoryRecords.withRecords(
                Compression.NONE,
                new SimpleRecord(System.currentTimeMillis(), new byte[valueBytes]))
            .buffer(),
        request.topicData().iterator().next().partitionData().getFirst());
    return request;
  }

  @Test
  void oneOwnerCannotTakeAllConnections() throws IOException {
    listen(1 << 20, 30);
    int served = 0;
    for (int i = 0; i < 30; i++) {
      served += connect().logIn("hog").tryCall(3, new ApiVersionsRequestData()).isPresent() ? 1 : 0;
    }

    assertThat(served).isEqualTo(20);
    assertThat(connect().logIn("other").tryCall(3, new ApiVersionsRequestData())).isPresent();
  }

  @Test
  void idleConnectionsOfManyOwnersGiveWayToAnother() throws IOException {
    listen(1 << 20, 32);
    for (int owner = 0; owner < 8; owner++) {
      while (connect().logIn("hog" + owner).tryCall(3, new ApiVersionsRequestData()).isPresent()) {
        assertThat(resources).hasSizeLessThan(320);
      }
    }

    assertThat(connect().logIn("other").tryCall(3, new ApiVersionsRequestData())).isPresent();
  }

  @Test
  @Tag("merge")
  void principalsWithoutPermissionsShareThePartOfTheUnauthenticated() throws IOException {
    listen(1 << 20, 12);
    List<KafkaSocket> idle = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      idle.add(connect().logIn("nobody" + i));
    }

    assertThat(connect().logIn("other").tryCall(3, new ApiVersionsRequestData())).isPresent();

    assertThat(idle.getFirst().tryCall(3, new ApiVersionsRequestData())).isEmpty();
  }

  @Test
  @Tag("merge")
  void floodFromOneAddressDoesNotBlockTheAcceptorForAnother() throws IOException {
    listen(1 << 20, 64);
    while (server.context.connectionQuotas().slots().count() < 16) {
      assertThat(tryRegister("192.0.2.1")).isTrue();
    }
    var _ = server.context.connectionQuotas().checkConnections();

    assertThat(tryRegister("192.0.2.1")).as("is refused instead of waiting").isFalse();
    assertThat(tryRegister("192.0.2.2")).as("waits, and evicts the oldest").isTrue();
  }

  /** Registers a connection that never sends anything, as the acceptor would. */
  private boolean tryRegister(String address) {
    var transport = new InMemoryTransportLayer(InetAddress.ofLiteral(address));
    var connection = new KafkaConnection(transport, cluster.listenerBroker(), server.context);
    return server.context.connectionQuotas().tryRegister(connection);
  }

  @Test
  @Tag("merge")
  void clientsThatDoNotAuthenticateAreEvictedForOneThatDoes() throws IOException {
    listen(1 << 20, 8);
    for (int i = 0; i < 8; i++) {
      var _ = connect().tryCall(3, new ApiVersionsRequestData());
    }

    assertThat(connect().logIn("other").tryCall(3, new ApiVersionsRequestData())).isPresent();
  }
}
