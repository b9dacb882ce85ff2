package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.http.routing.Route;
import io.ottla.http.server.EmptyDeployment;
import io.ottla.kafka.request.Api;
import io.ottla.security.audit.OperationType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData.DeleteShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests the audit entries of every operation that changes administrative state or reveals a secret.
 * Each HTTP route and Kafka API either has a case here, or is listed as not audited.
 *
 * <p>An entry is written as its outcome, operation, cluster/resource, fields and error. In an
 * expected one, an asterisk stands for any text. Every secret in a request contains "s3cr3t".
 */
class AuditedOperationsTest {
  private static final Map<String, String> PERMISSIONS =
      Map.of("root", "admin", "reader", "read:other", "weak", "produce:other consume:other@other");

  /** HTTP requests in order, each followed by its indented entries. */
  private static final String HTTP_CASES =
      """
      POST /token?name=quiet&role=admin&lifetime_ms=60000
        changed token.create /quiet role=admin grants=[] lifetime_ms=60000 id=*
      POST /token {'name':'quiet','grants':['produce:a']}
        failed token.create /quiet grants=[produce:a] id=* token_exists
      POST /token {'name':'quiet','s3cr3t':'s3cr3t'}
        failed request / invalid_request
      DELETE /token/quiet?force=true
        changed token.revoke /quiet id=*
      DELETE /token/ottla_12345678_s3cr3t78901234567890123456789012
        failed token.revoke /ottla_12345678_(hidden) token_not_found
      POST /topic?name=jobs&partitions=1
        changed topic.create c1/jobs partitions=1 retention_hours=168
      POST /events {'topic':'jobs','key':'s3cr3t','value':'s3cr3t'}
      POST /group/none/skip {'topic':'jobs','partition':0,'offset':0}
        failed offset.reset c1/none skipped=jobs-0=0 group_not_found
      POST /topic/jobs/erasures {'keys':['s3cr3t-absent']}
        changed topic.erase c1/jobs keys=1 cancelled_jobs=0 id=*
      POST /queue?name=q&order=key {'topics':['jobs']}
        changed queue.create c1/q topics=[jobs] from=earliest owner=token:root * order=key *
      PATCH /queue/q?paused=true&owner=token:thief
        changed queue.alter c1/q owner=token:thief paused=true
      PATCH /queue/q?paused=true
      POST /queue/q/clear-key {'key':'s3cr3t'}
        changed queue.clear_key c1/q dead=*
      POST /queue/q/resend {'since':1,'until':2,'filter':'key == key','force':true}
        changed queue.resend c1/q since=1 until=2 filter=true force=true count=0
      DELETE /queue/q
        failed queue.delete c1/q data_loss_not_allowed
      DELETE /queue/q?force=true
        changed queue.delete c1/q
      POST /queue {'name':'q','topics':['jobs']}
        changed queue.create c1/q *
      POST /queue/q/reschedule?topic=jobs&partition=0&offset=0&delay_ms=60000
        changed job.reschedule c1/q jobs=[jobs-0@0] due_at=*
      POST /queue/q/cancel?topic=jobs&partition=0&offset=0
        changed job.cancel c1/q jobs=[jobs-0@0]
      POST /queue/q/redrive {'events':[{'topic':'jobs','partition':0,'offset':0}]}
        changed dead_letter.redrive c1/q jobs=[jobs-0@0] count=0
      POST /queue/q/discard?all=true
        changed dead_letter.discard c1/q jobs=all count=0
      POST /webhook {'name':'w','topics':['jobs'],'url':'http://127.0.0.1:1/s3cr3t','headers':{'X-Key':'s3cr3t'}}
        changed webhook.create c1/w topics=[jobs] from=latest url=(hidden) secret=(hidden) headers.X-Key=(hidden) * owner=token:root
      GET /webhook
        revealed webhook.read c1/w count=1
      PATCH /webhook/w?new_secret=true&paused=true
        changed webhook.alter c1/w secret=(hidden) paused=true
        revealed webhook.read c1/w count=1
      POST /webhook/w/test
        changed webhook.test c1/w succeeded=false
      GET /webhook/w
        revealed webhook.read c1/w count=1
      POST /webhook/w/resend?offset=0
        changed webhook.resend c1/w topic=jobs partition=0 offset=0
      POST /webhook/w/resend?since=1&until=2
        changed webhook.resend c1/w since=1 until=2 count=0
      POST /incoming-webhook?name=i&topic=jobs&verification=password&secret=s3cr3t-1234567890
        changed incoming_webhook.create c1/i topic=jobs verification=password secret=(hidden) *
      PATCH /incoming-webhook/i {'secret':'s3cr3t-0987654321'}
        changed incoming_webhook.alter c1/i secret=(hidden) previous_secret_expires_at_ms=*
      GET /manifest
      GET /manifest?with_urls=true
        revealed manifest.export c1/ with_urls=true with_secrets=false
      GET /manifest?with_secrets=true
        revealed manifest.export c1/ with_urls=true with_secrets=true
      DELETE /incoming-webhook/i
        changed incoming_webhook.delete c1/i
      POST /schedule {'name':'s','topic':'jobs','cron':'0 0 29 2 *','key':'s3cr3t','value':'s3cr3t'}
        changed schedule.create c1/s cron=* time_zone=UTC topic=jobs key=(hidden) value=(hidden) *
      POST /schedule {'name':'s','topic':'jobs','cron':'0 0 29 2 *','key':'s3cr3t','value':'s3cr3t'}
      PATCH /schedule/s {'paused':true}
        changed schedule.alter c1/s paused=true
      POST /schedule/s/run
        changed schedule.run c1/s
      DELETE /schedule/s
        changed schedule.delete c1/s
      POST /manifest?dry_run=true {'yaml':'topics: [{name: m}]'}
      POST /manifest {'yaml':'{topics: [{name: m, partitions: 1}, {name: jobs, partitions: 2}], queues: [{name: q, paused: true}]}'}
        changed topic.create c1/m partitions=1 retention_hours=168
        changed topic.alter c1/jobs partitions=2
        changed queue.alter c1/q paused=true
      POST /manifest {'yaml':'{schemas: [{subject: m, type: JSON, compatibility: NONE, schema: \\'{}\\'}]}'}
        changed schema.configure c1/m compatibility=NONE
        changed schema.register c1/m version=1 id=* type=JSON
      POST /manifest {'yaml':'webhooks: [{name: w, url: s3cr3t}]'}
        failed request / invalid_request
      DELETE /webhook/w?force=true
        changed webhook.delete c1/w
      POST /registry/c1/subjects/s/versions {'schemaType':'JSON','schema':'{\\'title\\':\\'s3cr3t\\'}'}
        changed schema.register c1/s version=1 id=* type=JSON
      POST /registry/c1/subjects/s/versions {'schemaType':'JSON','schema':'{\\'title\\':\\'s3cr3t\\'}'}
      POST /registry/c1/subjects/s/versions {'schema':'s3cr3t'}
        failed schema.register c1/s invalid_schema
      PUT /registry/c1/config {'compatibility':'FULL'}
        changed schema.configure c1/ compatibility=FULL
      DELETE /registry/c1/config
        changed schema.configure c1/
      PUT /registry/c1/config/s {'normalize':true}
        changed schema.configure c1/s normalize=true
      DELETE /registry/c1/config/s
        changed schema.configure c1/s
      PUT /registry/c1/mode/s {'mode':'READONLY'}
        changed schema.configure c1/s mode=READONLY
      DELETE /registry/c1/mode/s
        changed schema.configure c1/s
      PUT /registry/c1/mode {'mode':'READWRITE'}
        changed schema.configure c1/ mode=READWRITE
      DELETE /registry/c1/subjects/s/versions/1
        changed schema.delete c1/s versions=[1] permanent=false
      DELETE /registry/c1/subjects/s?permanent=true
        changed schema.delete c1/s versions=[1] permanent=true
      DELETE /producer?owner=token:gone&idle_ms=0
        changed producer.delete c1/token:gone idle_ms=0 deleted=0
      DELETE /transaction/t
        failed transaction.abort c1/t transaction_not_found
      DELETE /transactional-id?prefix=t
        failed transactional_id.delete c1/t prefix=true idle_ms=0 transaction_not_found
      POST /cluster?name=c2&num_brokers=1&partitions=1
        changed cluster.create c2/c2 num_brokers=1 log_directory=c2 partitions=1 retention_hours=168.0
      PATCH /cluster/c2 {'kafka_port':null}
        changed cluster.alter c2/c2 kafka_port=*
      PATCH /cluster/c2?num_brokers=6
        failed cluster.split c2/c2 num_brokers=6 *
      POST /cluster/c2/brokers/1/stop?mode=crash&force=true
        changed broker.stop c2/1 mode=crash
      POST /cluster/c2/brokers/1/start
        changed broker.start c2/1
      DELETE /cluster/c2
        changed cluster.delete c2/c2
      DELETE /cluster?log_directory=c2
        failed cluster.delete / log_directory=c2 cluster_not_found
      POST /cluster/c1/backup?to=$backup
        changed backup.create c1/c1 to=$backup
      POST /cluster/c1/backup?to=s3://id:s3cr3t@bucket
        failed request / invalid_request
      POST /backup/init
        failed backup.init / no_bucket
      POST /backup/list?from=$backup
        revealed backup.list / from=$backup
      POST /restore?from=$backup&topics=m&as=restored
        changed topic.restore c1/c1 id=* from=$backup topics=[restored] as=restored queues=continue restore_point=*
      POST /restore?from=$backup
        failed cluster.restore c1/c1 id=* from=$backup take_over=false drill=false restore_point=* cluster_exists
      DELETE /backup/c1?force=true
        failed backup.delete /c1 force=true no_bucket
      DELETE /backup/c1/leases/old
        failed backup.retire /c1 holder=old no_bucket
      POST /feature/upgrade?level=999
        failed feature.upgrade / level=999 invalid_feature_level
      POST /node/2/replace?peer=host:1
        failed node.replace /2 peer=host:1 node_not_found
      POST /node/2/drain?lost=true
        failed node.drain /2 lost=true node_not_found
      DELETE /node/2/drain
        failed node.cancel_drain /2 node_not_found
      DELETE /node/2
        failed node.remove /2 node_not_found
      POST /quorum/recover {'lost':[3,2],'execute':true}
        failed quorum.recover / lost=[2, 3] recovery_rejected
      POST /cell/recover {'lost':[3,2],'execute':true}
        failed cell.recover / lost=[2, 3] recovery_rejected
      """;

  /**
   * The routes that neither change administrative state nor reveal a secret. A dollar sign stands
   * for the root of a registry.
   */
  private static final String ROUTES_NOT_AUDITED =
      """
      GET /, GET /favicon.ico, GET /openapi.yaml, GET /docs, GET /docs/{file}, GET /console, GET /console/{file},
      GET /health/live, GET /health/ready, GET /metrics, GET /history, GET /limits, GET /feature, GET /node,
      GET /caller, GET /audit, GET /token, GET /backup, GET /backup/{name}/progress, GET /restore, GET /restore/{id},
      GET /backup/{name}/leases, GET /problems, GET /disks,
      GET /cluster, GET /cluster/{name}, GET /cluster/{name}/check,
      GET /topic, GET /topic/{name}, GET /topic/{name}/volume, GET /topic/{name}/rejections,
      GET /topic/{name}/erasures, GET /topic/{name}/erasures/{id},
      POST /import, GET /import/types, GET /export,
      POST /events, GET /events, GET /search, POST /producer, GET /producer, POST /transaction, GET /transaction,
      POST /consumer, GET /consumer, GET /consumer/{id}, DELETE /consumer/{id}, POST /consumer/{id}/failure,
      POST /consumer/{id}/heartbeat, POST /consumer/{id}/seek, GET /offset, GET /group, GET /group/{name},
      GET /queue, GET /queue/{name}, POST /queue/{name}/take, POST /queue/{name}/ack,
      GET /queue/{name}/jobs, GET /queue/{name}/history, GET /webhook/{name}/attempts,
      GET /incoming-webhook, GET /incoming-webhook/{name}, POST /ingest/{name},
      OPTIONS /ingest/{name}, GET /schedule, GET /schedule/{name},
      GET $, GET $/contexts, GET $/associations/resources/{namespace}/{name}, GET $/schemas, GET $/schemas/types,
      GET $/schemas/ids/{id}, GET $/schemas/ids/{id}/schema, GET $/schemas/ids/{id}/subjects, GET $/schemas/ids/{id}/versions,
      GET $/subjects, POST $/subjects/{subject}, GET $/subjects/{subject}/versions, GET $/subjects/{subject}/versions/{version},
      GET $/subjects/{subject}/versions/{version}/schema, GET $/subjects/{subject}/versions/{version}/referencedby,
      POST $/compatibility/subjects/{subject}/versions, POST $/compatibility/subjects/{subject}/versions/{version},
      GET $/config, GET $/config/{subject}, GET $/mode, GET $/mode/{subject}
      """;

  /** Likewise for Kafka. The APIs for quotas, users, ACLs and elections never change anything. */
  private static final String APIS_NOT_AUDITED =
      """
      ApiVersions SaslHandshake SaslAuthenticate FindCoordinator ElectLeaders ListPartitionReassignments
      DescribeCluster DescribeQuorum DescribeTopicPartitions DescribeConfigs ListConfigResources DescribeLogDirs
      DescribeClientQuotas AlterClientQuotas DescribeUserScramCredentials AlterUserScramCredentials DescribeAcls CreateAcls DeleteAcls
      Produce InitProducerId DescribeProducers Fetch ListOffsets OffsetForLeaderEpoch
      AddPartitionsToTxn AddOffsetsToTxn TxnOffsetCommit EndTxn ListTransactions DescribeTransactions
      JoinGroup SyncGroup Heartbeat LeaveGroup ConsumerGroupHeartbeat OffsetFetch ListGroups DescribeGroups ConsumerGroupDescribe
      ShareFetch ShareAcknowledge ShareGroupDescribe DescribeShareGroupOffsets
      """;

  @TempDir private static Path directory;
  private static SecuredServerFixture server;

  private final List<String> mismatches = new ArrayList<>();

  private record HttpCase(String request, List<String> entries) {}

  /**
   * A Kafka request and its entries.
   *
   * @param http the HTTP request with the same entries; empty if there is none
   */
  private record KafkaCase(String http, int version, ApiMessage body, List<String> entries) {
    KafkaCase(String http, int version, ApiMessage body, String... entries) {
      this(http, version, body, List.of(entries));
    }

    ApiKeys api() {
      return ApiKeys.forId(body.apiKey());
    }
  }

  private interface Request {
    Object send() throws Exception;
  }

  @BeforeAll
  static void start() throws IOException {
    server = new SecuredServerFixture(directory, PERMISSIONS, /* autoCreateTopics= */ true);
  }

  @AfterAll
  static void stop() throws IOException {
    server.close();
  }

  @Test
  void httpRequestsGiveTheirEntriesWithoutSecrets() throws Exception {
    for (HttpCase each : httpCases()) {
      expect(each.request(), () -> sendAndAwaitRestore(each.request()), each.entries());
    }

    assertThat(mismatches).isEmpty();
    assertThat(server.ok("root", "GET /audit?limit=1000").toString())
        .doesNotContain("s3cr3t", "whsec_");
  }

  /** A restore logs its entry in the background, before it ends. */
  private static Object sendAndAwaitRestore(String request) throws Exception {
    Object body = server.http("root", request).body();
    if (request.startsWith("POST /restore")) {
      await()
          .until(() ->
              !server.ok("root", "GET /restore").findValuesAsString("state").contains("running"));
    }
    return body;
  }

  @Test
  void bothProtocolsGiveTheSameEntries() throws Exception {
    for (KafkaCase each : sharedCases()) {
      expect(each.http(), () -> server.http("root", each.http()).body(), each.entries());
    }
    for (KafkaCase each : kafkaCases()) {
      expect(
          each.api().name, () -> server.kafka("root", each.version(), each.body()), each.entries());
    }

    assertThat(mismatches).isEmpty();
  }

  @Test
  void deniedAttemptGivesOneEntry() throws Exception {
    for (String request : auditedHttpRequests().toList()) {
      // A list is not denied. It is empty, and so reveals nothing to log.
      List<String> entries =
          request.equals("GET /webhook") ? List.of() : List.of("denied * forbidden");
      expect(request, () -> server.http("reader", request).body(), entries);
    }
    for (KafkaCase each : kafkaCases()) {
      expect(
          each.api().name,
          () -> server.kafka("weak", each.version(), each.body()),
          List.of("denied *"));
    }
    expect(
        "unknown token",
        () -> server.http("unknown", "GET /token").body(),
        List.of("denied request / unauthenticated"));
    expect(
        "reset",
        () -> server.http("weak", "POST /offset?group=g&topic=orders&to=earliest").body(),
        List.of("denied offset.reset /g forbidden"));

    assertThat(mismatches).isEmpty();
  }

  @Test
  void deniedProduceIsLoggedAlthoughItHasNoResponse() throws Exception {
    var produce = new SampleRequests("orders", "", "", "", -1).produce(false, 0).setAcks((short) 0);

    expect(
        "Produce",
        () -> server.kafkaWithoutResponse("weak", 12, produce),
        List.of("denied request / TOPIC_AUTHORIZATION_FAILED"));

    assertThat(mismatches).isEmpty();
  }

  @Test
  void everyRouteIsClassified() throws IOException {
    Set<String> notAudited =
        Set.of(ROUTES_NOT_AUDITED.replace("$", "/registry/{cluster}").strip().split(",\\s+", -1));

    try (EmptyDeployment deployment = new EmptyDeployment(directory.resolve("routes"))) {
      assertThat(deployment.routes())
          .filteredOn(route -> auditedHttpRequests().noneMatch(request -> calls(request, route)))
          .map(route -> route.method() + " /" + String.join("/", route.segments()))
          .as(
              "routes without a case: add one if they change administrative state or reveal a"
                  + " secret")
          .containsExactlyInAnyOrderElementsOf(notAudited);
    }
  }

  @Test
  void everyKafkaApiIsClassified() {
    Set<ApiKeys> audited = kafkaCases().stream().map(KafkaCase::api).collect(Collectors.toSet());

    assertThat(
            TestKafkaServers.allApis().stream()
                .map(Api::key)
                .filter(key -> !audited.contains(key))
                .map(key -> key.name))
        .as("APIs without a case: add one if they change administrative state or reveal a secret")
        .containsExactlyInAnyOrder(APIS_NOT_AUDITED.strip().split("\\s+", -1));
  }

  @Test
  void everyOperationHasACase() {
    Stream<String> entries =
        Stream.concat(
                httpCases().stream().map(HttpCase::entries),
                kafkaCases().stream().map(KafkaCase::entries))
            .flatMap(List::stream);

    // No request causes a reload. TokensTest and the tests of the certificates cover it.
    assertThat(
            Stream.concat(entries.map(entry -> entry.split(" ", -1)[1]), Stream.of("file.reload")))
        .hasSameElementsAs(Stream.of(OperationType.values()).map(OperationType::text).toList());
  }

  private static boolean calls(String request, Route route) {
    String[] words = request.split("[ ?]", -1);
    return route.method().equals(words[0])
        && route.matches(List.of(words[1].substring(1).split("/", -1)));
  }

  private static Stream<String> auditedHttpRequests() {
    return Stream.concat(
        httpCases().stream().filter(each -> !each.entries().isEmpty()).map(HttpCase::request),
        sharedCases().stream().map(KafkaCase::http));
  }

  /** Sends a request, and notes a mismatch unless exactly the expected entries are added. */
  private void expect(String name, Request request, List<String> expected) throws Exception {
    int countBefore = entries().size();
    Object response = request.send();
    List<String> all = entries();
    String actual = String.join("\n", all.subList(countBefore, all.size()));
    String pattern =
        Arrays.stream(String.join("\n", expected).split("\\*", -1))
            .map(Pattern::quote)
            .collect(Collectors.joining(".*"));
    if (!actual.matches(pattern)) {
      mismatches.add(
          "%n%s%nexpected %s%nbut logged [%s]%nand returned %s"
              .formatted(name, expected, actual, response));
    }
  }

  /** Returns all entries, oldest first. */
  private static List<String> entries() throws Exception {
    return server
        .ok("root", "GET /audit?limit=1000")
        .required("entries")
        .valueStream()
        .map(AuditedOperationsTest::describe)
        .toList()
        .reversed();
  }

  private static String describe(JsonNode entry) {
    List<String> words = new ArrayList<>();
    words.add(entry.path("outcome").asString());
    words.add(entry.path("operation").asString());
    words.add(entry.path("cluster").asString() + "/" + entry.path("resource").asString());
    entry.path("fields").forEachEntry((name, value) -> words.add(name + "=" + value.asString()));
    words.add(entry.path("error").asString());
    return String.join(" ", words).strip();
  }

  private static List<HttpCase> httpCases() {
    List<HttpCase> cases = new ArrayList<>();
    for (String line :
        HTTP_CASES.replace("$backup", directory.resolve("backup").toString()).lines().toList()) {
      if (line.startsWith(" ")) {
        cases.getLast().entries().add(line.strip());
      } else {
        cases.add(new HttpCase(line, new ArrayList<>()));
      }
    }
    return cases;
  }

  /** Returns cases that can be repeated, because they delete what they create. */
  private static List<KafkaCase> sharedCases() {
    return Stream.of(topicCases(), groupCases(), topicDeletions()).flatMap(List::stream).toList();
  }

  private static List<KafkaCase> kafkaCases() {
    return Stream.of(sharedCases(), shareGroupCases(), otherKafkaCases())
        .flatMap(List::stream)
        .toList();
  }

  private static List<KafkaCase> topicCases() {
    var topic =
        new CreatableTopic().setName("t").setNumPartitions(1).setReplicationFactor((short) -1);
    topic.configs().add(new CreatableTopicConfig().setName("retention.bytes").setValue("5000"));
    var create = new CreateTopicsRequestData();
    create.topics().add(topic);
    var grow = new CreatePartitionsRequestData();
    grow.topics().add(new CreatePartitionsTopic().setName("t").setCount(2).setAssignments(null));
    var replace = new AlterConfigsRequestData();
    replace
        .resources()
        .add(
            new AlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(ConfigResource.Type.TOPIC.id())
                .setResourceName("t"));
    var trim =
        new DeleteRecordsRequestData()
            .setTopics(
                List.of(
                    new DeleteRecordsTopic()
                        .setName("t")
                        .setPartitions(
                            List.of(new DeleteRecordsPartition().setPartitionIndex(1)))));
    String post = "POST /topic?cluster=c1&name=t&partitions=1&retention_bytes=5000";
    return List.of(
        new KafkaCase(
            post,
            7,
            create,
            "changed topic.create c1/t partitions=1 retention_hours=168 retention_bytes=5000"),
        new KafkaCase(post, 7, create, "failed topic.create c1/t partitions=1 * topic_exists"),
        new KafkaCase(
            "PATCH /topic/t?partitions=2", 3, grow, "changed topic.alter c1/t partitions=2"),
        new KafkaCase(
            "PATCH /topic/t?retention_bytes=6000",
            1,
            setConfig(ConfigResource.Type.TOPIC, "t", "retention.bytes", "6000"),
            "changed topic.alter c1/t retention_bytes=6000"),
        new KafkaCase(
            "PATCH /topic/t?retention_bytes=-1",
            2,
            replace,
            "changed topic.alter c1/t retention_bytes=-1"),
        new KafkaCase(
            "DELETE /topic/t/events?partition=1&before=0",
            2,
            trim,
            "changed topic.trim c1/t start_offsets={1=0}"));
  }

  private static List<KafkaCase> groupCases() {
    var partitions =
        Stream.of(0, 1)
            .map(index -> new OffsetDeleteRequestPartition().setPartitionIndex(index))
            .toList();
    var deleteOffsets = new OffsetDeleteRequestData().setGroupId("g");
    deleteOffsets
        .topics()
        .add(new OffsetDeleteRequestTopic().setName("t").setPartitions(partitions));
    var reset =
        new KafkaCase(
            "POST /offset {'group':'g','topic':'t','offsets':[{'partition':0,'offset':0}]}",
            9,
            commit("g", "t", 0),
            "changed offset.reset c1/g offsets=[t-0=0]");
    return List.of(
        reset,
        new KafkaCase(
            "DELETE /offset?group=g&topic=t",
            0,
            deleteOffsets,
            "changed offset.delete c1/g partitions=[t-0, t-1]"),
        reset,
        new KafkaCase("DELETE /group/g", 2, deleteGroup("g"), "changed group.delete c1/g"));
  }

  private static List<KafkaCase> topicDeletions() {
    var delete = new DeleteTopicsRequestData().setTopicNames(List.of("t"));
    return List.of(
        new KafkaCase("DELETE /topic/t", 5, delete, "changed topic.delete c1/t"),
        new KafkaCase(
            "DELETE /topic/t?cluster=c1", 5, delete, "failed topic.delete c1/t topic_not_found"));
  }

  private static List<KafkaCase> shareGroupCases() {
    var join =
        new ShareGroupHeartbeatRequestData()
            .setGroupId("sg")
            .setMemberId("m")
            .setSubscribedTopicNames(List.of("orders"));
    var reset = new AlterShareGroupOffsetsRequestData().setGroupId("sg");
    reset
        .topics()
        .add(
            new AlterShareGroupOffsetsRequestTopic()
                .setTopicName("orders")
                .setPartitions(List.of(new AlterShareGroupOffsetsRequestPartition())));
    var unsubscribe =
        new DeleteShareGroupOffsetsRequestData()
            .setGroupId("sg")
            .setTopics(List.of(new DeleteShareGroupOffsetsRequestTopic().setTopicName("orders")));
    return List.of(
        new KafkaCase(
            "",
            1,
            join,
            "changed queue.create c1/sg topics=[orders] from=latest owner=token:root *"),
        new KafkaCase("", 1, join),
        new KafkaCase("", 2, deleteGroup("sg"), "failed queue.delete c1/sg group_active"),
        new KafkaCase("", 1, join.duplicate().setMemberEpoch(-1)),
        new KafkaCase(
            "",
            1,
            setConfig(ConfigResource.Type.GROUP, "sg", "share.delivery.count.limit", "7"),
            "changed queue.alter c1/sg max_deliveries=7"),
        new KafkaCase("", 0, reset, "changed queue.reset c1/sg topic=orders partition=0 offset=0"),
        new KafkaCase("", 0, unsubscribe, "changed queue.alter c1/sg topics=[]"),
        new KafkaCase("", 2, deleteGroup("sg"), "changed queue.delete c1/sg"));
  }

  private static List<KafkaCase> otherKafkaCases() {
    var metadata =
        new MetadataRequestData().setTopics(List.of(new MetadataRequestTopic().setName("auto")));
    var move =
        new ReassignableTopic()
            .setName("orders")
            .setPartitions(List.of(new ReassignablePartition().setReplicas(List.of(9))));
    var reassign = new AlterPartitionReassignmentsRequestData().setTopics(List.of(move));
    return List.of(
        new KafkaCase(
            "", 12, metadata, "changed topic.create c1/auto partitions=* retention_hours=168"),
        new KafkaCase("", 0, reassign, "failed request / INVALID_REPLICA_ASSIGNMENT"),
        // A consumer with manually assigned partitions is not logged while it advances.
        new KafkaCase(
            "",
            9,
            commit("manual", "orders", 1),
            "changed offset.reset c1/manual offsets=[orders-0=1]"),
        new KafkaCase("", 9, commit("manual", "orders", 5)),
        new KafkaCase(
            "",
            9,
            commit("manual", "orders", 2),
            "changed offset.reset c1/manual offsets=[orders-0=2]"));
  }

  private static IncrementalAlterConfigsRequestData setConfig(
      ConfigResource.Type type, String name, String config, String value) {
    var resource =
        new IncrementalAlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(type.id())
            .setResourceName(name);
    resource
        .configs()
        .add(
            new IncrementalAlterConfigsRequestData.AlterableConfig()
                .setName(config)
                .setValue(value));
    var request = new IncrementalAlterConfigsRequestData();
    request.resources().add(resource);
    return request;
  }

  private static OffsetCommitRequestData commit(String group, String topic, long offset) {
    var partition = new OffsetCommitRequestPartition().setCommittedOffset(offset);
    return new OffsetCommitRequestData()
        .setGroupId(group)
        .setTopics(
            List.of(
                new OffsetCommitRequestTopic().setName(topic).setPartitions(List.of(partition))));
  }

  private static DeleteGroupsRequestData deleteGroup(String group) {
    return new DeleteGroupsRequestData().setGroupsNames(List.of(group));
  }
}
