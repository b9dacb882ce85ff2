package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.server.SampleRequests.ApiCase;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Authenticator;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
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
  private static final String TOPIC = KafkaClusterFixture.TOPIC;
  private static final SampleRequests SAMPLES = new SampleRequests("sample", "g1", "m", "t", 1);

  /**
   * The samples that create a queue, or change a group or a topic. No grant in this test names a
   * queue, so they need a role.
   */
  private static final List<ApiKeys> CHANGES_DEFINITIONS =
      List.of(
          ApiKeys.SHARE_GROUP_HEARTBEAT,
          ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
          ApiKeys.DELETE_GROUPS,
          ApiKeys.INCREMENTAL_ALTER_CONFIGS);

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

  @BeforeAll
  static void start() throws IOException {
    cluster = new KafkaClusterFixture(directory);
    server =
        KafkaServer.start(
            new KafkaServer.Config(
                "127.0.0.1",
                KafkaServerFixture.HTTP_URL,
                AuthenticatorChain.of(List.of(new TrustingAuthenticator()), Optional.empty()),
                Optional.empty(),
                100,
                new MemoryPool(64 << 20),
                KafkaServer.Timeouts.DEFAULT,
                new AuditLog()),
            cluster.services(),
            /* autoCreateTopics= */ false);
  }

  @AfterAll
  static void stop() throws IOException {
    server.close();
    cluster.close();
  }

  /**
   * Authenticates with the given permissions, sends the request and returns the response's error.
   */
  private static Errors error(ApiCase apiCase, String permissions) {
    return KafkaAudit.primaryError(send(apiCase, permissions));
  }

  private static AbstractResponse send(ApiCase apiCase, String permissions) {
    return InMemoryRequests.send(server, cluster, permissions, apiCase.version(), apiCase.body());
  }

  private static boolean isAllowed(ApiCase apiCase, Permissions permissions) {
    ApiKeys key = apiCase.key();
    if (key == ApiKeys.SHARE_GROUP_DESCRIBE || key == ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS) {
      // The sample's queue does not exist, which only those who may see all queues are told.
      return permissions.allowsEverywhere(Action.DESCRIBE);
    }
    boolean needsTransactionalId =
        key == ApiKeys.TXN_OFFSET_COMMIT
            || (key == ApiKeys.DESCRIBE_TRANSACTIONS
                && !permissions.allowsEverywhere(Action.DESCRIBE));
    Action action =
        CHANGES_DEFINITIONS.contains(key)
            ? Action.OPERATE
            : ApiPermission.of(key).action().orElseThrow();
    return (!needsTransactionalId || permissions.allowsTransactionalId("c1", "t", Optional::empty))
        && apiCase
            .group()
            .map(group ->
                permissions.allowsInGroup(action, "c1", apiCase.topic(), group, Optional::empty))
            .orElseGet(() -> permissions.allows(action, Optional.of("c1"), apiCase.topic()));
  }

  @Test
  void eachApiRequiresPermissionOfEquivalentHttpRoute() {
    List<String> mismatches = new ArrayList<>();
    for (String grant :
        List.of("describe:another", "describe:*@*", "consume:*@*", "produce:*@*", "operator")) {
      Permissions permissions = Permissions.parse(grant);
      for (ApiCase apiCase : SAMPLES.allCases()) {
        Errors error = error(apiCase, grant);
        if (KafkaAudit.ACCESS_ERRORS.contains(error) == isAllowed(apiCase, permissions)) {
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
    assertThat(error(SAMPLES.ofGroup(ApiKeys.OFFSET_COMMIT, 8, commit), "operator"))
        .isEqualTo(Errors.NONE);
    partition.setCommittedOffset(1);
    var deleteTopic = new OffsetDeleteRequestData.OffsetDeleteRequestTopic().setName(TOPIC);
    deleteTopic.partitions().add(new OffsetDeleteRequestData.OffsetDeleteRequestPartition());
    var delete = new OffsetDeleteRequestData().setGroupId("shop-1");
    delete.topics().add(deleteTopic);

    List<Errors> errors =
        Stream.of(
                SAMPLES.ofGroup(ApiKeys.OFFSET_COMMIT, 8, commit),
                SAMPLES.ofGroup(ApiKeys.OFFSET_DELETE, 0, delete),
                SAMPLES.ofGroup(
                    ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1, joinHeartbeat("shop-2", TOPIC)),
                SAMPLES.ofGroup(ApiKeys.JOIN_GROUP, 9, classicJoin("shop-3", TOPIC)))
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
            send(SAMPLES.ofGroup(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1, request), permissions).data();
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
            send(SAMPLES.ofGroup(ApiKeys.OFFSET_FETCH, 7, fetch), permissions).data();
    return response.topics().getFirst().partitions().getFirst();
  }

  @Test
  void casesCoverEveryApiThatRequiresPermission() {
    assertThat(SAMPLES.allCases().stream().map(ApiCase::key))
        .containsExactlyInAnyOrderElementsOf(
            TestKafkaServers.allApis().stream()
                .<ApiKeys>map(Api::key)
                .filter(key -> ApiPermission.of(key).action().isPresent())
                .toList());
  }
}
