package io.ottla.kafka.server;

import static io.ottla.server.Attack.TOPIC;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.server.SampleRequests.ApiCase;
import io.ottla.server.Attack;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** The attacks on Kafka's APIs. Each is derived from a sample request and the API's schema. */
public final class KafkaAttacks {
  private static final String GROUP = TOPIC + "-group";
  private static final String SHARE_GROUP = TOPIC + "-queue";
  private static final String ADMINS_SHARE_GROUP = TOPIC + "-admins-queue";

  /**
   * Enough for a Produce request to be read in parts. The attacks' many connections exhaust an
   * owner's request memory with this size as they would with a larger one.
   */
  private static final int MAX_ATTACK_BYTES = 5 << 20;

  private static final int UNAUTHENTICATED_BYTES = 512 * 1024;
  private static final int PIPELINED_REQUESTS = 100;

  private static final List<ApiKeys> UNAUTHENTICATED_APIS =
      List.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);

  private static final List<ApiKeys> APIS_WITHOUT_PERMISSION =
      List.of(
          ApiKeys.DESCRIBE_CLIENT_QUOTAS,
          ApiKeys.ALTER_CLIENT_QUOTAS,
          ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
          ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
          ApiKeys.DESCRIBE_ACLS,
          ApiKeys.CREATE_ACLS,
          ApiKeys.DELETE_ACLS,
          ApiKeys.LIST_PARTITION_REASSIGNMENTS);

  /** Their handlers close the connection, because the results would exceed the owner's memory. */
  private static final List<ApiKeys> APIS_WITH_LARGE_RESULTS =
      List.of(ApiKeys.OFFSET_FETCH, ApiKeys.CREATE_TOPICS);

  private KafkaAttacks() {}

  /** Returns one attack for each API, and one on the SCRAM exchange. */
  public static List<Attack> all() {
    return Stream.<Attack>concat(
            cases().stream().map(sample -> new ApiAttack(sample.key())),
            Stream.of(new ScramAttack()))
        .toList();
  }

  static List<ApiCase> cases() {
    return cases(samples(ApiKeys.PRODUCE, GROUP, -1));
  }

  static List<ApiCase> cases(SampleRequests samples) {
    List<ApiCase> cases = new ArrayList<>(samples.allCases());
    Stream.concat(UNAUTHENTICATED_APIS.stream(), APIS_WITHOUT_PERMISSION.stream())
        .forEach(key -> cases.add(samples.ofCluster(key, apiOf(key).maxVersion())));
    return cases;
  }

  /** Each API has a transactional id of its own, which is thus in its first epoch. */
  private static SampleRequests samples(ApiKeys key, String group, long producerId) {
    return new SampleRequests(TOPIC, group, "m", TOPIC + "-" + key.name, producerId);
  }

  private static ApiCase sample(ApiKeys key, long producerId) {
    SampleRequests samples = samples(key, groupOf(key), producerId);
    ApiCase sample =
        cases(samples).stream().filter(each -> each.key() == key).findAny().orElseThrow();
    switch (sample.body()) {
      case JoinGroupRequestData join -> join.setMemberId("").setGroupInstanceId("instance");
      case ConsumerGroupHeartbeatRequestData join ->
          join.setMemberEpoch(0)
              .setRebalanceTimeoutMs(10_000)
              .setSubscribedTopicNames(List.of(TOPIC))
              .setTopicPartitions(List.of());
      case ShareFetchRequestData fetch -> fetch.setMaxRecords(500);
      // Each element is a journal entry, so the handler works until this timeout or its minimum.
      case DeleteRecordsRequestData delete -> delete.setTimeoutMs(0);
      default -> {}
    }
    return switch (key) {
      case PRODUCE -> samples.ofTopic(key, 9, KafkaResourcesTest.publish(TOPIC, 1));
      // It would otherwise create share groups for a minute, up to the limit of replicated state.
      case INCREMENTAL_ALTER_CONFIGS ->
          samples.ofGroup(key, 1, samples.alterShareGroup().setValidateOnly(true));
      default -> sample;
    };
  }

  /** Returns a group of a type that the API's weakest principal may use. */
  private static String groupOf(ApiKeys key) {
    return switch (key) {
      case JOIN_GROUP, CONSUMER_GROUP_HEARTBEAT -> GROUP + "-" + key.name;
      case SHARE_GROUP_DESCRIBE, DESCRIBE_SHARE_GROUP_OFFSETS -> ADMINS_SHARE_GROUP;
      case DELETE_GROUPS, INCREMENTAL_ALTER_CONFIGS -> SHARE_GROUP;
      default -> key.name.contains("Share") ? SHARE_GROUP : GROUP;
    };
  }

  private static Api<?> apiOf(ApiKeys key) {
    return TestKafkaServers.allApis().stream()
        .filter(api -> api.key() == key)
        .findAny()
        .orElseThrow();
  }

  /** Stores a large record, a large offset and a share group, which make responses large. */
  public static void prepare(int port, String token) throws IOException {
    try (var socket = new KafkaSocket(port).logIn(token)) {
      socket.call(9, KafkaResourcesTest.publish(TOPIC, 300_000));
      socket.call(8, KafkaResourcesTest.largeCommit(GROUP, TOPIC));
      socket.call(1, new SampleRequests(TOPIC, ADMINS_SHARE_GROUP, "m", "", -1).joinShareGroup());
    }
  }

  /** Publishes a record and reads it back, each with one attempt on a new connection. */
  public static void publishAndRead(int port, String token, String topic, int valueBytes)
      throws IOException {
    try (var socket = new KafkaSocket(port).logIn(token)) {
      var published = socket.call(9, KafkaResourcesTest.publish(topic, valueBytes));
      assertThat(published.errorCounts()).containsOnlyKeys(Errors.NONE);
      var result = ((ProduceResponseData) published.data()).responses().iterator().next();
      var partition =
          new FetchRequestData.FetchPartition()
              .setFetchOffset(result.partitionResponses().getFirst().baseOffset())
              .setPartitionMaxBytes(1);
      var wanted =
          new FetchRequestData.FetchTopic().setTopic(topic).setPartitions(List.of(partition));
      var fetched = socket.call(12, new FetchRequestData().setTopics(List.of(wanted))).data();
      var data = ((FetchResponseData) fetched).responses().getFirst().partitions().getFirst();
      assertThat(data.records().sizeInBytes()).isGreaterThan(valueBytes);
    }
  }

  /**
   * Starts SCRAM exchanges without finishing them, with the largest message that fits each limit.
   */
  private record ScramAttack() implements Attack {
    private static final int EXCHANGES = 1_300;

    @Override
    public String name() {
      return "Kafka unfinished SCRAM exchanges";
    }

    @Override
    public Optional<String> permissions() {
      return Optional.empty();
    }

    @Override
    public void run(Target target, Callable<?> victim) throws Exception {
      for (int nonceBytes : List.of(1_000, 65_000)) {
        byte[] first = ("n,,n=me,r=" + "r".repeat(nonceBytes)).getBytes(UTF_8);
        byte[] frame = KafkaSocket.frame(2, new SaslAuthenticateRequestData().setAuthBytes(first));
        List<KafkaSocket> sockets = new ArrayList<>();
        try {
          for (int i = 0; i < EXCHANGES; i++) {
            KafkaSocket socket = ApiAttack.connect(target, sockets);
            socket.call(1, new SaslHandshakeRequestData().setMechanism("SCRAM-SHA-256"));
            socket.sendInBackground(frame, frame.length, 1);
          }
          victim.call();
        } finally {
          for (KafkaSocket socket : sockets) {
            socket.close();
          }
        }
      }
    }
  }

  private record ApiAttack(ApiKeys key) implements Attack {
    @Override
    public String name() {
      return "Kafka " + key.name;
    }

    @Override
    public Optional<String> permissions() {
      if (UNAUTHENTICATED_APIS.contains(key)) {
        return Optional.empty();
      }
      // The handler of DescribeTransactions shows an id only to its producers.
      if (key == ApiKeys.DESCRIBE_TRANSACTIONS) {
        return Optional.of("produce:%1$s@%1$s-*".formatted(TOPIC));
      }
      if (key == ApiKeys.TXN_OFFSET_COMMIT) {
        return Optional.of("produce:%1$s@%1$s-* consume:%1$s@%1$s-*".formatted(TOPIC));
      }
      return Optional.of(
          switch (ApiPermission.of(key).action().orElse(null)) {
            case OPERATE -> "operator";
            case PRODUCE -> "produce:%s@%s-*".formatted(TOPIC, TOPIC);
            case CONSUME, MANAGE_QUEUE -> "consume:%s@%s-*".formatted(TOPIC, TOPIC);
            case null -> "read:" + TOPIC;
            default -> "describe:%s@%s-*".formatted(TOPIC, TOPIC);
          });
    }

    @Override
    public void run(Target target, Callable<?> victim) throws Exception {
      List<KafkaSocket> sockets = new ArrayList<>();
      try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
        try {
          HostileRequests requests = requests(target, sockets);
          // In a crowd, every request may be refused before it reaches its handler.
          assertHandled(requests, target, sockets);
          List<Future<?>> exchanges = new ArrayList<>();
          for (int i = 0; i < target.clients(); i++) {
            for (byte[] frame : requests.all()) {
              KafkaSocket socket = connect(target, sockets);
              exchanges.add(executor.submit(() -> socket.exchange(frame)));
            }
            byte[] largest = requests.largest().getFirst();
            connect(target, sockets).sendInBackground(largest, largest.length - 1, 1);
            byte[] unread = requests.accepted().get(i % requests.accepted().size());
            connect(target, sockets).sendInBackground(unread, unread.length, PIPELINED_REQUESTS);
          }
          victim.call();
          for (Future<?> exchange : exchanges) {
            exchange.get();
          }
          victim.call();
        } finally {
          for (KafkaSocket socket : sockets) {
            socket.close();
          }
        }
      }
    }

    /**
     * Creates the producer and the share group if the attacker may, so that its requests take
     * effect.
     */
    private HostileRequests requests(Target target, List<KafkaSocket> sockets) throws IOException {
      if (target.token().isEmpty()) {
        return new HostileRequests(sample(key, -1), Uuid.ZERO_UUID, UNAUTHENTICATED_BYTES);
      }
      KafkaSocket socket = connect(target, sockets);
      var topic = new MetadataRequestData.MetadataRequestTopic().setName(TOPIC);
      var metadata = socket.call(12, new MetadataRequestData().setTopics(List.of(topic))).data();
      Uuid topicId = ((MetadataResponseData) metadata).topics().find(TOPIC).topicId();
      var producer = socket.call(4, samples(key, GROUP, -1).initTransactions()).data();
      var _ = socket.call(1, samples(key, SHARE_GROUP, -1).joinShareGroup());
      var _ = socket.call(1, samples(key, SHARE_GROUP, -1).joinShareGroup().setMemberEpoch(-1));
      ApiCase sample = sample(key, ((InitProducerIdResponseData) producer).producerId());
      var requests = new HostileRequests(sample, topicId, MAX_ATTACK_BYTES);
      if (key == ApiKeys.PRODUCE) {
        var records = KafkaResourcesTest.publish(TOPIC, 900_000);
        var partitions = records.topicData().iterator().next();
        partitions.setPartitionData(Collections.nCopies(40, partitions.partitionData().getFirst()));
        requests.largest().add(KafkaSocket.frame(sample.version(), records));
      }
      return requests;
    }

    private void assertHandled(HostileRequests requests, Target target, List<KafkaSocket> sockets)
        throws IOException {
      for (byte[] frame : requests.accepted()) {
        var response = connect(target, sockets).tryCall(frame);
        if (requests.accepted().indexOf(frame) == 0) {
          assertThat(KafkaAudit.primaryError(response.orElseThrow()))
              .isNotIn(KafkaAudit.ACCESS_ERRORS);
        } else if (!APIS_WITH_LARGE_RESULTS.contains(key)) {
          assertThat(response).as("response to a request of %d bytes", frame.length).isPresent();
        }
      }
    }

    private static KafkaSocket connect(Target target, List<KafkaSocket> sockets)
        throws IOException {
      var socket = new KafkaSocket(target.kafkaPort());
      sockets.add(socket);
      return target.token().isEmpty() ? socket : socket.logIn(target.token().get());
    }
  }
}
