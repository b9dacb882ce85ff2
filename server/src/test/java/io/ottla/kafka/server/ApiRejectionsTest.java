package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.server.SampleRequests.ApiCase;
import io.ottla.server.RejectionChecks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.assertj.core.api.AutoCloseableSoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests that every Kafka API reports rejections of its {@link SampleRequests}, and cleans up. */
@Isolated
class ApiRejectionsTest {
  /**
   * Each API is followed by variants of its sample that are rejected. Each has a principal, the
   * fields to change as in {@link MessageFields#with}, a bar, and the result as in {@link
   * MessageFields#errorsOf}. The result ends with {@code closed} if the server closes the
   * connection. {@code @name} is the id of a topic. A row continues on lines with more indentation,
   * and sees the effects of the rows above it.
   */
  private static final String TABLE =
      """
      API_VERSIONS
        admin clientSoftwareName=! | INVALID_REQUEST
      SASL_HANDSHAKE
        anonymous mechanism=none | UNSUPPORTED_SASL_MECHANISM
      SASL_AUTHENTICATE
        anonymous | ILLEGAL_SASL_STATE closed
        admin | ILLEGAL_SASL_STATE closed
      METADATA
        admin topics.name=mine,none,bad! | bad!=INVALID_TOPIC_EXCEPTION mine/0=NONE none=UNKNOWN_TOPIC_OR_PARTITION
        other topics.name=mine,none,other | mine=TOPIC_AUTHORIZATION_FAILED none=TOPIC_AUTHORIZATION_FAILED other/0=NONE
        nobody | mine=TOPIC_AUTHORIZATION_FAILED
      DESCRIBE_TOPIC_PARTITIONS
        admin topics.name=mine,none,bad! | bad!=INVALID_TOPIC_EXCEPTION mine/0=NONE none=UNKNOWN_TOPIC_OR_PARTITION
        other topics.name=mine,none,other | mine=TOPIC_AUTHORIZATION_FAILED none=TOPIC_AUTHORIZATION_FAILED other/0=NONE
      DESCRIBE_CLUSTER
        nobody | CLUSTER_AUTHORIZATION_FAILED
      DESCRIBE_QUORUM
        admin topics.topicName=none topics.partitions.partitionIndex=0 | UNKNOWN_TOPIC_OR_PARTITION
        nobody | CLUSTER_AUTHORIZATION_FAILED
      DESCRIBE_LOG_DIRS
        nobody | CLUSTER_AUTHORIZATION_FAILED
      LIST_CONFIG_RESOURCES
        admin resourceTypes=99 | UNSUPPORTED_VERSION
        nobody | CLUSTER_AUTHORIZATION_FAILED
      ELECT_LEADERS
        admin topicPartitions.topic=mine,none topicPartitions.partitions=0,9
          | mine/0=ELECTION_NOT_NEEDED mine/9=UNKNOWN_TOPIC_OR_PARTITION none/0=UNKNOWN_TOPIC_OR_PARTITION
          none/9=UNKNOWN_TOPIC_OR_PARTITION
        other | CLUSTER_AUTHORIZATION_FAILED
      FIND_COORDINATOR
        admin keyType=9 | idle=INVALID_REQUEST
        other coordinatorKeys=idle,other-idle | idle=GROUP_AUTHORIZATION_FAILED other-idle=NONE
        other keyType=1 coordinatorKeys=txn,other-txn | other-txn=NONE txn=TRANSACTIONAL_ID_AUTHORIZATION_FAILED
      PRODUCE
        admin topicData.name=mine,none,compacted
          | compacted/0=INVALID_RECORD mine/0=NONE none/0=UNKNOWN_TOPIC_OR_PARTITION
        admin topicData.partitionData.index=0,9 | mine/0=NONE mine/9=UNKNOWN_TOPIC_OR_PARTITION
        admin topicData.name=orders topicData.partitionData.index=1 | orders/1=OUT_OF_ORDER_SEQUENCE_NUMBER
        admin acks=2 | mine/0=INVALID_REQUIRED_ACKS
        other topicData.name=mine,other | mine/0=TOPIC_AUTHORIZATION_FAILED other/0=CLUSTER_AUTHORIZATION_FAILED
      FETCH
        admin topics.topic=mine,none | mine/0=NONE none/0=UNKNOWN_TOPIC_OR_PARTITION
        admin topics.partitions.partition=0,9 | mine/0=NONE mine/9=UNKNOWN_TOPIC_OR_PARTITION
        admin topics.partitions.fetchOffset=99 | mine/0=OFFSET_OUT_OF_RANGE
        admin topics.partitions.currentLeaderEpoch=99 | mine/0=UNKNOWN_LEADER_EPOCH
        admin sessionId=7 sessionEpoch=1 | FETCH_SESSION_ID_NOT_FOUND
        other topics.topic=mine,other | mine/0=TOPIC_AUTHORIZATION_FAILED other/0=NONE
      LIST_OFFSETS
        admin topics.name=mine,none | mine/0=NONE none/0=UNKNOWN_TOPIC_OR_PARTITION
        admin topics.partitions.partitionIndex=0,9 | mine/0=NONE mine/9=UNKNOWN_TOPIC_OR_PARTITION
        admin topics.partitions.currentLeaderEpoch=99 | mine/0=UNKNOWN_LEADER_EPOCH
        other topics.name=mine,other | mine/0=TOPIC_AUTHORIZATION_FAILED other/0=NONE
      OFFSET_FOR_LEADER_EPOCH
        admin topics.topic=mine,none | mine/0=NONE none/0=UNKNOWN_TOPIC_OR_PARTITION
        admin topics.partitions.partition=0,9 | mine/0=NONE mine/9=UNKNOWN_TOPIC_OR_PARTITION
        other topics.topic=mine,other | mine/0=TOPIC_AUTHORIZATION_FAILED other/0=NONE
      INIT_PRODUCER_ID
        admin transactionalId= | INVALID_REQUEST
        admin transactionalId=a/../b | INVALID_REQUEST
        admin transactionTimeoutMs=0 | INVALID_TRANSACTION_TIMEOUT
        admin producerId=999 producerEpoch=5 | PRODUCER_FENCED
        other | TRANSACTIONAL_ID_AUTHORIZATION_FAILED
      ADD_PARTITIONS_TO_TXN
        admin v3AndBelowTopics.name=mine,none | mine/0=OPERATION_NOT_ATTEMPTED none/0=UNKNOWN_TOPIC_OR_PARTITION
        admin v3AndBelowTopics.partitions=0,9 | mine/0=OPERATION_NOT_ATTEMPTED mine/9=UNKNOWN_TOPIC_OR_PARTITION
        admin v3AndBelowTransactionalId=none | mine/0=INVALID_PRODUCER_ID_MAPPING
        admin v3AndBelowProducerEpoch=5 | mine/0=PRODUCER_FENCED
        other | mine/0=TOPIC_AUTHORIZATION_FAILED
      ADD_OFFSETS_TO_TXN
        admin transactionalId=none | INVALID_PRODUCER_ID_MAPPING
        admin producerEpoch=5 | PRODUCER_FENCED
        other | TRANSACTIONAL_ID_AUTHORIZATION_FAILED
      TXN_OFFSET_COMMIT
        admin transactionalId=none | mine/0=INVALID_PRODUCER_ID_MAPPING
        admin producerEpoch=5 | mine/0=INVALID_PRODUCER_EPOCH
        admin groupId=pending topics.name=mine,none | mine/0=NONE none/0=UNKNOWN_TOPIC_OR_PARTITION
        admin groupId=active memberId=m generationIdOrMemberEpoch=5 | mine/0=UNKNOWN_MEMBER_ID
        admin groupId=jobs | mine/0=INCONSISTENT_GROUP_PROTOCOL
        other | mine/0=GROUP_AUTHORIZATION_FAILED
      END_TXN
        admin transactionalId=none | INVALID_PRODUCER_ID_MAPPING
        admin producerEpoch=5 | PRODUCER_FENCED
        admin producerId=999 | INVALID_PRODUCER_ID_MAPPING
        other | TRANSACTIONAL_ID_AUTHORIZATION_FAILED
      DESCRIBE_PRODUCERS
        admin topics.name=mine,none | mine/0=NONE none/0=UNKNOWN_TOPIC_OR_PARTITION
        admin topics.partitionIndexes=0,9 | mine/0=NONE mine/9=UNKNOWN_TOPIC_OR_PARTITION
        other topics.name=mine,other | mine/0=TOPIC_AUTHORIZATION_FAILED other/0=NONE
      DESCRIBE_TRANSACTIONS
        admin transactionalIds=txn,none | none=TRANSACTIONAL_ID_NOT_FOUND txn=NONE
        other | txn=TRANSACTIONAL_ID_AUTHORIZATION_FAILED
      LIST_TRANSACTIONS
        admin transactionalIdPattern=( | INVALID_REGULAR_EXPRESSION
        nobody | TRANSACTIONAL_ID_AUTHORIZATION_FAILED
      JOIN_GROUP
        admin | UNKNOWN_MEMBER_ID
        admin groupId= | INVALID_GROUP_ID
        admin sessionTimeoutMs=1 | INVALID_SESSION_TIMEOUT
        admin groupId=active memberId= | INCONSISTENT_GROUP_PROTOCOL
        admin groupId=jobs memberId= | INCONSISTENT_GROUP_PROTOCOL
        other | GROUP_AUTHORIZATION_FAILED
      SYNC_GROUP
        admin | UNKNOWN_MEMBER_ID
        admin groupId=none | UNKNOWN_MEMBER_ID
        other | GROUP_AUTHORIZATION_FAILED
      HEARTBEAT
        admin | UNKNOWN_MEMBER_ID
        admin groupId=none | UNKNOWN_MEMBER_ID
        other | GROUP_AUTHORIZATION_FAILED
      LEAVE_GROUP
        admin | m=UNKNOWN_MEMBER_ID
        admin groupId=none | m=UNKNOWN_MEMBER_ID
        other | GROUP_AUTHORIZATION_FAILED
      CONSUMER_GROUP_HEARTBEAT
        admin memberEpoch=5 | UNKNOWN_MEMBER_ID
        admin groupId=none memberEpoch=5 | UNKNOWN_MEMBER_ID
        admin groupId=jobs memberEpoch=5 | INCONSISTENT_GROUP_PROTOCOL
        admin memberEpoch=0 serverAssignor=none | UNSUPPORTED_ASSIGNOR
        admin memberEpoch=0 subscribedTopicRegex=( | INVALID_REGULAR_EXPRESSION
        other groupId=other-new memberEpoch=0 subscribedTopicNames=mine | TOPIC_AUTHORIZATION_FAILED
        admin groupId= | INVALID_GROUP_ID
        other | GROUP_AUTHORIZATION_FAILED
      OFFSET_COMMIT
        admin topics.name=mine,none | mine/0=NONE none/0=UNKNOWN_TOPIC_OR_PARTITION
        admin topics.partitions.partitionIndex=0,9 | mine/0=NONE mine/9=UNKNOWN_TOPIC_OR_PARTITION
        admin groupId=active | mine/0=UNKNOWN_MEMBER_ID
        admin groupId=jobs | mine/0=INCONSISTENT_GROUP_PROTOCOL
        admin groupId= | mine/0=INVALID_GROUP_ID
        admin memberId=m generationIdOrMemberEpoch=5 | mine/0=UNKNOWN_MEMBER_ID
        other | mine/0=GROUP_AUTHORIZATION_FAILED
        other groupId=other-idle topics.name=mine,other | mine/0=TOPIC_AUTHORIZATION_FAILED other/0=NONE
      OFFSET_FETCH
        other groups.groupId=idle,other-idle | idle=GROUP_AUTHORIZATION_FAILED other-idle/other/0=NONE
        other groups.groupId=other-idle groups.topics.name=mine,other groups.topics.partitionIndexes=0
          | other-idle/mine/0=TOPIC_AUTHORIZATION_FAILED other-idle/other/0=NONE
      OFFSET_DELETE
        admin groupId=none | GROUP_ID_NOT_FOUND
        admin groupId=active topics.name=mine topics.partitions.partitionIndex=0 | mine/0=GROUP_SUBSCRIBED_TO_TOPIC
        admin topics.name=orders,none topics.partitions.partitionIndex=0
          | none/0=UNKNOWN_TOPIC_OR_PARTITION orders/0=NONE
        admin groupId=jobs | GROUP_ID_NOT_FOUND
        other | GROUP_AUTHORIZATION_FAILED
      DESCRIBE_GROUPS
        other groups=idle,other-idle | idle=GROUP_AUTHORIZATION_FAILED other-idle=NONE
      CONSUMER_GROUP_DESCRIBE
        admin groupIds=active,jobs,modern,none
          | active=GROUP_ID_NOT_FOUND jobs=GROUP_ID_NOT_FOUND modern=NONE none=GROUP_ID_NOT_FOUND
        other groupIds=idle,other-idle | idle=GROUP_AUTHORIZATION_FAILED other-idle=GROUP_ID_NOT_FOUND
      LIST_GROUPS
        nobody | GROUP_AUTHORIZATION_FAILED
      SHARE_GROUP_HEARTBEAT
        admin | INCONSISTENT_GROUP_PROTOCOL
        admin groupId= | INVALID_GROUP_ID
        admin groupId=new subscribedTopicNames=compacted | POLICY_VIOLATION
        other groupId=jobs | GROUP_AUTHORIZATION_FAILED
        other groupId=other-jobs | TOPIC_AUTHORIZATION_FAILED
      SHARE_GROUP_DESCRIBE
        admin groupIds=jobs,idle,none | idle=GROUP_ID_NOT_FOUND jobs=NONE none=GROUP_ID_NOT_FOUND
        other groupIds=jobs,other-jobs | jobs=GROUP_AUTHORIZATION_FAILED other-jobs=NONE
      SHARE_FETCH
        admin groupId=jobs memberId=m shareSessionEpoch=5 | SHARE_SESSION_NOT_FOUND
        admin groupId=none memberId=m maxRecords=1 topics.topicId=@mine topics.partitions.partitionIndex=0
          | SHARE_SESSION_NOT_FOUND
        admin groupId=jobs memberId=n maxRecords=1 topics.topicId=@mine,@none topics.partitions.partitionIndex=0,9
          | */0=NONE */0=UNKNOWN_TOPIC_ID */9=NOT_LEADER_OR_FOLLOWER */9=UNKNOWN_TOPIC_ID
        other groupId=jobs memberId=m | GROUP_AUTHORIZATION_FAILED
        other groupId=other-jobs memberId=m maxRecords=1 topics.topicId=@mine,@other topics.partitions.partitionIndex=0
          | */0=NOT_LEADER_OR_FOLLOWER
      SHARE_ACKNOWLEDGE
        admin groupId=jobs memberId=admin shareSessionEpoch=1 topics.topicId=@mine,@none
          topics.partitions.acknowledgementBatches.acknowledgeTypes=1
          | */0=INVALID_RECORD_STATE */0=UNKNOWN_TOPIC_ID
        admin groupId=jobs memberId=none shareSessionEpoch=1 | SHARE_SESSION_NOT_FOUND
        other groupId=jobs memberId=m | GROUP_AUTHORIZATION_FAILED
      DESCRIBE_SHARE_GROUP_OFFSETS
        admin groups.groupId=jobs,idle,none | idle=GROUP_ID_NOT_FOUND jobs=NONE none=GROUP_ID_NOT_FOUND
        other groups.groupId=jobs,other-jobs | jobs=GROUP_AUTHORIZATION_FAILED other-jobs=NONE
      ALTER_SHARE_GROUP_OFFSETS
        admin topics.topicName=mine topics.partitions.partitionIndex=0 | INCONSISTENT_GROUP_PROTOCOL
        admin groupId=idle-jobs topics.topicName=other,none topics.partitions.partitionIndex=0,9
          | none/0=UNKNOWN_TOPIC_OR_PARTITION none/9=UNKNOWN_TOPIC_OR_PARTITION other/0=NONE
          other/9=UNKNOWN_TOPIC_OR_PARTITION
        other groupId=jobs | GROUP_AUTHORIZATION_FAILED
      DELETE_SHARE_GROUP_OFFSETS
        admin groupId=none | GROUP_ID_NOT_FOUND
        admin | GROUP_ID_NOT_FOUND
        other groupId=other-jobs topics.topicName=mine | GROUP_AUTHORIZATION_FAILED
        other groupId=jobs | GROUP_AUTHORIZATION_FAILED
      DELETE_GROUPS
        other groupsNames=idle,jobs,other-jobs
          | idle=GROUP_AUTHORIZATION_FAILED jobs=GROUP_AUTHORIZATION_FAILED other-jobs=GROUP_AUTHORIZATION_FAILED
        admin groupsNames=active,idle,none | active=NON_EMPTY_GROUP idle=NONE none=GROUP_ID_NOT_FOUND
      CREATE_TOPICS
        admin topics.name=mine,new,bad! topics.replicationFactor=-1
          | bad!=INVALID_TOPIC_EXCEPTION mine=TOPIC_ALREADY_EXISTS new=NONE
        admin topics.name=none topics.replicationFactor=9 | none=INVALID_REPLICATION_FACTOR
        admin topics.name=none topics.replicationFactor=-1 topics.numPartitions=0 | none=INVALID_PARTITIONS
        admin topics.name=none topics.replicationFactor=-1 topics.configs.name=retention.ms topics.configs.value=x
          | none=INVALID_CONFIG
        admin topics.replicationFactor=-1 validateOnly=true | mine=TOPIC_ALREADY_EXISTS
        other | mine=TOPIC_AUTHORIZATION_FAILED
      CREATE_PARTITIONS
        admin topics.name=new,none,orders topics.count=2 timeoutMs=120000
          | new=NONE none=UNKNOWN_TOPIC_OR_PARTITION orders=INVALID_PARTITIONS
        admin topics.count=1000000 | mine=INVALID_PARTITIONS
        admin topics.name=none,orders validateOnly=true | none=UNKNOWN_TOPIC_OR_PARTITION orders=INVALID_PARTITIONS
        other | mine=TOPIC_AUTHORIZATION_FAILED
      DESCRIBE_CONFIGS
        admin resources.resourceName=mine,none,bad!
          | bad!=UNKNOWN_TOPIC_OR_PARTITION mine=NONE none=UNKNOWN_TOPIC_OR_PARTITION
        other resources.resourceName=mine,other | mine=TOPIC_AUTHORIZATION_FAILED other=NONE
      ALTER_CONFIGS
        admin resources.resourceName=new,none | new=NONE none=UNKNOWN_TOPIC_OR_PARTITION
        admin resources.configs.name=retention.ms resources.configs.value=x | mine=INVALID_CONFIG
        admin resources.configs.name=none resources.configs.value=1 | mine=INVALID_CONFIG
        other | mine=TOPIC_AUTHORIZATION_FAILED
      INCREMENTAL_ALTER_CONFIGS
        admin resources.resourceName=new,none | new=NONE none=UNKNOWN_TOPIC_OR_PARTITION
        admin resources.configs.name=retention.ms resources.configs.value=x | mine=INVALID_CONFIG
        admin resources.resourceType=32 resources.resourceName=jobs resources.configs.name=share.delivery.count.limit
          resources.configs.value=0
          | jobs=INVALID_CONFIG
        admin resources.resourceType=32 resources.resourceName=active,jobs
          resources.configs.name=share.delivery.count.limit resources.configs.value=2
          | active=INCONSISTENT_GROUP_PROTOCOL jobs=NONE
        other | mine=TOPIC_AUTHORIZATION_FAILED
      DELETE_RECORDS
        admin topics.name=mine,none | mine/0=NONE none/0=UNKNOWN_TOPIC_OR_PARTITION
        admin topics.partitions.partitionIndex=0,9 | mine/0=NONE mine/9=UNKNOWN_TOPIC_OR_PARTITION
        admin topics.partitions.offset=99 | mine/0=OFFSET_OUT_OF_RANGE
        other | mine/0=TOPIC_AUTHORIZATION_FAILED
      DELETE_TOPICS
        admin topicNames=new,none,bad! | bad!=INVALID_TOPIC_EXCEPTION new=NONE none=UNKNOWN_TOPIC_OR_PARTITION
        other | mine=TOPIC_AUTHORIZATION_FAILED
      ALTER_PARTITION_REASSIGNMENTS
        admin topics.name=mine,none | mine/0=NONE none/0=UNKNOWN_TOPIC_OR_PARTITION
        admin topics.partitions.replicas=9 | mine/0=INVALID_REPLICA_ASSIGNMENT
        other | TOPIC_AUTHORIZATION_FAILED mine/0=TOPIC_AUTHORIZATION_FAILED
      LIST_PARTITION_REASSIGNMENTS
        anonymous | closed
      DESCRIBE_CLIENT_QUOTAS
        anonymous | closed
      ALTER_CLIENT_QUOTAS
        admin entries.entity.entityType=user | *=POLICY_VIOLATION
      DESCRIBE_USER_SCRAM_CREDENTIALS
        admin users.name=none | none=RESOURCE_NOT_FOUND
      ALTER_USER_SCRAM_CREDENTIALS
        admin deletions.name=none | none=UNSUPPORTED_SASL_MECHANISM
      DESCRIBE_ACLS
        admin | SECURITY_DISABLED
      CREATE_ACLS
        admin creations.resourceName=mine | *=SECURITY_DISABLED
      DELETE_ACLS
        admin filters.resourceNameFilter=mine | *=SECURITY_DISABLED
      """;

  /** {@code anonymous} is missing, because it does not log in. */
  private static final Map<String, String> PERMISSIONS =
      Map.of(
          "admin", "admin", "other", "produce:other@other-* consume:other@other-*", "nobody", "");

  /** More than the memory that a request may use without reserving it. */
  private static final int PADDING_BYTES = 20_000;

  private record Rejection(ApiKeys key, String caller, List<String> changes, String result) {}

  private static List<Rejection> rejections() {
    List<Rejection> rejections = new ArrayList<>();
    for (String section : TABLE.split("\n(?! )", -1)) {
      List<String> rows = List.of(section.replaceAll("\n    ", " ").split("\n  ", -1));
      for (String row : rows.subList(1, rows.size())) {
        String[] sides = row.split(" \\| ", 2);
        List<String> words = List.of(sides[0].split(" ", -1));
        ApiKeys key = ApiKeys.valueOf(rows.getFirst());
        rejections.add(
            new Rejection(key, words.getFirst(), words.subList(1, words.size()), sides[1]));
      }
    }
    return rejections;
  }

  @Test
  void everyApiHasARejection() {
    assertThat(rejections())
        .noneMatch(row -> row.result().matches("(\\S*NONE ?)*|.*UNKNOWN_SERVER_ERROR.*"));
    assertThat(rejections().stream().map(Rejection::key).distinct())
        .containsExactlyInAnyOrderElementsOf(
            TestKafkaServers.allApis().stream().<ApiKeys>map(Api::key).toList());
  }

  @Test
  void rejectionHasItsErrorAndLeavesNoStackTraceOrReservation(@TempDir Path directory)
      throws Exception {
    try (var server = new SecuredServerFixture(directory, PERMISSIONS);
        var softly = new AutoCloseableSoftAssertions()) {
      SampleRequests samples = createResources(server);
      int port = server.listenForKafka();
      try (var checks = new RejectionChecks(server)) {
        for (Rejection rejection : rejections()) {
          byte[] request = requestOf(rejection, samples, server);

          String result = send(port, rejection, request);

          softly.assertThat(result).as("%s", rejection).isEqualTo(rejection.result());
          checks.assertNothingRemains(rejection.toString());
        }
      }
    }
  }

  private static SampleRequests createResources(SecuredServerFixture server) throws Exception {
    for (String request :
        List.of(
            "POST /topic {'name':'mine','partitions':1}",
            "POST /topic {'name':'other','partitions':1}",
            "POST /topic"
                + " {'name':'compacted','partitions':1,'configs':{'cleanup.policy':'compact'}}",
            "POST /events {'topic':'mine','events':[{'value':1},{'value':2}]}",
            "POST /offset {'group':'modern','topic':'mine','to':'earliest'}",
            "POST /offset {'group':'idle','topic':'mine','to':'earliest'}",
            "POST /offset {'group':'other-idle','topic':'other','to':'earliest'}",
            "POST /consumer {'topics':['mine'],'group':'active','session_timeout_ms':3600000}",
            "POST /queue {'name':'jobs','topics':['mine'],'lease_ms':3600000}",
            "POST /queue/jobs/take {'max_events':1,'wait_ms':50000}",
            "POST /queue {'name':'idle-jobs','topics':['other']}",
            "POST /queue {'name':'other-jobs','topics':['other']}")) {
      server.ok("admin", request);
    }
    var init = new SampleRequests("mine", "idle", "m", "txn", -1).initTransactions();
    var samples =
        new SampleRequests("mine", "idle", "m", "txn", server.initProducerId("admin", init));
    var join =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId("modern")
            .setMemberId("m")
            .setRebalanceTimeoutMs(60_000)
            .setSubscribedTopicNames(List.of("mine"))
            .setTopicPartitions(List.of());
    assertThat(server.kafkaError("admin", 1, join)).isEqualTo(Errors.NONE);
    assertThat(server.kafkaError("admin", 1, join.setMemberEpoch(-1))).isEqualTo(Errors.NONE);
    assertThat(server.kafkaError("admin", 9, samples.produce(false, 0))).isEqualTo(Errors.NONE);
    return samples;
  }

  private static byte[] requestOf(
      Rejection rejection, SampleRequests samples, SecuredServerFixture server)
      throws ReflectiveOperationException {
    ApiCase sample =
        KafkaAttacks.cases(samples).stream()
            .filter(each -> each.key() == rejection.key())
            .findAny()
            .orElseThrow();
    ApiMessage body = sample.body();
    for (String change : rejection.changes()) {
      String[] sides = change.split("=", 2);
      List<String> values =
          Stream.of(sides[1].split(",", -1))
              .map(value -> value.startsWith("@") ? topicId(server, value.substring(1)) : value)
              .toList();
      body = (ApiMessage) MessageFields.with(body, sides[0], values).getFirst();
    }
    // The server ignores bytes after the last field.
    byte[] frame = KafkaSocket.frame(sample.version(), body);
    ByteBuffer padded = ByteBuffer.allocate(frame.length + PADDING_BYTES).put(frame);
    return padded.putInt(0, padded.capacity() - Integer.BYTES).array();
  }

  /** Returns the id of a topic, or an unknown id if it does not exist. */
  private static String topicId(SecuredServerFixture server, String name) {
    var topic = new MetadataRequestData.MetadataRequestTopic().setName(name);
    var request = new MetadataRequestData().setTopics(List.of(topic));
    Uuid id =
        ((MetadataResponseData) server.kafka("admin", 12, request).data())
            .topics()
            .find(name)
            .topicId();
    return (id.equals(Uuid.ZERO_UUID) ? new Uuid(7, 7) : id).toString();
  }

  /** Sends a request on a new connection, and then checks whether that is still usable. */
  private static String send(int port, Rejection rejection, byte[] request)
      throws IOException, IllegalAccessException {
    try (var socket = new KafkaSocket(port)) {
      if (PERMISSIONS.containsKey(rejection.caller())) {
        socket.logIn(rejection.caller());
      }
      if (rejection.key() == ApiKeys.SHARE_ACKNOWLEDGE) {
        // A share session ends with its connection.
        socket.call(
            2, new ShareFetchRequestData().setGroupId("jobs").setMemberId(rejection.caller()));
      }
      Optional<AbstractResponse> response = socket.tryCall(request);
      if (response.isEmpty()) {
        return "closed";
      }
      boolean isOpen = socket.tryCall(0, new ApiVersionsRequestData()).isPresent();
      return MessageFields.errorsOf(response.get().data()) + (isOpen ? "" : " closed");
    }
  }
}
