package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests what the owner of a producer, consumer or queue may do, and a peer with the same topics may
 * not, on both protocols.
 */
class OwnershipTest {
  private static final String GRANTS = " consume:orders@team-* consume:extra@team-*";

  @TempDir private static Path directory;
  private static SecuredServerFixture server;

  @BeforeAll
  static void start() throws Exception {
    server =
        new SecuredServerFixture(
            directory,
            Map.of(
                "root",
                "admin",
                "ada",
                "produce:*@ada-*" + GRANTS,
                "bob",
                "produce:*@bob-*" + GRANTS,
                "reader",
                "consume:*@*",
                "app",
                "webhook:*@customer-* consume:extra",
                "monitor",
                "describe:*@*",
                "clerk",
                "consume:orders",
                "plain",
                "produce:* consume:* describe:* webhook:*"));
    server.ok("root", "POST /topic {'name':'extra','partitions':1}");
    server.ok("root", "POST /topic {'name':'private','partitions':1}");
  }

  @AfterAll
  static void stop() throws IOException {
    server.close();
  }

  @Test
  void peerCannotUseUpSequencesOfRegisteredProducer() throws Exception {
    long id = server.ok("ada", "POST /producer {'name':'outbox'}").get("producer_id").asLong();
    String transaction =
        "POST /transaction {'events':[{'topic':'%s','value':1}],'producer_id':%d,'sequence':1}";

    assertForbidden("bob", transaction.formatted("extra", id));

    server.ok("ada", transaction.formatted("orders", id));
    assertThat(server.ok("ada", "GET /producer").at("/producers/0/owner").asString())
        .isEqualTo("token:ada");
    assertThat(server.ok("bob", "GET /producer").get("producers")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"{'topics':['orders']}", "{'topics':['orders'],'group':'team-readers'}"})
  void onlyOwnerAndOperatorsUseConsumer(String settings) throws Exception {
    JsonNode consumer = server.ok("ada", "POST /consumer " + settings);
    String path = "/consumer/" + consumer.get("consumer_id");

    for (String peer : List.of("bob", "reader")) {
      assertForbidden(peer, "POST " + path + "/seek {'to':'latest'}");
      assertForbidden(peer, "DELETE " + path);
    }

    server.ok("ada", "POST " + path + "/seek {'to':'latest'}");
    server.ok("ada", "GET /group/" + consumer.get("group").asString());
    assertThat(server.ok("ada", "GET " + path).get("owner").asString()).isEqualTo("token:ada");
    server.ok("root", "DELETE " + path);
  }

  @Test
  void peerCannotWriteWithIdOfIdempotentProducer() {
    long id =
        server.initProducerId("ada", new InitProducerIdRequestData().setTransactionalId(null));
    SampleRequests producer = producer("", id);
    assertThat(server.kafkaError("ada", 12, producer.produce(false, 0))).isEqualTo(Errors.NONE);

    assertThat(server.kafkaError("bob", 12, producer.produce(false, 1)))
        .isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED);

    assertThat(server.kafkaError("ada", 12, producer.produce(false, 1))).isEqualTo(Errors.NONE);
  }

  @Test
  void peerCannotWriteIntoOpenTransaction() {
    long id = server.initProducerId("ada", producer("ada-1", -1).initTransactions());
    var _ = server.initProducerId("bob", producer("bob-1", -1).initTransactions());
    assertThat(server.kafkaError("ada", 12, producer("ada-1", id).produce(true, 0)))
        .isEqualTo(Errors.NONE);

    assertThat(server.kafkaError("bob", 12, producer("bob-1", id).produce(true, 1)))
        .isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
    assertThat(server.kafkaError("bob", 12, producer("", id).produce(false, 1)))
        .isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED);

    assertThat(server.kafkaError("ada", 12, producer("ada-1", id).produce(true, 1)))
        .isEqualTo(Errors.NONE);
  }

  @Test
  void creatingQueueRequiresGrantThatNamesIt() throws Exception {
    String create = "POST /queue {'name':'team-http','topics':['orders']}";
    var join = queue("team-kafka", "orders").joinShareGroup();

    assertForbidden("reader", create);
    assertForbidden("reader", 1, join);
    assertForbidden("ada", "POST /queue {'name':'team-http','topics':['orders','private']}");

    assertThat(server.ok("ada", create).get("owner").asString()).isEqualTo("token:ada");
    assertThat(server.kafkaError("ada", 1, join)).isEqualTo(Errors.NONE);
    assertThat(server.ok("ada", "GET /queue/team-kafka").get("owner").asString())
        .isEqualTo("token:ada");
    assertThat(server.kafkaError("reader", 1, join)).isEqualTo(Errors.NONE);
  }

  @Test
  void creatingQueueDoesNotRevealForeignNames() throws Exception {
    String create = "POST /queue {'name':'payroll','topics':['orders']}";
    assertForbidden("clerk", create);

    server.ok("root", "POST /queue {'name':'payroll','topics':['private']}");

    assertForbidden("clerk", create);
    assertThat(server.http("reader", create).statusCode()).isEqualTo(409); // may consume the queue
  }

  @Test
  void heartbeatIsAuditedOnlyIfItCreatesOrChangesQueue() throws Exception {
    for (String topic : List.of("orders", "orders", "extra")) {
      assertThat(server.kafkaError("ada", 1, queue("team-audit", topic).joinShareGroup()))
          .isEqualTo(Errors.NONE);
    }

    assertThat(server.ok("root", "GET /audit").findParents("caller"))
        .map(JsonNode::toString)
        .filteredOn(entry -> entry.contains("team-audit"))
        .allMatch(
            entry -> entry.contains("\"protocol\":\"kafka\",\"method\":\"ShareGroupHeartbeat\""))
        .satisfiesExactly(
            entry -> assertThat(entry).contains("queue.alter", "[orders, extra]"),
            entry -> assertThat(entry).contains("ada", "queue.create", "[orders]"));
  }

  @Test
  void onlyOwnerChangesQueueOverKafka() throws Exception {
    SampleRequests extra = queue("team-shared", "extra");
    assertThat(server.kafkaError("ada", 1, queue("team-shared", "orders").joinShareGroup()))
        .isEqualTo(Errors.NONE);

    assertOnlyOwnerMay(1, extra.joinShareGroup());
    assertThat(server.ok("ada", "GET /queue/team-shared").get("topics")).hasSize(2);
    assertOnlyOwnerMay(1, extra.alterShareGroup().setValidateOnly(true));
    assertOnlyOwnerMay(1, extra.alterShareGroup());

    var leave = extra.joinShareGroup().setMemberEpoch(-1);
    assertThat(server.kafkaError("bob", 1, leave)).isEqualTo(Errors.NONE);
    assertThat(server.kafkaError("ada", 0, extra.deleteShareOffsets()))
        .isEqualTo(Errors.NON_EMPTY_GROUP);
    assertThat(server.kafkaError("ada", 1, leave)).isEqualTo(Errors.NONE);

    assertOnlyOwnerMay(0, new AlterShareGroupOffsetsRequestData().setGroupId("team-shared"));
    assertOnlyOwnerMay(0, extra.deleteShareOffsets());
    assertOnlyOwnerMay(2, new DeleteGroupsRequestData().setGroupsNames(List.of("team-shared")));
  }

  @Test
  void blockedKeyIsShownOnlyToThoseWhoMayConsumeIt() throws Exception {
    server.ok("root", "POST /topic {'name':'keyed','partitions':1}");
    server.ok("root", "POST /queue {'name':'keyed','topics':['keyed'],'order':'key'}");
    server.ok("root", "POST /events?topic=keyed [{'key':'k','value':1},{'key':'k','value':2}]");
    await().until(() -> server.ok("reader", "GET /queue/keyed").at("/blocked_keys/0").has("key"));

    assertThat(server.ok("monitor", "GET /queue/keyed").at("/blocked_keys/0").propertyNames())
        .contains("offset")
        .doesNotContain("key", "key_base64");
  }

  @Test
  void grantWithoutPatternReachesOnlyOwnGroups() throws Exception {
    String reset = "POST /offset {'group':'%s','topic':'orders','to':'earliest'}";
    server.ok("ada", reset.formatted("team-billing"));
    server.ok("clerk", "GET /events?topic=orders&group=clerks&wait_ms=0");

    server.ok("clerk", "POST /consumer {'topics':['orders'],'group':'clerks'}");
    server.ok("clerk", "GET /group/clerks");
    assertThat(server.ok("clerk", "GET /group").findValuesAsString("group"))
        .containsExactly("clerks");
    assertNeedsGrant("clerk", reset.formatted("team-billing"), "consume:orders@team-billing");
    assertNeedsGrant(
        "clerk", "GET /events?topic=orders&group=team-billing", "consume:orders@team-billing");
    assertNeedsGrant("clerk", "GET /group/team-billing", "describe:orders@team-billing");
    assertForbidden("plain", "GET /offset?group=clerks");
    server.ok("reader", "GET /offset?group=clerks");
    assertNeedsGrant("plain", "GET /metrics", "describe:*@*");
    assertThat(server.http("monitor", "GET /metrics").body()).contains("team-billing");
  }

  @Test
  void grantWithoutPatternCannotTakeANameThatAnotherGrantReserves() throws Exception {
    String reset = "POST /offset {'group':'team-new','topic':'orders','to':'latest'}";
    String webhook = "POST /webhook {'name':'%s','topics':['extra'],'url':'https://8.8.8.8/'}";

    assertNeedsGrant("clerk", reset, "consume:orders@team-new");
    assertNeedsGrant("clerk", "GET /events?topic=orders&group=team-new", "consume:orders@team-new");
    assertForbidden("plain", "POST /consumer {'topics':['orders'],'group':'customer-new'}");
    assertForbidden("plain", webhook.formatted("customer-new"));
    assertForbidden("plain", webhook.formatted("team-new"));
    assertThat(server.kafkaError("plain", 4, producer("bob-new", -1).initTransactions()))
        .isEqualTo(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);

    server.ok("reader", reset);
    server.ok("plain", "POST /consumer {'topics':['orders'],'group':'bob-new'}");
  }

  @Test
  void consumerThatNeverCommitsFetchesOffsetsUnderAReservedNameUntilItIsUsed() throws Exception {
    var topic = new OffsetFetchRequestTopic().setName("orders").setPartitionIndexes(List.of(0));
    var fetch = new OffsetFetchRequestData().setGroupId("team-manual").setTopics(List.of(topic));

    var response = (OffsetFetchResponseData) server.kafka("clerk", 7, fetch).data();

    assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.NONE);
    var partition = response.topics().getFirst().partitions().getFirst();
    assertThat(Errors.forCode(partition.errorCode())).isEqualTo(Errors.NONE);
    assertThat(partition.committedOffset()).isEqualTo(-1);

    server.ok("ada", "POST /offset {'group':'team-manual','topic':'orders','to':'latest'}");
    assertForbidden("clerk", 7, fetch);
  }

  @Test
  void groupInItsFirstRebalanceIsHiddenFromAGrantWithoutPattern() throws InterruptedException {
    var subscription = ConsumerProtocol.serializeSubscription(new Subscription(List.of("private")));
    var join =
        new JoinGroupRequestData()
            .setGroupId("forming")
            .setProtocolType("consumer")
            .setSessionTimeoutMs(60_000)
            .setRebalanceTimeoutMs(60_000);
    join.protocols()
        .add(
            new JoinGroupRequestProtocol()
                .setName("range")
                .setMetadata(Utils.toArray(subscription)));
    var describe = new DescribeGroupsRequestData().setGroups(List.of("forming"));
    var list = new ListGroupsRequestData();

    Thread joining = Thread.startVirtualThread(() -> server.kafka("reader", 3, join));

    do {
      assertThat(server.kafka("clerk", 4, list).toString()).doesNotContain("forming");
      assertThat(server.kafkaError("clerk", 6, describe))
          .isIn(Errors.GROUP_ID_NOT_FOUND, Errors.GROUP_AUTHORIZATION_FAILED);
    } while (!joining.join(Duration.ofMillis(10)));
    assertThat(server.kafka("monitor", 4, list).toString()).contains("forming");
  }

  @Test
  void nameOfOwnQueueIsNotReserved() throws Exception {
    server.ok("root", "POST /queue {'name':'team-given','topics':['orders']}");
    server.ok("root", "PATCH /queue/team-given {'owner':'token:clerk'}");
    var describe =
        new ShareGroupDescribeRequestData()
            .setGroupIds(List.of("team-given"))
            .setIncludeAuthorizedOperations(true);

    var response = (ShareGroupDescribeResponseData) server.kafka("clerk", 1, describe).data();

    int read = 1 << AclOperation.READ.code();
    assertThat(response.groups().getFirst().authorizedOperations() & read).isEqualTo(read);
    server.ok("root", "DELETE /queue/team-given?force=true");
  }

  @Test
  void grantWithoutPatternReachesOnlyOwnQueues() throws Exception {
    server.ok("ada", "POST /queue {'name':'team-invoices','topics':['orders']}");
    String take = "POST /queue/team-invoices/take {'wait_ms':0}";

    assertNeedsGrant("clerk", take, "consume:orders@team-invoices");
    assertNeedsGrant("plain", take, "consume:*@team-invoices");
    assertForbidden("plain", "GET /queue/team-invoices");
    assertForbidden("plain", 1, queue("team-invoices", "orders").joinShareGroup());
    for (String listing : List.of("GET /queue", "GET /topic/orders", "GET /problems")) {
      assertThat(server.ok("plain", listing).toString()).doesNotContain("team-invoices");
    }

    server.ok("root", "PATCH /queue/team-invoices {'owner':'token:clerk'}");
    server.ok("clerk", take);
  }

  @Test
  void grantWithoutPatternReachesOnlyOwnWebhooks() throws Exception {
    String create =
        "POST /webhook {'name':'%s','topics':['extra'],'url':'https://8.8.8.8/','filter':'1 == 2'}";
    server.ok("app", create.formatted("customer-foreign"));
    server.ok("plain", create.formatted("own"));

    assertThat(server.ok("plain", "GET /webhook").findValuesAsString("name"))
        .containsExactly("own");
    assertNeedsGrant("plain", "DELETE /webhook/customer-foreign", "webhook:TOPIC@customer-foreign");
    server.ok("plain", "DELETE /webhook/own?force=true");
    server.ok("app", "DELETE /webhook/customer-foreign?force=true");
  }

  @Test
  void grantWithoutPatternReachesOnlyOwnTransactionalIds() {
    long id = server.initProducerId("ada", producer("ada-2", -1).initTransactions());
    long ownId = server.initProducerId("plain", producer("own", -1).initTransactions());
    assertThat(server.kafkaError("ada", 12, producer("ada-2", id).produce(true, 0)))
        .isEqualTo(Errors.NONE);

    assertThat(server.kafkaError("plain", 4, producer("ada-2", -1).initTransactions()))
        .isEqualTo(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    assertThat(server.kafkaError("plain", 12, producer("ada-2", id).produce(true, 1)))
        .isEqualTo(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);

    assertThat(server.kafkaError("ada", 12, producer("ada-2", id).produce(true, 1)))
        .isEqualTo(Errors.NONE);
    for (int sequence = 0; sequence < 2; sequence++) {
      assertThat(server.kafkaError("plain", 12, producer("own", ownId).produce(true, sequence)))
          .isEqualTo(Errors.NONE);
    }
  }

  @Test
  void operatorWhoFencesAProducerDoesNotTakeItsTransactionalId() {
    server.initProducerId("plain", producer("fenced", -1).initTransactions());

    server.initProducerId("root", producer("fenced", -1).initTransactions());

    assertThat(server.kafkaError("plain", 4, producer("fenced", -1).initTransactions()))
        .isEqualTo(Errors.NONE);
  }

  @Test
  void problemsSayThatTheGroupsOfOtherOwnersWereNotChecked() throws Exception {
    assertThat(server.ok("plain", "GET /problems").toString()).contains("describe:*@*");
    assertThat(server.ok("monitor", "GET /problems").toString()).doesNotContain("describe:*@*");
  }

  @Test
  void failureTextsAreShownOnlyToThoseWhoMayConsume() throws Exception {
    server.ok("root", "POST /topic {'name':'cards','partitions':1}");
    server.ok("root", "POST /queue {'name':'cards','topics':['cards']}");
    server.ok("root", "POST /events {'topic':'cards','value':1}");
    String lease =
        server.ok("reader", "POST /queue/cards/take {'wait_ms':30000}").get("lease").asString();
    server.ok(
        "reader",
        "POST /queue/cards/ack {'reject':'%s','reason':'declined for Lovelace'}".formatted(lease));

    for (String request : List.of("GET /queue/cards", "GET /queue", "GET /problems")) {
      assertThat(server.ok("reader", request).toString()).contains("Lovelace");
      assertThat(server.ok("monitor", request).toString())
          .contains("cards")
          .doesNotContain("Lovelace");
    }
  }

  @Test
  void onlyOwnerChangesQueueOverHttp() throws Exception {
    server.ok("ada", "POST /queue {'name':'team-jobs','topics':['orders']}");
    server.ok("ada", "POST /events {'topic':'orders','value':1,'id':'a'}");
    assertForbidden("ada", "PATCH /queue/team-jobs {'topics':['private']}");

    for (String request :
        List.of(
            "PATCH /queue/team-jobs {'paused':true}",
            "POST /queue/team-jobs/reschedule?id=a&delay_ms=0",
            "POST /queue/team-jobs/cancel?id=a",
            "PATCH /queue/team-jobs {'topics':['extra'],'force':true}",
            "POST /queue/team-jobs/redrive?all=true",
            "POST /queue/team-jobs/discard?all=true",
            "DELETE /queue/team-jobs?force=true")) {
      assertForbidden("bob", request);
      assertForbidden("reader", request);
      server.ok("ada", request);
    }

    assertThat(server.ok("root", "GET /audit?outcome=changed").toString())
        .contains("/queue/team-jobs/redrive");
  }

  @Test
  void changingTopicsKeepsProgressInRemainingTopics() throws Exception {
    server.ok("ada", "POST /queue {'name':'team-topics','topics':['orders'],'from':'latest'}");
    server.ok("ada", "POST /events {'topic':'orders','value':1}");

    server.ok("ada", "PATCH /queue/team-topics {'topics':['extra','orders']}");
    server.ok("ada", "POST /events {'topic':'extra','value':2}");
    assertThat(server.http("root", "PATCH /queue/team-topics {'topics':['missing']}").statusCode())
        .isEqualTo(404);
    assertThat(server.http("ada", "PATCH /queue/team-topics {'topics':[]}").statusCode())
        .isEqualTo(400);
    assertThat(server.ok("ada", "GET /queue/team-topics").get("ready").asInt()).isEqualTo(2);
    server.ok("ada", "PATCH /queue/team-topics {'topics':['extra'],'force':true}");

    assertThat(server.ok("ada", "GET /queue/team-topics").get("ready").asInt()).isEqualTo(1);
    assertThat(server.ok("ada", "POST /queue/team-topics/take").at("/events/0/value").asInt())
        .isEqualTo(2);
  }

  @Test
  void onlyOperatorsTransferQueuesAndChangeWebhooks() throws Exception {
    server.ok("ada", "POST /queue {'name':'team-moved','topics':['orders']}");
    server.ok(
        "root", "POST /webhook {'name':'team-hook','topics':['extra'],'url':'http://127.0.0.1:1'}");

    assertForbidden("ada", "PATCH /queue/team-moved {'owner':'token:bob'}");
    assertThat(server.http("root", "PATCH /queue/team-moved {'owner':'bob'}").statusCode())
        .isEqualTo(400);
    server.ok("root", "PATCH /queue/team-moved {'owner':'token:bob'}");
    server.ok("root", "PATCH /queue/team-hook {'owner':'token:bob'}");

    assertForbidden("ada", "DELETE /queue/team-moved");
    server.ok("bob", "DELETE /queue/team-moved?force=true");
    assertForbidden("bob", "DELETE /queue/team-hook");
  }

  @Test
  void webhookAttemptsAreVisibleOnlyWithTheirTopic() throws Exception {
    // Another test leaves a transaction open in "private", which would hold back the event.
    server.ok("root", "POST /topic {'name':'audit','partitions':1}");
    server.ok(
        "root",
        "POST /webhook"
            + " {'name':'team-mixed','topics':['extra','audit'],'url':'http://127.0.0.1:1'}");
    server.ok("root", "POST /events {'topic':'audit','value':1,'id':'foreign'}");
    String describe = "GET /webhook/team-mixed/attempts";

    Awaitility.await().until(() -> !server.ok("reader", describe).get("attempts").isEmpty());

    assertThat(server.ok("bob", describe).get("attempts")).isEmpty();
    assertThat(server.ok("reader", describe).toString()).doesNotContain("foreign", "refused");
    assertForbidden("reader", describe + "?id=foreign");
  }

  @Test
  void webhookGrantCoversItsPrefixAndOnlyTopicsThatItsHolderCanRead() throws Exception {
    String create =
        "POST /webhook {'name':'%s','topics':%s,'url':'https://8.8.8.8/','filter':'1 == 2'}";

    JsonNode created = server.ok("app", create.formatted("customer-1", "['extra']"));

    assertThat(created.get("secret").asString()).startsWith("whsec_");
    assertThat(created.get("restricted").asBoolean()).isTrue();
    assertForbidden("app", create.formatted("other", "['extra']"));
    assertForbidden("app", create.formatted("customer-2", "['private']"));
    assertForbidden("app", create.formatted("customer-2", "['extra','private']"));
    assertForbidden("app", "POST /queue {'name':'customer-2','topics':['extra']}");
    for (String path : List.of("/webhook/customer-1", "/queue/customer-1")) {
      assertForbidden("app", "PATCH " + path + " {'topics':['private']}");
      server.ok("app", "PATCH " + path + " {'paused':true}");
    }
    server.ok("app", "DELETE /webhook/customer-1");
    assertThat(server.http("app", "DELETE /webhook/customer-1").statusCode()).isEqualTo(404);
  }

  @Test
  void webhookGrantReachesNeitherLoopbackNorForeignTopics() throws Exception {
    String create = "POST /webhook {'name':'%s','topics':['%s'],'url':'http://127.0.0.1:2'%s}";
    server.ok("root", create.formatted("customer-local", "extra", ",'restricted':false"));
    server.ok("root", create.formatted("customer-private", "private", ",'restricted':false"));

    for (String request :
        List.of(
            create.formatted("customer-3", "extra", ""),
            "PATCH /webhook/customer-local {'url':'http://localhost:2'}",
            "PATCH /webhook/customer-local {'headers':{'a':'b'}}")) {
      assertThat(server.http("app", request).body()).contains("restricted_webhook_hosts");
    }
    server.ok("app", "PATCH /webhook/customer-local {'paused':true}");
    assertForbidden("app", "PATCH /webhook/customer-local {'restricted':false}");
    assertForbidden("app", "PATCH /queue/customer-local {'owner':'token:app'}");
    assertForbidden("app", "PATCH /webhook/customer-private {'url':'https://8.8.8.8/'}");
    assertForbidden("app", "POST /webhook/customer-private/resend {'since':0}");
    assertThat(server.ok("app", "GET /webhook?search=127.0.0.1").findValuesAsString("name"))
        .contains("customer-local")
        .doesNotContain("customer-private");
  }

  @Test
  void takeIdsOfDifferentOwnersDoNotCollide() throws Exception {
    server.ok(
        "root",
        "POST /queue {'name':'team-takes','topics':['extra'],'from':'latest','lease_ms':3600000}");
    server.ok("ada", "POST /events {'topic':'extra','value':1}");
    String take = "POST /queue/team-takes/take {'id':'1','wait_ms':0}";

    assertThat(server.ok("ada", take).get("events")).hasSize(1);
    assertThat(server.ok("bob", take).get("events")).isEmpty();
    assertThat(server.ok("ada", take).get("events")).hasSize(1);
  }

  @Test
  void replacingStaticMemberRequiresPermissionForItsTopics() {
    var join =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId("team-static")
            .setMemberId("first")
            .setInstanceId("instance")
            .setRebalanceTimeoutMs(60_000)
            .setSubscribedTopicNames(List.of("private"))
            .setTopicPartitions(List.of());
    assertThat(server.kafkaError("reader", 1, join)).isEqualTo(Errors.NONE);
    var identity = new LeaveGroupRequestData.MemberIdentity().setGroupInstanceId("instance");

    assertForbidden(
        "bob",
        5,
        new LeaveGroupRequestData().setGroupId("team-static").setMembers(List.of(identity)));
    assertForbidden(
        "bob", 1, join.setMemberId("second").setSubscribedTopicNames(List.of("orders")));
  }

  private static SampleRequests producer(String transactionalId, long producerId) {
    return new SampleRequests("private", "", "", transactionalId, producerId);
  }

  private static SampleRequests queue(String name, String topic) {
    return new SampleRequests(topic, name, "m", "", -1);
  }

  private static void assertOnlyOwnerMay(int version, ApiMessage request) {
    assertForbidden("bob", version, request);
    assertForbidden("reader", version, request);
    assertThat(server.kafkaError("ada", version, request)).as("%s", request).isEqualTo(Errors.NONE);
  }

  private static void assertForbidden(String caller, int version, ApiMessage request) {
    assertThat(server.kafkaError(caller, version, request))
        .as("%s: %s", caller, request)
        .isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED);
  }

  private static void assertNeedsGrant(String caller, String request, String grant)
      throws Exception {
    assertForbidden(caller, request);
    assertThat(server.http(caller, request).body()).contains(grant);
  }

  private static void assertForbidden(String caller, String request) throws Exception {
    assertThat(server.http(caller, request).statusCode())
        .as("%s: %s", caller, request)
        .isEqualTo(403);
  }
}
